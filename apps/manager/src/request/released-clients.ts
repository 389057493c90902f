import type { IncomingMessage } from 'node:http';

import { CLIENT_VERSION_HEADER } from '@skep/contract';
import type { Role } from '@skep/model';

/**
 * Reports whether the client accepts permissions and roles that it does not know. The clients of 0.1.0 and 0.2.0 reject
 * them. No version of the console validates responses.
 */
export function acceptsNewNames({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return headers[CLIENT_VERSION_HEADER] !== undefined || headers['x-requested-with'] === 'console';
}

/** Returns a view whose `role` the client of the request accepts. */
export function withAcceptedRole<T extends { readonly role: Role }>(
  view: T,
  request: Pick<IncomingMessage, 'headers'>,
): T {
  return view.role === 'metrics' && !acceptsNewNames(request)
    ? { ...view, role: 'viewer', actualRole: view.role }
    : view;
}
