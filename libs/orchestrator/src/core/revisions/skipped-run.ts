import { defined } from '@skep/kernel';
import { isRunSkipped, mayRunOnce, type Service } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { afterVerdict } from './revisions.ts';
import { runStateOf } from './run-state.ts';

/**
 * Keeps a revision that a rollback has restored from running. `replaced` is the service before a rollback of this
 * service alone. If its run did not complete, the updates that wait for that run stay blocked.
 */
export function skipRun(tx: WriteTx, service: Service, replaced?: Service): Service {
  if (!mayRunOnce(service)) {
    return service;
  }
  const { id, specVersion, updateStatus } = service;
  const isRollbackState = updateStatus?.state.startsWith('rollback') === true;
  return tx.patch('service', id, {
    skippedRun: defined({ specVersion, unfinishedVersion: replaced && unfinishedVersionOf(tx, replaced) }),
    ...afterVerdict({ ...service, lastGood: undefined }, { state: 'good' }),
    updateStatus: updateStatus && {
      ...updateStatus,
      state: isRollbackState ? 'rollback_completed' : 'completed',
      completedAtMs: tx.nowMs,
      message: 'rollback completed',
    },
  });
}

function unfinishedVersionOf(tx: ReadTx, service: Service): number | undefined {
  if (isRunSkipped(service)) {
    return service.skippedRun?.unfinishedVersion;
  }
  const afterGood = service.priorGood === undefined ? service.specVersion : service.priorGood.specVersion + 1;
  return runStateOf(service, tx.tasksByService(service.id)) === 'complete' ? undefined : afterGood;
}

/** Whether an update still needs a run that was rolled back before it completed. */
export function needsUnfinishedRun(dependent: Service, dependency: Service): boolean {
  const { unfinishedVersion = Infinity } = dependency.skippedRun ?? {};
  return (
    isRunSkipped(dependency) &&
    dependent.specVersion >= unfinishedVersion &&
    dependent.specVersion < dependency.specVersion
  );
}
