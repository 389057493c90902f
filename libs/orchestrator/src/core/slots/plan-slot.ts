import { isEstablished, isUpdateUnfinished, revisionOf, type Service, type Task } from '@skep/model';

import { isAbandoned } from '../revisions/revisions.ts';
import { isProven, proofDelayOf } from '../tasks/proof.ts';
import { hasSucceeded } from '../tasks/restart-policy.ts';
import { isAlive, isAvailable, mayBeRunning, type Slot } from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import {
  challengeOf,
  handoverDeadlineMs,
  isExhausted,
  mayOverlap,
  outcomeOf,
  pressureOn,
  type Contest,
  type Pressure,
} from './handover.ts';
import { allows, revisionAfter, revisionForVacancy, seatsOf } from './seats.ts';
import { BLOCKER_POLL_MS, SlotStep } from './slot-step.ts';
import { afterEnd, afterEviction, exitOf, type Exit } from './task-exit.ts';
import { evictionCauseOf, isConstraint, isUpToDate } from './task-fitness.ts';
import type { Inheritance, SlotInput, TaskPlan } from './task-plan.ts';

/** The scheduler's decision on a pending task does not trigger a pass, so a drain polls it. */
const PLACEMENT_POLL_MS = 500;

/** The incumbent of a slot, and what becomes of it unless a challenger wins. */
interface Standing extends Pick<Contest, 'slot' | 'incumbent' | 'pressure' | 'vacancy' | 'isNext'> {
  readonly exit: Exit | undefined;
  /** The revision of the task that follows it in this pass. */
  readonly successor: Service | undefined;
}

/**
 * Makes all decisions about a slot that has had a task. `isNext` means that the rollout has chosen it. Returns whether the slot
 * has a task afterwards.
 */
export function planSlot(slot: Slot, input: SlotInput, plan: TaskPlan, isNext: boolean = false): boolean {
  const seats = seatsOf(slot, input);
  const { incumbent, challenger } = seats;
  const step = new SlotStep(slot, input, plan);
  seats.surplus.forEach((task) => step.retire(task, exitOf(task, input, false)));
  if ((incumbent ?? challenger) === undefined) {
    if (isNext) {
      step.create(input.service, { cause: 'update' });
    }
    return isNext;
  }
  const pressure = pressureOn(slot, seats, input);
  const exit = incumbent && exitOf(incumbent, input, pressure !== undefined);
  const successor = incumbent && exit?.next && revisionAfter(incumbent, slot, input);
  const vacancy = vacancyOf(incumbent !== undefined && exit === undefined, successor, input);
  const standing = { slot, incumbent, pressure, exit, successor, vacancy, isNext };
  if (challenger !== undefined) {
    return planContest(step, { ...standing, challenger });
  }
  const hasIncumbent = planIncumbent(step, standing);
  return planChallenge(step, standing) || hasIncumbent;
}

function vacancyOf(
  stays: boolean,
  successor: Service | undefined,
  { service }: SlotInput,
): Contest['vacancy'] {
  if (stays) {
    return undefined;
  }
  return successor === undefined || successor === service ? 'open' : 'lastGood';
}

/** Plans the first task of an empty slot. */
export function fillSlot(
  slot: Slot,
  input: SlotInput,
  plan: TaskPlan,
  { revision = revisionForVacancy(slot, input), history = slot.tasks }: Filling = {},
): void {
  const { service } = input;
  // The update counts a slot that it takes from another revision, but not one that it adds.
  const isReplacement =
    slot.slot === 0 || history.some(({ specVersion }) => specVersion !== service.specVersion);
  const isUpdate = revision === service && isUpdateUnfinished(service) && isReplacement;
  if (revision !== undefined) {
    new SlotStep(slot, input, plan).create(revision, {
      cause: isUpdate ? 'update' : undefined,
    });
  }
}

interface Filling {
  readonly revision?: Service | undefined;
  /** The earlier tasks of the replica, if the slot does not have them. */
  readonly history?: readonly Task[];
}

function planContest(step: SlotStep, contest: Standing & Contest): boolean {
  const { input } = step;
  const { challenger, incumbent } = contest;
  // A challenger on an excluded node may win first, and is then moved like any incumbent.
  const mayLinger = mayBeRunning(challenger) && isConstraint(evictionCauseOf(challenger, input));
  const exit = hasSucceeded(input.service, challenger) ? undefined : exitOf(challenger, input, mayLinger);
  const outcome = exit === undefined ? outcomeOf(contest, input) : 'loses';
  if (outcome === 'wins') {
    step.plan.promote.push(challenger.id);
    if (incumbent !== undefined) {
      step.retire(incumbent, contest.exit ?? handoverExit(incumbent, input));
    }
    keep(step, challenger);
    return true;
  }
  if (outcome === 'waits') {
    planIncumbent(step, contest);
    keepWaiting(step, contest);
    return true;
  }
  return replaceChallenger(step, contest, exit);
}

/** Retires a challenger that has lost, and creates the next one. `exit` is absent if it was only withdrawn. */
function replaceChallenger(step: SlotStep, contest: Standing & Contest, exit: Exit | undefined): boolean {
  const { challenger, incumbent } = contest;
  // Nothing is gained by adopting a challenger that cannot have started, or whose incumbent serves.
  const isWorthKeeping =
    mayBeRunning(challenger) && !(contest.vacancy === undefined && incumbent && isAvailable(incumbent));
  step.retire(challenger, { ...exit, isLost: exit?.isLost === true && isWorthKeeping });
  const hasIncumbent = planIncumbent(step, contest);
  const revision = challengeOf(contest, step.input);
  const isRepeated =
    revision !== undefined && isTaskCurrent(revision, challenger) && challenger.cause !== 'move';
  const retry = isRepeated && exit !== undefined ? { cause: challenger.cause, next: exit.next } : undefined;
  return planChallenge(step, contest, retry) || hasIncumbent;
}

