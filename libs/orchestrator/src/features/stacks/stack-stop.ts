import { SwarmError } from '@skep/kernel';
import type { Service } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { assertNotHeld } from '../../core/commands/stack-hold.ts';
import { admissionNotes } from '../../placement/quota/notes.ts';
import { dependencyIdsOf } from '../dependencies/reconcile-stopped.ts';
import { cancelRuns } from '../schedules/advance.ts';
import { scheduleFacts, writeSchedule } from '../schedules/run-schedule.ts';
import { withNextTick } from '../schedules/schedule-labels.ts';
import { objectsOfStack } from './stack.ts';

/** The services that one call changes, so that the change fits into one Raft entry. */
const BATCH_MAX = 100;

export interface StackBatch {
  /** The names of the services that changed. */
  readonly changed: readonly string[];
  /** The caller must repeat the call in a new transaction. */
  readonly hasMore: boolean;
}

/**
 * Marks the services of a stack as stopped, dependents first. The reconciler then shuts down their tasks.
 * @throws SwarmError `not_found`.
 */
export function stopStack(tx: WriteTx, name: string, by: string): StackBatch {
  const pending = inStartOrder(tx, name).filter(({ stopped }) => stopped === undefined);
  return changeBatch(pending.toReversed(), (service) => {
    if (service.schedule !== undefined) {
      writeSchedule(tx, service, cancelRuns(service.schedule, scheduleFacts(tx, service, tx.nowMs)));
    }
    tx.patch('service', service.id, { stopped: { by, sinceMs: tx.nowMs } });
  });
}

/**
 * Starts the stopped services of a stack, dependencies first. Schedules continue with their next tick.
 * @throws SwarmError `not_found`, or `failed_precondition` while a restore or a move holds the stack.
 */
export function startStack(tx: WriteTx, name: string): StackBatch {
  assertNotHeld(tx, name);
  const pending = inStartOrder(tx, name).filter(({ stopped }) => stopped !== undefined);
  admissionNotes(tx).starting = new Set(pending.map(({ id }) => id));
  return changeBatch(pending, (service) => {
    if (service.schedule !== undefined) {
      writeSchedule(tx, service, withNextTick(service.schedule, service.spec, tx.nowMs));
    }
    tx.patch('service', service.id, { stopped: undefined, sleeping: undefined, resumedAtMs: tx.nowMs });
  });
}

/** Stops all services of a stack, if it has any, in one transaction. */
export const stopAll = (tx: WriteTx, name: string, by: string): void =>
  changeAll(tx, name, () => stopStack(tx, name, by));

export const startAll = (tx: WriteTx, name: string): void => changeAll(tx, name, () => startStack(tx, name));

function changeAll(tx: ReadTx, stack: string, change: () => StackBatch): void {
  for (let hasMore = objectsOfStack(tx, stack).services.length > 0; hasMore;) {
    ({ hasMore } = change());
  }
}

export function changeBatch(pending: readonly Service[], change: (service: Service) => void): StackBatch {
  const batch = pending.slice(0, BATCH_MAX);
  batch.forEach(change);
  return { changed: batch.map(({ spec }) => spec.name), hasMore: batch.length < pending.length };
}

/** A service has more indirect dependencies than each of its dependencies, so their number orders the services. */
function inStartOrder(tx: ReadTx, name: string): Service[] {
  const { services } = objectsOfStack(tx, name);
  if (services.length === 0) {
    throw new SwarmError(
      'not_found',
      `stack ${name} does not exist or has no services; see "swarm stack ls"`,
    );
  }
  return services
    .map((service) => ({ service, rank: dependencyIdsOf(tx, service).size }))
    .sort((a, b) => a.rank - b.rank || (a.service.id < b.service.id ? -1 : 1))
    .map(({ service }) => service);
}
