// One handover for every cause: a challenger is created next to the incumbent, and then wins, waits or loses.
import { isDeepEqual } from '@skep/kernel';
import { hasExited, isServingTask, type Service, type Task } from '@skep/model';
import { CRASH_LOOP_COUNT_MIN } from '@skep/model/crash-loop';

import { isAbandoned, isLastGoodTask } from '../revisions/revisions.ts';
import { isProven } from '../tasks/proof.ts';
import { hasSucceeded, isReplaceable } from '../tasks/restart-policy.ts';
import { rolloutPolicy } from '../tasks/rollout-policy.ts';
import {
  isActive,
  isAlive,
  isAssigned,
  isAvailable,
  isNodeReachable,
  isRunning,
  mayBeRunning,
  type Slot,
} from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import { revisionAfter, type Seats } from './seats.ts';
import { evictionCauseOf, isConstraint, isUpToDate } from './task-fitness.ts';
import type { SlotInput } from './task-plan.ts';

/** How long a drain or a move waits for a replacement to run, in addition to the start period of its health check. */
const HANDOVER_TIMEOUT_MS = 300_000;

/** Why an incumbent must leave its node as soon as a challenger can take over. */
export type Pressure = 'drain' | 'constraint';

/** Returns the time by which a replacement must be running. */
export const handoverDeadlineMs = ({ createdAtMs, spec }: Task): number =>
  createdAtMs + HANDOVER_TIMEOUT_MS + (spec.container.healthcheck?.startPeriodNs ?? 0) / 1e6;

/** Whether a challenger of this revision may run next to the incumbent. */
export const mayOverlap = (revision: Service): boolean => rolloutPolicy(revision).order === 'start-first';

/**
 * Returns why an incumbent needs a challenger, if it keeps serving until then. A drain must finish, so it waits only with
 * `start-first`, and not for a challenger that is stuck. A constraint has no timeout, because no user has asked for the stop.
 */
export function pressureOn(
  slot: Slot,
  { incumbent, challenger }: Seats,
  input: SlotInput,
): Pressure | undefined {
  const isMovable = incumbent !== undefined && input.service.spec.mode.type === 'replicated';
  const cause = isMovable && mayBeRunning(incumbent) ? evictionCauseOf(incumbent, input) : undefined;
  if (incumbent === undefined || cause !== 'drain') {
    return isConstraint(cause) ? 'constraint' : undefined;
  }
  const revision = revisionAfter(incumbent, slot, input) ?? input.service;
  const canWait =
    isRunning(incumbent) &&
    mayOverlap(revision) &&
    isReplaceable(revision) &&
    input.eviction?.(incumbent) === undefined;
  const isStuck = challenger === undefined ? isExhausted(slot, 'drain') : isStuckInDrain(challenger, input);
  return canWait && !isStuck ? 'drain' : undefined;
}

/** Whether the restart policy has given up on the challengers of a cause. */
export function isExhausted({ tasks: [latest] }: Slot, cause: Pressure): boolean {
  return latest?.isChallenger === true && latest.cause === cause && hasExited(latest);
}

function isStuckInDrain(task: Task, { nowMs }: SlotInput): boolean {
  const { status, loop, cause } = task;
  const hasNoNode =
    status.state === 'pending' && status.err !== undefined && status.reason?.code !== 'sched.adoption';
  const isFailing = (loop?.count ?? 0) >= CRASH_LOOP_COUNT_MIN || nowMs >= handoverDeadlineMs(task);
  return cause !== 'update' && (hasNoNode || isFailing);
}

export interface Contest {
  readonly slot: Slot;
  readonly challenger: Task;
  readonly incumbent: Task | undefined;
  readonly pressure: Pressure | undefined;
  /** The incumbent leaves in this pass, and whether the last good revision then gets its seat. */
  readonly vacancy: 'open' | 'lastGood' | undefined;
  /** The rollout has chosen this slot. */
  readonly isNext: boolean;
}

/** Returns the revision that a challenger must have. Undefined if its cause no longer holds, or yields to another one. */
export function challengeOf(contest: Contest, input: SlotInput): Service | undefined {
  const { slot, challenger, incumbent, pressure, vacancy, isNext } = contest;
  const { service } = input;
  const isOld = incumbent === undefined || !isUpToDate(incumbent, input);
  switch (challenger.cause) {
    case 'drain':
    case 'constraint':
      return (vacancy ?? pressure) === undefined || (isNext && pressure === 'constraint')
        ? undefined
        : revisionAfter(incumbent ?? challenger, slot, input);
    case 'move':
      return !isOld && canMove(contest, input) ? service : undefined;
    default:
      return isOld && !isAbandoned(service) && (pressure !== 'drain' || isAvailable(challenger))
        ? service
        : undefined;
  }
}

/** The task of a move is tied to its node, so it must not become the only one of its slot before that node has it. */
const canMove = ({ challenger, vacancy }: Contest, input: SlotInput): boolean =>
  (vacancy === undefined || isAssigned(challenger)) &&
  evictionCauseOf(challenger, input) === undefined &&
  (challenger.status.state !== 'ready' || input.canMove?.() !== false);

