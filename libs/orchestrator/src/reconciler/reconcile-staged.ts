import { CRASH_LOOP_COUNT_MIN, hasExited, isUpdateUnfinished, type Task } from '@skep/model';

import { taskSetsOf, type TaskSet } from '../staged/task-sets.ts';
import { replicasIn } from '../tasks/autoscale-policy.ts';
import { isActive, isAvailable, isNodeReachable, isRunning, type SlotFacts } from '../tasks/slot.ts';
import { reconcileReplicas, reconcileReplicated } from './reconcile-replicated.ts';
import { watchAll } from './rollout-progress.ts';
import { stagedRolloutOf, type Rollout } from './rollout.ts';
import { progressOf, type SlotProgress } from './slot-progress.ts';
import { evictionCauseOf } from './task-fitness.ts';
import { emptyPlan, wakeAt, type ReconcileInput, type TaskPlan } from './task-plan.ts';
import { applyFailureAction } from './update-failure.ts';
import { awaitHold } from './update-plan.ts';

/**
 * Reconciles a service that has the record of a canary or blue-green update. Until the switch, the last good revision
 * keeps all its replicas, and the new one runs next to it. `advanceStage` decides on the steps.
 */
export function reconcileStaged(input: ReconcileInput): TaskPlan {
  const { live, trial, spare } = taskSetsOf(input.service, input.tasks);
  const plan =
    trial === undefined ? reconcileReplicated({ ...input, ...live }) : reconcileBoth(input, live, trial);
  stopSpares(spare, live, input, plan);
  return plan;
}

function reconcileBoth(input: ReconcileInput, live: TaskSet, trial: TaskSet): TaskPlan {
  const good = emptyPlan();
  reconcileReplicas({ ...input, ...live, hold: undefined }, good).forEach((facts) =>
    stopOutdated(facts, good),
  );
  const plan = emptyPlan();
  const rollout = stagedRolloutOf(input, plan);
  const slots: SlotFacts[] =
    input.hold === undefined || trial.tasks.length > 0 ? reconcileReplicas({ ...input, ...trial }, plan) : [];
  if (input.hold !== undefined) {
    awaitHold(input.hold, rollout);
  } else if (isUpdateUnfinished(input.service)) {
    applyFailureAction(watchAll(slots.map((facts) => trialProgressOf(facts, rollout))), rollout);
  }
  return {
    ...plan,
    create: [...good.create.map((task) => ({ ...task, isLastGood: true })), ...plan.create],
    stop: [...good.stop, ...plan.stop],
    start: [...good.start, ...plan.start],
    explain: [...good.explain, ...plan.explain],
    events: [...good.events, ...plan.events],
    wakeAtMs:
      good.wakeAtMs === undefined ? plan.wakeAtMs : Math.min(good.wakeAtMs, plan.wakeAtMs ?? Infinity),
    hasMore: good.hasMore === true || plan.hasMore === true,
  };
}

/** A release can interrupt a rollback. The tasks that it was about to stop are then in the live set. */
function stopOutdated({ current, outdated, isUnconfirmed }: SlotFacts, plan: TaskPlan): void {
  if (current.some(isAvailable) && isUnconfirmed !== true) {
    outdated.forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  }
}

/**
 * A slot on trial is watched until the switch. After the monitor period, one exit may be a fault of the node, so only a
 * crash loop or an exit without a restart is a failure.
 */
function trialProgressOf(facts: SlotFacts, rollout: Rollout): SlotProgress {
  const progress = progressOf(facts, rollout);
  const isLooping = facts.current.some(({ loop }) => (loop?.count ?? 0) >= CRASH_LOOP_COUNT_MIN);
  const exited = isLooping || facts.isFinished ? facts.slot.tasks.find(hasExited) : undefined;
  const crashed = exited?.startedAtMs === undefined ? undefined : exited;
  return { ...progress, phase: 'moving', failedTask: progress.failedTask ?? crashed };
}

/** A spare task is never restarted. It stays while it is kept for a rollback, and while the live set serves nothing. */
function stopSpares(spare: readonly Task[], live: TaskSet, input: ReconcileInput, plan: TaskPlan): void {
  const { service, nowMs, node } = input;
  const { specVersion, keepUntilMs = 0 } = service.stagedUpdate ?? {};
  const isKept = specVersion === service.specVersion && nowMs < keepUntilMs;
  const replicas = replicasIn(live.service.spec);
  const serves = (task: Task): boolean =>
    task.desiredState === 'running' && isAvailable(task) && isNodeReachable(node(task.nodeId ?? ''));
  const isNeeded = replicas > 0 && (isKept || !live.tasks.some(serves));
  const mustLeave = (task: Task): boolean => {
    const cause = evictionCauseOf(task, input);
    // The constraints of the new revision do not apply to the old one, and a node that is down may return.
    return cause !== undefined && cause !== 'constraint' && cause !== 'down';
  };
  for (const task of spare.filter(({ desiredState }) => desiredState !== 'remove')) {
    if (isActive(task) ? !(isNeeded && isRunning(task)) || mustLeave(task) : task.slot > replicas) {
      plan.stop.push({ taskId: task.id, desiredState: task.slot > replicas ? 'remove' : 'shutdown' });
    } else if (task.lostAtMs !== undefined) {
      plan.stop.push({ taskId: task.id, desiredState: 'shutdown' });
    }
  }
  if (isKept) {
    wakeAt(plan, keepUntilMs);
  }
}
