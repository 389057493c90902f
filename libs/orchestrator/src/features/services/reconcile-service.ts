import { assertNever } from '@skep/kernel';
import { isRunSkipped, isSuspended, type Node } from '@skep/model';

import { withRunRevision } from '../../core/revisions/revisions.ts';
import { reconcileGlobal } from '../../core/rollout/reconcile-global.ts';
import { reconcileReplicated } from '../../core/rollout/reconcile-replicated.ts';
import {
  SERVICE,
  STOP_MAX,
  emptyPlan,
  wakeAt,
  type ReconcileInput,
  type TaskPlan,
} from '../../core/slots/task-plan.ts';
import { isGone } from '../../core/tasks/slot.ts';
import { reconcileStaged } from '../canary/reconcile-staged.ts';
import { reconcileStopped } from '../dependencies/reconcile-stopped.ts';
import { reconcileJob } from '../jobs/reconcile-job.ts';
import { reconcileSidecar } from '../sidecars/reconcile-sidecar.ts';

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
  const plan = reconcileMode(input);
  if (input.hold !== undefined) {
    wakeAt(plan, SERVICE, input.nowMs + POLL_MS);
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
    case 'global-job':
      return reconcileJob(input);
    default:
      return assertNever(mode, 'service mode');
  }
}
