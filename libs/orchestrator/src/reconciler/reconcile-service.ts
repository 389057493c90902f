import { assertNever } from '@skep/kernel';
import { isRunSkipped, isSuspended, type Node } from '@skep/model';

import { withRunRevision } from '../tasks/good-revision.ts';
import { isGone } from '../tasks/slot.ts';
import { reconcileGlobal } from './reconcile-global.ts';
import { reconcileGlobalJob, reconcileReplicatedJob, reconcileScheduledJob } from './reconcile-job.ts';
import { reconcileReplicated } from './reconcile-replicated.ts';
import { reconcileSidecar } from './reconcile-sidecar.ts';
import { reconcileStaged } from './reconcile-staged.ts';
import { reconcileStopped } from './reconcile-stopped.ts';
import { isLastGoodTask } from './task-fitness.ts';
import { STOP_MAX, emptyPlan, wakeAt, type ReconcileInput, type TaskPlan, type Hold } from './task-plan.ts';

/** How often a service polls what it waits for. */
const POLL_MS = 500;

/** Computes the plan for a service of any mode. For a service that is pending deletion, the plan removes all tasks. */
export function reconcileService(base: ReconcileInput & { readonly nodes: () => readonly Node[] }): TaskPlan {
  const input = {
    ...base,
    service: withRunRevision(base.service),
    tasks: base.tasks.filter((task) => !isGone(task)),
  };
  const { service } = input;
  if (service.pendingDelete === true) {
    const plan = emptyPlan();
    const remaining = input.tasks.filter(({ desiredState }) => desiredState !== 'remove');
    remaining.slice(0, STOP_MAX).forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'remove' }));
    if (remaining.length > STOP_MAX) {
      plan.hasMore = true;
    }
    return plan;
  }
  if (isRunSkipped(service)) {
    return reconcileStopped({ ...input, hasRunningDependents: () => false });
  }
  if (isSuspended(service)) {
    return reconcileStopped(input);
  }
  const plan = service.schedule === undefined ? reconcileMode(input) : reconcileScheduledJob(input);
  if (input.hold !== undefined) {
    holdBack(plan, input.hold, input);
  }
  return plan;
}

function reconcileMode(input: ReconcileInput & { readonly nodes: () => readonly Node[] }): TaskPlan {
  if (input.targets !== undefined) {
    return reconcileSidecar(input, input.targets);
  }
  const { mode } = input.service.spec;
  switch (mode.type) {
    case 'replicated':
      return input.service.stagedUpdate === undefined ? reconcileReplicated(input) : reconcileStaged(input);
    case 'global':
      return reconcileGlobal({ ...input, nodes: input.nodes() });
    case 'replicated-job':
      return reconcileReplicatedJob(input);
    case 'global-job':
      return reconcileGlobalJob({ ...input, nodes: input.nodes() });
    default:
      return assertNever(mode, 'service mode');
  }
}

/** Changes a plan so that it creates and prepares tasks, but starts only those of the last good revision. */
function holdBack(plan: TaskPlan, { reason }: Hold, { service, tasks, nowMs }: ReconcileInput): void {
  const created = plan.create.map((task) =>
    task.isLastGood === true ? task : { ...task, desiredState: 'ready' as const, reason },
  );
  const held = tasks.filter((task) => task.desiredState === 'ready' && !isLastGoodTask(service, task));
  const heldIds = new Set(held.map(({ id }) => id));
  plan.create.splice(0, plan.create.length, ...created);
  plan.start.splice(0, plan.start.length, ...plan.start.filter((id) => !heldIds.has(id)));
  for (const { id, status } of held) {
    if (status.state === 'ready' && status.reason === undefined) {
      plan.explain.push({ taskId: id, reason });
    }
  }
  wakeAt(plan, nowMs + POLL_MS);
}
