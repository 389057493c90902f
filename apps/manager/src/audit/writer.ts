import { Inject, Injectable } from '@nestjs/common';

import type { AuditDraft, ControlPlane, EventDraft, UpdateContext, UpdateResult } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import type { WriteTx } from '@skep/store';

import { detailFields, type AuditDetail } from '../../../../libs/controlplane/src/audit/audit-detail.ts';
import { withinHostRights } from '../access/host-rights.ts';
import { assertStanding } from '../access/standing.ts';
import { CONTROL_PLANE } from '../core/tokens.ts';
import { LEADER_WAIT_MS } from '../core/leader-gate.ts';
import type { Caller } from '../request/request-context.ts';

/** How a change is told in the history. Functions get what the update returned. */
export interface Change<T> {
  /** Verb on a kind, such as `service.update`. */
  readonly action: string;
  readonly target: AuditDraft['target'] | ((value: T) => AuditDraft['target']);
  /** Summary of the change for people. Never secret values. */
  readonly detail?: AuditDetail | ((value: T) => AuditDetail | undefined);
  readonly events?: (value: T) => readonly EventDraft[];
}

/** The way of the edge into the replicated store: each change carries who made it and why. */
@Injectable()
export class Writer {
  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  /**
   * Runs `fn` on the leader's newest state in one Raft entry, if the caller may still do it in that state, and may give
   * services what they then can do to the hosts. `fn` may run twice and must not have other effects.
   */
  write<T>(caller: Caller, change: Change<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>> {
    const { principal, access } = caller;
    return this.controlPlane.update(toUpdateContext(caller, change), (tx) => {
      const { role } = assertStanding(tx, principal, { access, nowMs: tx.nowMs });
      return withinHostRights(tx, role, fn);
    });
  }
}

/** The same for functions of the control plane that write by themselves. */
export function toUpdateContext<T>(caller: Caller, change: Change<T>): UpdateContext<T> {
  const { events } = change;
  return defined({
    actor: caller.actor,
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
