// The quarantine of a restored copy, which has the secrets of its original and must not act on them.
import { defined } from '@skep/kernel';
import type { Service, Stack } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { resolveStack } from '../../core/commands/resolve.ts';
import { assertNoStackOperation } from '../../core/commands/stack-hold.ts';
import { QUARANTINE_ACTOR } from '../releases/quarantined-service.ts';
import { resumeSchedule, suspendSchedule } from '../schedules/schedule.ts';
import { objectsOfStack } from './stack-prune.ts';
import { changeBatch, type StackBatch } from './stack-stop.ts';

/** Call it in the transaction that writes the services of the stack, so that none of them runs without it. */
export function quarantineStack(tx: WriteTx, stack: Stack): Stack {
  for (const service of objectsOfStack(tx, stack.name).services) {
    if (service.schedule !== undefined) {
      suspendSchedule(tx, service, QUARANTINE_ACTOR);
    }
    tx.patch('service', service.id, { isQuarantined: true });
  }
  return tx.update('stack', { ...stack, isQuarantined: true });
}

/**
 * Lifts the quarantine. A schedule that a user has suspended stays suspended.
 * @throws SwarmError `not_found`, or `failed_precondition` during a restore or a move of the stack.
 */
export function unquarantineStack(tx: WriteTx, name: string): StackBatch {
  const stack = resolveStack(tx, name);
  assertNoStackOperation(tx, stack.name);
  const pending = objectsOfStack(tx, stack.name).services.filter(
    ({ isQuarantined }) => isQuarantined === true,
  );
  const batch = changeBatch(pending, (service: Service) => {
    if (service.schedule?.suspended?.by === QUARANTINE_ACTOR) {
      resumeSchedule(tx, service);
    }
    tx.patch('service', service.id, { isQuarantined: undefined });
  });
  if (!batch.hasMore && stack.isQuarantined === true) {
    tx.update('stack', defined<Stack>({ ...stack, isQuarantined: undefined }));
  }
  return batch;
}