/** An incumbent that was replaced for its node shows that reason. One that has ended still gets its events. */
function handoverExit(incumbent: Task, input: SlotInput): Exit {
  if (!isAlive(incumbent)) {
    return afterEnd(incumbent, input);
  }
  const eviction = evictionCauseOf(incumbent, input);
  return eviction === undefined ? {} : afterEviction(incumbent, eviction, input);
}

/** Keeps or replaces the incumbent. Returns whether the slot has one afterwards. */
function planIncumbent(step: SlotStep, { incumbent, exit, successor }: Standing): boolean {
  if (incumbent === undefined) {
    return false;
  }
  if (exit === undefined) {
    keep(step, incumbent);
    return true;
  }
  step.retire(incumbent, exit);
  if (successor === undefined) {
    return false;
  }
  const { input } = step;
  if (isTaskCurrent(successor, incumbent) && (successor !== input.service || isUpToDate(incumbent, input))) {
    // The handover continues until a task has run, and an update until one is proven.
    const isPending =
      incumbent.cause === 'update'
        ? !isProven(successor, incumbent)
        : incumbent.startedAtMs === undefined && incumbent.cause !== 'move';
    step.create(successor, { ...exit.next, cause: isPending ? incumbent.cause : undefined });
  } else {
    // Another revision inherits neither the restart delay nor the counts.
    const isUpdate = successor === input.service && isUpdateUnfinished(successor);
    step.create(successor, { cause: isUpdate ? 'update' : undefined });
  }
  return true;
}

/** The last challenger has failed or lost its node. `next` is absent if the restart policy gives up. */
interface Retry {
  readonly cause: Task['cause'];
  readonly next: Inheritance | undefined;
}

/** Creates the challenger that the slot needs: for a drain, else for the update, else for a constraint. Returns whether it did. */
function planChallenge(step: SlotStep, standing: Standing, retry?: Retry): boolean {
  const { slot, input } = step;
  const { incumbent, pressure, exit, vacancy } = standing;
  if (incumbent === undefined || vacancy === 'open') {
    return false;
  }
  const { service } = input;
  const isOld = !isUpToDate(incumbent, input);
  // A candidate that returns its seat to the last good revision is retried next to it.
  const update = isOld ? updateAttempt(standing, retry) : exit?.next;
  if (update !== undefined && pressure !== 'drain' && !isAbandoned(service) && allows(slot, service, input)) {
    step.create(service, { ...update, cause: 'update', isChallenger: true });
    return true;
  }
  const revision =
    exit === undefined && pressure !== undefined ? revisionAfter(incumbent, slot, input) : undefined;
  const next = pressure && moveAttempt(slot, pressure, retry);
  if (revision === undefined || next === undefined) {
    return false;
  }
  step.create(revision, { ...next, cause: pressure, isChallenger: true });
  return true;
}

function updateAttempt({ isNext }: Standing, retry: Retry | undefined): Inheritance | undefined {
  if (retry?.cause === 'update') {
    return retry.next;
  }
  return isNext ? {} : undefined;
}

function moveAttempt(slot: Slot, pressure: Pressure, retry: Retry | undefined): Inheritance | undefined {
  if (retry?.cause === pressure) {
    return retry.next;
  }
  return isExhausted(slot, pressure) ? undefined : {};
}

/** Starts an incumbent when it may, and has it proved while its revision is on trial. */
function keep(step: SlotStep, task: Task): void {
  const { service } = step.input;
  const isOnTrial = revisionOf(service).state !== 'good' || isUpdateUnfinished(service);
  // Without a good revision, a task of an earlier one may still become the one to fall back on.
  const isOfInterest =
    isUpToDate(task, step.input) || (service.lastGood === undefined && !isEstablished(service));
  if (isOnTrial && isOfInterest && service.jobIteration === undefined) {
    requestProof(step, task);
  }
  if (!isAlive(task) && task.startAfterMs !== undefined) {
    step.wakeAt(task.startAfterMs);
  }
  step.start(task);
}

function keepWaiting(step: SlotStep, contest: Contest): void {
  const { challenger } = contest;
  const { service, nowMs } = step.input;
  const { startAfterMs = 0, cause, nodeId, status } = challenger;
  requestProof(step, challenger);
  if (cause === 'drain') {
    step.wakeAt(nodeId === undefined ? nowMs + PLACEMENT_POLL_MS : handoverDeadlineMs(challenger));
  }
  if (startAfterMs > nowMs) {
    step.wakeAt(startAfterMs);
  } else if (mayOverlap(challengeOf(contest, step.input) ?? service)) {
    step.start(challenger);
  } else if (status.state === 'ready' && !step.explainBlocker(challenger)) {
    step.wakeAt(nowMs + BLOCKER_POLL_MS);
  }
}

function requestProof(step: SlotStep, task: Task): void {
  const { input } = step;
  const delayMs = proofDelayOf(input.service, task, input);
  if (delayMs !== undefined && delayMs > 0) {
    step.wakeAt(input.nowMs + delayMs);
  } else if (delayMs !== undefined) {
    step.plan.prove.push(task.id);
  }
}
