import type { IncomingMessage } from 'node:http';

import {
  BASE_PERMISSIONS,
  CLIENT_VERSION_HEADER,
  PERMISSIONS,
  ROLE_LIST_PERMISSIONS,
  type Permission,
} from '@skep/contract';
import type { Role } from '@skep/model';

type Request = Pick<IncomingMessage, 'headers'>;

/** The permissions that a released client accepts in a description of the caller, by its major and minor version. */
const RELEASED_PERMISSIONS: ReadonlyMap<string, readonly Permission[]> = new Map([
  ['0.1', BASE_PERMISSIONS],
  ['0.2', ROLE_LIST_PERMISSIONS],
]);

/** A client that states no version can be that of 0.1.0. No version of the console validates responses. */
function releasedPermissions({ headers }: Request): readonly Permission[] | undefined {
  const version = String(headers[CLIENT_VERSION_HEADER] ?? '0.1');
  return headers['x-requested-with'] === 'console'
    ? undefined
    : RELEASED_PERMISSIONS.get(version.split('.', 2).join('.'));
}

/** Reports whether the client accepts the permissions and roles that were added after 0.2.0. */
export function acceptsNewNames(request: Request): boolean {
  return releasedPermissions(request) === undefined;
}

/** Returns the permissions that the client accepts in a description of the caller. */
export function acceptedPermissions(request: Request): readonly Permission[] {
  return releasedPermissions(request) ?? PERMISSIONS;
}

/** Returns a view whose `role` the client of the request accepts. */
export function withAcceptedRole<T extends { readonly role: Role }>(view: T, request: Request): T {
  return view.role === 'metrics' && !acceptsNewNames(request)
    ? { ...view, role: 'viewer', actualRole: view.role }
    : view;
}