const isOfRevision = (task: Task, revision: Service, input: SlotInput): boolean =>
  revision === input.service ? isUpToDate(task, input) : isTaskCurrent(revision, task);

/** Decides about a challenger that has neither failed nor lost its node. */
export function outcomeOf(contest: Contest, input: SlotInput): 'wins' | 'waits' | 'loses' {
  const { challenger, incumbent, vacancy } = contest;
  const revision = challengeOf(contest, input);
  const isHeld = incumbent !== undefined && vacancy === undefined && isRunning(incumbent);
  if (revision === undefined || !isOfRevision(challenger, revision, input)) {
    return isHeld && !isReturnToGood(contest, input) ? 'loses' : outcomeOfRace(contest);
  }
  if (!isAlive(challenger)) {
    return outcomeAfterEnd(contest, revision);
  }
  if (inheritsSeat(contest)) {
    return 'wins';
  }
  if (mayOverlap(revision)) {
    return hasProvedItself(challenger, input) ? 'wins' : 'waits';
  }
  if (challenger.desiredState === 'ready') {
    return isPreparedToTakeOver(contest, input) ? 'wins' : 'waits';
  }
  // The order has become stop-first after the challenger was allowed to start.
  return (isHeld ? isAvailable : mayBeRunning)(challenger) ? 'wins' : 'loses';
}

/** A challenger takes an empty seat, unless it is a candidate and the last good revision can restart there. */
const inheritsSeat = ({ challenger, vacancy }: Contest): boolean =>
  vacancy === 'open' || (vacancy === 'lastGood' && challenger.cause !== 'update');

/** Whether a new release has interrupted a rollback whose task already serves. */
const isReturnToGood = ({ challenger, incumbent }: Contest, { service }: SlotInput): boolean =>
  challenger.cause === 'update' &&
  isAvailable(challenger) &&
  isLastGoodTask(service, challenger) &&
  incumbent !== undefined &&
  !isLastGoodTask(service, incumbent);

/** A one-shot task wins by completing. One that was rejected waits for its restart delay, but never gets a seat. */
function outcomeAfterEnd({ challenger, vacancy }: Contest, revision: Service): 'wins' | 'waits' | 'loses' {
  if (hasSucceeded(revision, challenger)) {
    return 'wins';
  }
  return vacancy === 'open' ? 'loses' : 'waits';
}

/** A challenger that is no longer needed may be all that runs in its slot, so the first of the two that serves stays. */
function outcomeOfRace({ challenger, vacancy }: Contest): 'wins' | 'waits' | 'loses' {
  if (isAvailable(challenger)) {
    return 'wins';
  }
  return vacancy === undefined && mayBeRunning(challenger) ? 'waits' : 'loses';
}

/** A drain does not wait for the monitor period. */
const hasProvedItself = (task: Task, { service, node }: SlotInput): boolean =>
  isAvailable(task) &&
  isNodeReachable(node(task.nodeId ?? '')) &&
  (task.cause === 'drain' || isProven(service, task));

function isPreparedToTakeOver({ challenger, incumbent, vacancy }: Contest, input: SlotInput): boolean {
  if (incumbent === undefined || vacancy !== undefined || !isAlive(incumbent)) {
    return isReadyToStart(challenger, input);
  }
  // An unreachable node cannot stop its task. Only an update continues without it.
  const canStop = challenger.cause === 'update' || isNodeReachable(input.node(incumbent.nodeId ?? ''));
  return (
    canStop &&
    (isReadyToStart(challenger, input) || lacksOnlyAddress(challenger, incumbent, input)) &&
    (!isServingTask(incumbent) || input.takeTurn?.() !== false)
  );
}

/** Whether a task's node has prepared it, and only the incumbent keeps it from starting. */
function isReadyToStart(task: Task, { service, node, hold, nowMs, startBlocker }: SlotInput): boolean {
  return (
    task.status.state === 'ready' &&
    (hold === undefined || task.specVersion !== service.specVersion) &&
    (task.startAfterMs ?? 0) <= nowMs &&
    isNodeReachable(node(task.nodeId ?? '')) &&
    startBlocker?.(task) === undefined
  );
}

/** In a full subnet, a replacement cannot be prepared until it gets the address of the old task. */
function lacksOnlyAddress(task: Task, old: Task, { hold, isOnlyAddressWaiter }: SlotInput): boolean {
  return (
    task.cause === 'update' &&
    task.status.reason?.code === 'sched.network' &&
    hold === undefined &&
    isDeepEqual(task.spec.networks, old.spec.networks) &&
    isDeepEqual(task.endpointPorts, old.endpointPorts) &&
    isOnlyAddressWaiter?.() === true
  );
}

/** Whether a slot is out of service because a challenger has taken over before it ran. A failure ends that. */
export function isOutOfService({ tasks }: Slot, { service }: SlotInput): boolean {
  const task = tasks.find((each) => each.isChallenger !== true && isActive(each));
  const hasFailed = (other: Task): boolean =>
    other.isChallenger !== true && other.specVersion === task?.specVersion && hasExited(other);
  return (
    task?.cause !== undefined &&
    !isAvailable(task) &&
    (task.cause !== 'update' || task.specVersion === service.specVersion) &&
    !tasks.some(hasFailed)
  );
}
