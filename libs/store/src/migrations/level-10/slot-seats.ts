import { defined } from '@skep/kernel';
import {
  compareTaskStates,
  isActiveTask,
  isUpdateUnfinished,
  slotOrNodeOf,
  type Service,
  type Task,
} from '@skep/model';
import { taskRoleOf } from '@skep/model/staged-update';

import type { Draft, MigrationStep } from '../migration.ts';

type OldTask = Task & { readonly generation?: number; readonly replaces?: string };

/**
 * Up to 0.4.0, creation times ordered the tasks of a slot, `generation` and `replaces` marked a drain or a move, and a lost task
 * had the desired state `shutdown`.
 */
export const slotSeats: MigrationStep = {
  run(draft) {
    const tasks: OldTask[] = draft.list('task').filter(({ oneOff }) => oneOff === undefined);
    for (const slot of Map.groupBy(tasks, (task) => `${task.serviceId}/${slotOrNodeOf(task)}`).values()) {
      const ordered = slot.sort((a, b) => a.createdAtMs - b.createdAtMs || a.version - b.version);
      // The numbers begin above the generations, whose claims are still in the store.
      const first = ordered.reduce((last, { generation = 0 }) => Math.max(last, generation), 0) + 1;
      ordered.forEach((task, index) =>
        draft.put('task', { ...converted(task), ...seatOf(draft, task, ordered), attempt: first + index }),
      );
    }
  },
  convert: { task: converted },
};

/** The store's claim on a slot includes the attempt, so until the migration it must differ exactly where the generation does. */
function converted(stored: OldTask): Task {
  const { generation, replaces, lostAtMs, ...task } = stored;
  const isLost = lostAtMs !== undefined && task.desiredState === 'shutdown';
  const isStale = lostAtMs !== undefined && task.desiredState === 'remove';
  if ((generation ?? replaces) === undefined && !isLost && !isStale) {
    return stored;
  }
  const allowed = compareTaskStates(task.status.state, 'starting') >= 0 ? 'running' : 'ready';
  return defined({
    ...task,
    attempt: generation,
    lostAtMs: isLost ? lostAtMs : undefined,
    desiredState: isLost ? allowed : task.desiredState,
  });
}

function seatOf(draft: Draft, task: OldTask, slot: readonly OldTask[]): Pick<Task, 'cause' | 'isChallenger'> {
  const service = draft.get('service', task.serviceId);
  if (service === undefined || service.jobIteration !== undefined || !isActiveTask(task)) {
    return {};
  }
  const rivals = slot.filter(
    (other) =>
      other !== task &&
      isActiveTask(other) &&
      other.targetTaskId === task.targetTaskId &&
      taskRoleOf(service, other) === taskRoleOf(service, task),
  );
  const cause = rivals
    .map((other) => causeAgainst(draft, service, task, other))
    .find((each) => each !== undefined);
  if (cause !== undefined) {
    return { cause, isChallenger: true };
  }
  // With stop-first, the old task has stopped before the new one runs.
  const isMoving =
    isUpdateUnfinished(service) && task.specVersion === service.specVersion && rivals.length === 0;
  return isMoving && slot.some(({ specVersion }) => specVersion !== task.specVersion)
    ? { cause: 'update' }
    : {};
}

/** Returns why `task` challenges `other`, if it does. */
function causeAgainst(draft: Draft, service: Service, task: OldTask, other: OldTask): Task['cause'] {
  if (task.replaces === other.id) {
    return 'move';
  }
  const [own, others] = [task, other].map(({ specVersion }) => specVersion === service.specVersion);
  if (own !== others) {
    return own === true && other.replaces !== task.id ? 'update' : undefined;
  }
  if ((task.generation ?? 0) > (other.generation ?? 0)) {
    return draft.get('node', other.nodeId ?? '')?.spec.availability === 'drain' ? 'drain' : 'constraint';
  }
  return task.generation === other.generation && task.specVersion > other.specVersion ? 'update' : undefined;
}
