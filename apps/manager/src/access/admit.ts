import type { Access } from '@skep/contract';
import { ALL_PROJECTS } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { IGNORE_EXPIRY, authorize, grantsOf, inProject } from './authorization.ts';
import type { Principal } from './principal.ts';
import { scopeOf, type RequestScope, type ScopeRequest } from './request-scope.ts';

export interface Admission {
  readonly principal: Principal;
  readonly scope: RequestScope;
}

/**
 * Admits a REST request or a WebSocket: finds its project, checks the permission there, and decides what it sees.
 * `tx` is the complete state.
 * @throws SwarmError `unauthenticated`, `permission_denied`, or `not_found` for the selected project.
 */
export function admit(tx: ReadTx, principal: Principal, request: ScopeRequest, nowMs: number): Admission {
  authorize(tx, principal, { access: 'signed-in', nowMs });
  return admitTo(tx, principal, scopeOf(tx, grantsOf(tx, principal), request), {
    access: request.access,
    nowMs,
  });
}

/** Like {@link admit}, for a scope that was decided in the same state. */
export function admitTo(
  tx: ReadTx,
  principal: Principal,
  scope: RequestScope,
  check: Parameters<typeof authorize>[2],
): Admission {
  return { principal: authorize(tx, inProject(principal, scope.project), check), scope };
}

/** Checks a permission before the project of the request is known. @throws SwarmError `permission_denied`. */
export function assertAnywhere(tx: ReadTx, principal: Principal, access: Access): void {
  admit(tx, principal, { access, scope: 'project', selected: ALL_PROJECTS, isRead: true }, IGNORE_EXPIRY);
}
