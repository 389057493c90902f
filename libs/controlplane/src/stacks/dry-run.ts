import { Inject, Injectable } from '@nestjs/common';

import type { StackSpecs } from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { defined, isSwarmError, type SwarmError } from '@skep/kernel';
import type { WriteTx } from '@skep/store';

import { hostRemarks, type HostRemarks } from '../../../../apps/manager/src/access/host-rights.ts';
import { LEADER_WAIT_MS } from '../../../../apps/manager/src/core/leader-gate.ts';
import type { Caller } from '../../../../apps/manager/src/request/request-context.ts';
import { CONTROL_PLANE } from '../../../../apps/manager/src/core/tokens.ts';

/** Thrown out of a transaction to leave it with what it would have done: nothing is written then. */
class Rehearsed<T> extends Error {
  constructor(readonly value: T) {
    super('the transaction was a rehearsal');
  }
}

/** What a change would do, and what is to be said of the hosts that it reaches into. */
export interface Rehearsal<T> extends HostRemarks {
  readonly value: T;
}

/** Runs transactions on the leader's newest state without writing: plans are made by the very code that applies them. */
@Injectable()
export class Planner {
  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  /** `places` are those of the text that the change was read from. */
  async rehearse<T>(
    caller: Caller,
    fn: (tx: WriteTx) => T,
    places?: StackSpecs['hostPlaces'],
  ): Promise<Rehearsal<T>> {
    try {
      await this.controlPlane.update(
        { actor: caller.actor, requestId: caller.requestId, timeoutMs: LEADER_WAIT_MS },
        (tx) => {
          const before = tx.list('service');
          const value = fn(tx);
          const { role } = caller.principal;
          throw new Rehearsed({ value, ...hostRemarks(tx, defined({ before, role, places })) });
        },
      );
    } catch (error: unknown) {
      if (error instanceof Rehearsed) {
        return (error as Rehearsed<Rehearsal<T>>).value;
      }
      throw error;
    }
    throw new Error('a rehearsal came to an end');
  }
}

/** What stands in the way of a plan: refusals of the request. Conditions of the cluster are thrown on. */
export function toBlockers(error: unknown): FieldProblem[] {
  if (!isSwarmError(error) || !BLOCKING.has(error.code)) {
    throw error;
  }
  if (error.fields.length > 0) {
    return error.fields.map((field) => ({ ...field }));
  }
  return [{ path: '', code: error.code, message: error.message }];
}

const BLOCKING: ReadonlySet<SwarmError['code']> = new Set([
  'invalid_argument',
  'not_found',
  'already_exists',
  'name_conflict',
  'failed_precondition',
  'resource_exhausted',
  'unimplemented',
  'too_large',
]);
