import { defined } from '@skep/kernel';
import { isActiveTask, type Revision, type Service, type Task } from '@skep/model';
import { effectiveUpdateConfig } from '@skep/model/defaults';

import type { MigrationStep } from '../migration.ts';

type OldService = Service & { readonly isPreviousUnserved?: true };

/**
 * Up to 0.4.0, the state of a revision followed from `lastGood`, `priorGood`, `isPreviousUnserved`, the update status and the
 * tasks. During a rollback, `lastGood` was the current revision.
 */
export const revisionStates: MigrationStep = {
  run(draft) {
    const byService = Map.groupBy(draft.list('task'), ({ serviceId }) => serviceId);
    for (const service of draft.list('service')) {
      const converted = withRevisions(service);
      const [current, ...earlier] = converted.revisions ?? [];
      if (current !== undefined) {
        const record = withEvidence(current, converted, byService.get(service.id) ?? [], draft.nowMs);
        draft.put('service', { ...converted, revisions: [record, ...earlier] });
      }
    }
  },
  convert: { service: withRevisions },
};

function withRevisions(stored: OldService): Service {
  if (stored.revisions !== undefined) {
    return stored;
  }
  const { isPreviousUnserved, ...service } = stored;
  const { specVersion, previousSpecVersion, lastGood, priorGood } = service;
  const isReturn = lastGood?.specVersion === specVersion;
  const good = (lastGood ?? priorGood)?.specVersion;
  // An automatic rollback has dropped the spec that failed.
  const isPreviousBad = isPreviousUnserved === true || service.previousSpec === undefined;
  const records: (Revision | false)[] = [
    { specVersion, state: isReturn ? 'good' : stateOf(service) },
    good !== undefined && { specVersion: good, state: 'good' },
    previousSpecVersion !== undefined && {
      specVersion: previousSpecVersion,
      ...(isPreviousBad ? { state: 'failed' } : { state: 'candidate', hasServed: true }),
    },
  ];
  const revisions = records
    .filter((record) => record !== false)
    .filter(
      (record, index, all) => all.findIndex((each) => each.specVersion === record.specVersion) === index,
    )
    .sort((a, b) => b.specVersion - a.specVersion);
  return defined({ ...service, revisions, lastGood: isReturn ? undefined : lastGood });
}

function stateOf({ spec, priorGood, updateStatus, waitingFor }: Service): Revision['state'] {
  // A migration has a prior good revision before it has completed.
  if (
    priorGood !== undefined &&
    !spec.mode.type.endsWith('job') &&
    (spec.task.restart?.condition ?? 'any') === 'any'
  ) {
    return 'good';
  }
  const isPaused = updateStatus?.state === 'paused' || updateStatus?.state === 'rollback_paused';
  const hasFailed = isPaused && (updateStatus.pausedBy === undefined || updateStatus.failure !== undefined);
  return hasFailed || waitingFor?.failure !== undefined ? 'failed' : 'candidate';
}

/** A service at rest whose tasks have outlasted their monitor period was good. A rollout needs fresh proofs. */
function withEvidence(record: Revision, service: Service, tasks: readonly Task[], nowMs: number): Revision {
  const { spec, specVersion, lastGood, updateStatus, stopped } = service;
  if (record.state !== 'candidate') {
    return record;
  }
  const monitorMs = effectiveUpdateConfig(spec.update).monitorNs / 1e6;
  const hasLasted = ({ startedAtMs = Infinity, endedAtMs = nowMs }: Task): boolean =>
    endedAtMs - startedAtMs > monitorMs;
  if (lastGood === undefined) {
    const isAtRest = updateStatus === undefined || updateStatus.completedAtMs !== undefined;
    const hasServed = tasks.some(
      (task) => hasLasted(task) && (task.specVersion === specVersion || isActiveTask(task)),
    );
    return isAtRest && hasServed && service.jobIteration === undefined
      ? { specVersion, state: 'good' }
      : record;
  }
  if (tasks.some((task) => task.specVersion === specVersion && hasLasted(task))) {
    return { ...record, hasServed: true };
  }
  const wasServing =
    tasks.some(isActiveTask) || (stopped?.sinceMs ?? 0) > (updateStatus?.startedAtMs ?? Infinity);
  return wasServing ? record : { ...record, isColdStart: true };
}
