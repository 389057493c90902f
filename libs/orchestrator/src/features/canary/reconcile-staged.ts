import { hasExited, isLostTask, isUpdateUnfinished, type Task } from '@skep/model';
import { CRASH_LOOP_COUNT_MIN } from '@skep/model/crash-loop';

import { judgeRevision } from '../../core/rollout/judge-revision.ts';
import {
  reconcileReplicated,
  replicasOf,
  scale,
  type Replicas,
} from '../../core/rollout/reconcile-replicated.ts';
import { ruleOnFailures, ruleOnHold } from '../../core/rollout/rollout-failure.ts';
import { watchAll } from '../../core/rollout/rollout-progress.ts';
import { keepSlots } from '../../core/rollout/rollout.ts';
import { progressOf, type SlotProgress } from '../../core/rollout/slot-progress.ts';
import { finalTaskOf } from '../../core/slots/seats.ts';
import { evictionCauseOf } from '../../core/slots/task-fitness.ts';
import {
  SERVICE,
  emptyPlan,
  wakeAt,
  type ReconcileInput,
  type Ruling,
  type SlotInput,
  type TaskPlan,
  type TaskSet,
} from '../../core/slots/task-plan.ts';
import { replicasIn } from '../../core/tasks/replicas.ts';
import {
  isActive,
  isAlive,
  isAvailable,
  isNodeReachable,
  isRunning,
  type Slot,
} from '../../core/tasks/slot.ts';
import { taskSetsOf } from './task-sets.ts';

/**
 * Reconciles a service that has the record of a canary or blue-green update. Until the switch, the last good revision
 * keeps all its replicas, and the new one runs next to it. `advanceStage` decides on the steps.
 */
export function reconcileStaged(input: ReconcileInput): TaskPlan {
  const { live, trial, spare } = taskSetsOf(input.service, input.tasks);
  const plan =
    trial === undefined ? reconcileReplicated({ ...input, ...live }) : reconcileBoth(input, live, trial);
  if (plan.ruling === undefined) {
    stopSpares(spare, live, input, plan);
  }
  return plan;
}

function reconcileBoth(input: ReconcileInput, live: TaskSet, trial: TaskSet): TaskPlan {
  const plan = emptyPlan();
  const onTrial = replicasOf({ ...input, ...trial });
  // A revision has not served before its switch, whatever its tasks have proved.
  const ruling = ruleOnTrial(onTrial, input, plan) ?? judgeRevision([], input);
  if (ruling !== undefined) {
    return { ...plan, ruling };
  }
  const isHeld = input.hold !== undefined && trial.tasks.length === 0;
  for (const replicas of [replicasOf({ ...input, ...live, hold: undefined }), ...(isHeld ? [] : [onTrial])]) {
    keepSlots(replicas.staying, replicas.input, plan);
    scale(replicas, plan);
  }
  return plan;
}

function ruleOnTrial({ staying }: Replicas, input: ReconcileInput, plan: TaskPlan): Ruling | undefined {
  if (input.hold !== undefined) {
    return ruleOnHold(input.hold, input, plan);
  }
  return isUpdateUnfinished(input.service)
    ? ruleOnFailures(watchAll(staying.map((slot) => trialProgressOf(slot, input))), input, plan)
    : undefined;
}

/**
 * A slot on trial is watched until the switch. After the monitor period, one exit may be a fault of the node, so only a
 * crash loop or an exit without a restart is a failure.
 */
function trialProgressOf(slot: Slot, input: SlotInput): SlotProgress {
  const progress = progressOf(slot, input);
  const { next } = progress;
  const isLooping = next !== undefined && isAlive(next) && (next.loop?.count ?? 0) >= CRASH_LOOP_COUNT_MIN;
  const exited = isLooping || finalTaskOf(slot, input) !== undefined ? slot.tasks.find(hasExited) : undefined;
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
    isActive(task) && isAvailable(task) && isNodeReachable(node(task.nodeId ?? ''));
  const isNeeded = replicas > 0 && (isKept || !live.tasks.some(serves));
  const mustLeave = (task: Task): boolean => {
    const cause = evictionCauseOf(task, input);
    // The constraints of the new revision do not apply to the old one, and a node that is down may return.
    return cause !== undefined && cause !== 'constraint' && cause !== 'down';
  };
  for (const task of spare.filter(({ desiredState }) => desiredState !== 'remove')) {
    if (isActive(task) ? !(isNeeded && isRunning(task)) || mustLeave(task) : task.slot > replicas) {
      plan.stop.push({ taskId: task.id, desiredState: task.slot > replicas ? 'remove' : 'shutdown' });
    } else if (isLostTask(task)) {
      plan.stop.push({ taskId: task.id, desiredState: 'shutdown' });
    }
  }
  if (isKept) {
    wakeAt(plan, SERVICE, keepUntilMs);
  }
}
