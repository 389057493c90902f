import { Inject, Injectable } from '@nestjs/common';
import { isProjectPermission } from '@skep/contract';

import type { ControlPlane, UpdateContext, UpdateResult } from '@skep/controlplane';
import { detailFields, type Change } from '@skep/controlplane/audit';
import { defined } from '@skep/kernel';
import type { WriteTx } from '@skep/store';

import { authorize } from '../access/authorization.ts';
import { enforceHostPermissions } from '../access/host-permissions.ts';
import { assertChangesInScope } from '../access/project-guard.ts';
import { LEADER_WAIT_MS } from '../core/leader-client.ts';
import { CONTROL_PLANE } from '../core/tokens.ts';
import type { Caller, RequestContext } from '../request/request-context.ts';

/** Writes API changes to the replicated store, each with its actor and audit entry. */
@Injectable()
export class Writer {
  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  /**
   * Runs `fn` on the leader's latest state in one Raft entry. The caller's role and host permissions are checked in the
   * same transaction. `fn` may run twice and must have no side effects.
   */
  write<T>(caller: Caller, change: Change<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>> {
    const { principal, access } = caller;
    return this.controlPlane.update(toUpdateContext(caller, change), (tx) => {
      const current = authorize(tx, principal, { access, nowMs: tx.nowMs });
      const value = enforceHostPermissions(tx, current, fn);
      if (isProjectPermission(access) && access !== 'project.write') {
        assertChangesInScope(tx, current);
      }
      return value;
    });
  }
}

/** Builds the update context of a change, for control plane functions that open the transaction themselves. */
export function toUpdateContext<T>(
  caller: Pick<Caller, 'actor' | 'requestId'> & Partial<Pick<Caller, 'principal'>>,
  change: Change<T>,
): UpdateContext<T> {
  const { events } = change;
  return defined({
    actor: caller.actor,
    principal: caller.principal,
    requestId: caller.requestId,
    timeoutMs: LEADER_WAIT_MS,
    audit: (value) => {
      const detail = typeof change.detail === 'function' ? change.detail(value) : change.detail;
      return defined({
        action: change.action,
        target: typeof change.target === 'function' ? change.target(value) : change.target,
        ...detailFields(detail),
      });
    },
    events,
  });
}

/** Builds the update context of a user who is signing in, and therefore has no principal yet. */
export function signInContext<T>(
  name: string,
  { from, requestId }: RequestContext,
  change: Change<T>,
): UpdateContext<T> {
  return toUpdateContext({ actor: { name: `user:${name}`, from, via: 'console' }, requestId }, change);
}
