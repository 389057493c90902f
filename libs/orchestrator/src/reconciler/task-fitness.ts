import { compareTaskStates, constraintsOf, type Service, type Task, type TaskReason } from '@skep/model';

import { matchesPlacement, unfitCauseOf, type UnfitCause } from '../nodes/node-fitness.ts';
import { fallbackOf, hasSamePlacement } from '../tasks/good-revision.ts';
import { isRunning } from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import type { ReconcileInput } from './task-plan.ts';

/** Why a task is evicted: a cause on its node, or a reason that concerns a volume. */
export type Eviction = UnfitCause | TaskReason;

/** Returns why a task must leave its node now. New placement rules do not evict: the rollout replaces such tasks. */
export function evictionCauseOf(task: Task, input: ReconcileInput): Eviction | undefined {
  // A sidecar leaves together with its target; see `sidecarEvictionOf`.
  if (task.nodeId === undefined || task.targetTaskId !== undefined) {
    return undefined;
  }
  // A disconnected node cannot report a start, so such a task would never get traffic. A pending task waits for its node.
  const isAssigned = compareTaskStates(task.status.state, 'assigned') >= 0;
  if (isAssigned && !isRunning(task) && input.node(task.nodeId)?.status.state === 'disconnected') {
    return 'down';
  }
  const cause =
    cachedUnfitCause(task.nodeId, input) ??
    (input.overNodeLimit?.has(task.id) === true ? 'crowded' : undefined);
  const isDeferred = (cause === 'constraint' || cause === 'crowded') && isDisplaced(task, input);
  return cause === undefined || isDeferred ? input.eviction?.(task) : cause;
}

/** Caches the result per node, because many tasks share a node. */
function cachedUnfitCause(
  nodeId: string,
  { service, node, fitnessCache }: ReconcileInput,
): UnfitCause | undefined {
  const cached = fitnessCache?.get(nodeId);
  if (cached !== undefined) {
    return cached === 'fit' ? undefined : cached;
  }
  const unfit = unfitCauseOf(node(nodeId), constraintsOf(service.spec.task.placement));
  fitnessCache?.set(nodeId, unfit ?? 'fit');
  return unfit;
}

/** Whether a task follows the placement rules of an earlier revision, and not those that are being rolled out. */
function isDisplaced(task: Task, { service, node, overNodeLimit }: ReconcileInput): boolean {
  const { lastGood, spec, specVersion } = service;
  if (lastGood === undefined || task.specVersion === specVersion) {
    return false;
  }
  const host = node(task.nodeId ?? '');
  if (host === undefined) {
    return task.specVersion <= lastGood.specVersion && !hasSamePlacement(lastGood.spec, spec);
  }
  return matchesPlacement(host, spec.task)
    ? overNodeLimit?.has(task.id) === true
    : matchesPlacement(host, lastGood.spec.task) || matchesPlacement(host, task.spec);
}

/** Whether the rollout has nothing to change about a task. */
export const isUpToDate = (task: Task, input: ReconcileInput): boolean =>
  isTaskCurrent(input.service, task) && !isDisplaced(task, input);

/** Whether a task is of the last good revision, while another one is being rolled out. */
export function isLastGoodTask(service: Service, task: Task): boolean {
  const fallback = fallbackOf(service);
  return fallback !== undefined && task.specVersion <= fallback.specVersion && isTaskCurrent(fallback, task);
}
