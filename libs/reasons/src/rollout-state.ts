import type { UpdateState, UpdateStatus } from '@skep/model';
import { isUpdatePaused } from '@skep/model/service-revisions';

import type { ServiceFacts, TaskFacts } from './facts.ts';
import { principalName } from './principal-name.ts';
import type { ViewState } from './view-state.ts';

/**
 * Whether a task is on its service's current version. A task that an update does not replace keeps its older spec
 * version. So after a completed rollout all tasks count, and during a rollback all but those of the version being left.
 * An update that is resumed after failures gets a new version, and the tasks that it already replaced keep the one in
 * between.
 */
export function isOnVersion(service: ServiceFacts, task: TaskFacts): boolean {
  const { updateStatus, specVersion, previousSpecVersion } = service;
  switch (updateStatus?.state) {
    case 'completed':
    case 'rollback_completed':
      return true;
    case 'rollback_started':
    case 'rollback_paused':
      return task.specVersion !== previousSpecVersion;
    case 'updating':
    case 'paused':
      return task.specVersion === specVersion || task.specVersion > (previousSpecVersion ?? specVersion);
    case undefined:
      return task.specVersion === specVersion;
  }
}

/** The number of slots whose new task failed in a completed rollout. */
export function failedSlots({ updateStatus }: Pick<ServiceFacts, 'updateStatus'>): number {
  return updateStatus?.failedSlots ?? 0;
}

/** Returns who paused a service's update. Returns undefined if it is not paused, or paused after failures. */
export function pausedBy({ updateStatus }: Pick<ServiceFacts, 'updateStatus'>): string | undefined {
  const { state, pausedBy: actor } = updateStatus ?? {};
  return (state === 'paused' || state === 'rollback_paused') && actor !== undefined
    ? principalName(actor)
    : undefined;
}

const ROLLBACK_STATES: Partial<Record<UpdateState, UpdateState>> = {
  updating: 'rollback_started',
  paused: 'rollback_paused',
  completed: 'rollback_completed',
};

/** Returns the state to report for a rollout. A rollback to a revision is stored as an update, whose policy it follows. */
export function rolloutState({ updateStatus }: Pick<ServiceFacts, 'updateStatus'>): UpdateState | undefined {
  return updateStatus?.isRevisionRollback === true
    ? (ROLLBACK_STATES[updateStatus.state] ?? updateStatus.state)
    : updateStatus?.state;
}

/** Whether the managers rolled back after a failed update. Only an automatic rollback drops the previous spec. */
export function isAutomaticRollback({
  updateStatus,
  previousSpec,
}: Pick<ServiceFacts, 'updateStatus' | 'previousSpec'>): boolean {
  return updateStatus?.state.startsWith('rollback') === true && previousSpec === undefined;
}

/** Whether a service's state is that of a paused or rolled back rollout, and not that of its tasks. */
export const isAboutRollout = ({ glyph }: ViewState): boolean =>
  glyph === 'paused' || glyph === 'rolled-back';

/** Returns the failure that paused the latest rollout, or rolled it back. */
export function rolloutFailure(service: ServiceFacts): UpdateStatus['failure'] {
  return isUpdatePaused(service) || isAutomaticRollback(service) ? service.updateStatus?.failure : undefined;
}

/** Returns the task that failed the latest rollout, or one of its retries. Its slot may be healthy again. */
export function failedRolloutTask(service: ServiceFacts, tasks: readonly TaskFacts[]): TaskFacts | undefined {
  const failure = rolloutFailure(service);
  return failure?.cause === 'task'
    ? (tasks.find(({ id }) => id === failure.taskId) ??
        tasks.find((task) => task.status.state === 'rejected' && isOfFailedRollout(service, task)))
    : undefined;
}

/** Whether a task has the version whose rollout was paused or rolled back. */
export function isOfFailedRollout(
  service: ServiceFacts,
  { specVersion }: Pick<TaskFacts, 'specVersion'>,
): boolean {
  return specVersion === (isUpdatePaused(service) ? service.specVersion : service.previousSpecVersion);
}
