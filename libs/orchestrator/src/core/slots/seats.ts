// Who holds a slot, and which revision its next task gets.
import {
  hasReleaseFailed,
  isUpdatePaused,
  revisionOf,
  serviceOfTask,
  type Service,
  type Task,
} from '@skep/model';
import { hasLeaseExpired } from '@skep/model/task-lease';

import { fallbackOf, isAbandoned, isLastGoodTask } from '../revisions/revisions.ts';
import { matchesPlacement } from '../tasks/node-fitness.ts';
import { replicasIn } from '../tasks/replicas.ts';
import { decideRestart, isReplaceable, wasInterrupted } from '../tasks/restart-policy.ts';
import {
  byNewest,
  isActive,
  isAlive,
  isAvailable,
  isNodeReachable,
  mayBeRunning,
  type Slot,
} from '../tasks/slot.ts';
import { isUpToDate } from './task-fitness.ts';
import type { SlotInput } from './task-plan.ts';

export interface Seats {
  readonly incumbent: Task | undefined;
  readonly challenger: Task | undefined;
  /** Two writers can fill a seat at the same time, and the sets of a staged update can merge. */
  readonly surplus: readonly Task[];
}

export function seatsOf({ tasks }: Slot, input: SlotInput): Seats {
  const rank = (task: Task): number =>
    8 * Number(isAvailable(task) && isNodeReachable(input.node(task.nodeId ?? ''))) +
    4 * Number(mayBeRunning(task)) +
    2 * Number(isLastGoodTask(input.service, task)) +
    Number(isUpToDate(task, input));
  const active = tasks.filter(isActive).sort((a, b) => rank(b) - rank(a) || byNewest(b, a));
  const incumbent = active.find(({ isChallenger }) => isChallenger !== true);
  const challenger = active.find(({ isChallenger }) => isChallenger === true);
  return {
    incumbent,
    challenger,
    surplus: active.filter((task) => task !== incumbent && task !== challenger),
  };
}

/** Returns the last incumbent of a slot without tasks, if the restart policy leaves the slot empty after it. */
export function finalTaskOf({ tasks }: Slot, input: SlotInput): Task | undefined {
  const { service } = input;
  if (tasks.some(isActive)) {
    return undefined;
  }
  const incumbents = tasks.filter((task) => task.desiredState !== 'remove' && task.isChallenger !== true);
  // An old task that restarted during a handover has a higher number than the task that then replaced it.
  const isFailed = hasReleaseFailed(service);
  const last =
    incumbents.find((task) => !isFailed && task.specVersion === service.specVersion) ?? incumbents[0];
  // The restart policy of a failed release does not keep the last good revision out of its slot.
  if (last === undefined || wasInterrupted(service, last) || (isFailed && !isLastGoodTask(service, last))) {
    return undefined;
  }
  const revision = serviceOfTask(service, last);
  const isRestarted =
    isAlive(last) || hasLeaseExpired(last)
      ? isReplaceable(revision)
      : decideRestart(revision, last, input).action === 'restart';
  return isRestarted ? undefined : last;
}

/** Whether a slot counts as a replica: it has a task, or stays empty. */
export const isOccupied = (slot: Slot, input: SlotInput): boolean =>
  slot.tasks.some(isActive) || finalTaskOf(slot, input) !== undefined;

/** The slot of a global service is a node, which only one of the two revisions may allow. */
export function allows(slot: Slot, { spec }: Service, { node }: SlotInput): boolean {
  const host = slot.nodeId === undefined ? undefined : node(slot.nodeId);
  return host === undefined || matchesPlacement(host, spec.task);
}

function pick(slot: Slot, prefersLastGood: boolean, input: SlotInput): Service | undefined {
  const { service } = input;
  const revisions = [
    prefersLastGood ? fallbackOf(service) : undefined,
    isAbandoned(service) ? undefined : service,
  ];
  return revisions.find((revision) => revision !== undefined && allows(slot, revision, input));
}

/** Returns the revision that follows an incumbent outside an update: the last good one, until a candidate has the slot. */
export const revisionAfter = (task: Task, slot: Slot, input: SlotInput): Service | undefined =>
  pick(
    slot,
    hasReleaseFailed(input.service) || isLastGoodTask(input.service, task) || !isUpToDate(task, input),
    input,
  );

/** Returns the revision for an empty slot: the last good one, until a candidate has served or if it adds the slot itself. */
export function revisionForVacancy(slot: Slot, input: SlotInput): Service | undefined {
  const { service, hold } = input;
  const { state, hasServed, isColdStart } = revisionOf(service);
  const isAdded =
    hold === undefined &&
    service.lastAutoscale === undefined &&
    slot.targetTaskId === undefined &&
    slot.tasks.every(({ desiredState }) => desiredState === 'remove') &&
    replicasIn(service.spec) > replicasIn((service.lastGood ?? service).spec);
  const isCandidates =
    state === 'candidate' && !isUpdatePaused(service) && (hasServed ?? isColdStart ?? isAdded);
  return pick(slot, !isCandidates, input);
}
