import { isUpdateUnfinished, serviceOfTask, type Service, type Task, type TaskReason } from '@skep/model';
import { constraintsOf } from '@skep/model/constraint';

import { hasSamePlacement } from '../revisions/revisions.ts';
import { matchesPlacement, unfitCauseOf, type UnfitCause } from '../tasks/node-fitness.ts';
import { hasSucceeded, isReplaceable } from '../tasks/restart-policy.ts';
import { isActive, isAssigned, isAvailable, isRunning, mayBeRunning } from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import type { SlotInput } from './task-plan.ts';

/** Why a task is evicted: a cause on its node, or a reason that concerns a volume. */
export type Eviction = UnfitCause | TaskReason;

/** Whether the cause is a constraint of the task, or of one of its sidecars. */
export const isConstraint = (cause: Eviction | undefined): boolean =>
  typeof cause === 'object' ? cause.code === 'sched.constraint' : cause === 'constraint';

/** Whether a task runs on a node that no longer matches its constraints, and has no other reason to leave. */
export const isExcluded = (task: Task, input: SlotInput): boolean =>
  isActive(task) && mayBeRunning(task) && isConstraint(leaveCauseOf(task, input));

/**
 * Returns why a task must leave its node. New placement rules do not evict: the rollout replaces such tasks. An excluded
 * task stays if nothing can replace it, and otherwise until its replacement is ready; see `pressureOn`.
 */
export function evictionCauseOf(task: Task, input: SlotInput): Eviction | undefined {
  const cause = leaveCauseOf(task, input);
  return isConstraint(cause) && mayBeRunning(task) && isIrreplaceable(task, input) ? undefined : cause;
}

/** A job would repeat its work on another node. A global service has no replacements, so any task on a matching node counts. */
function isIrreplaceable(task: Task, { service, runsOnMatchingNode }: SlotInput): boolean {
  if (service.spec.mode.type === 'global') {
    return runsOnMatchingNode?.() !== true;
  }
  return service.spec.mode.type !== 'replicated' || !isReplaceable(serviceOfTask(service, task));
}

/** Whether a task serves, or has done its work, on a node where it may stay. */
export const servesOnMatchingNode = (task: Task, input: SlotInput): boolean =>
  ((isActive(task) && isAvailable(task)) ||
    (hasSucceeded(input.service, task) && isTaskCurrent(input.service, task))) &&
  leaveCauseOf(task, input) === undefined;

function leaveCauseOf(task: Task, input: SlotInput): Eviction | undefined {
  // A sidecar leaves together with its target; see `sidecarEvictionOf`.
  if (task.nodeId === undefined || task.targetTaskId !== undefined) {
    return undefined;
  }
  // A disconnected node cannot report a start, so such a task would never get traffic. A pending task waits for its node.
  if (isAssigned(task) && !isRunning(task) && input.node(task.nodeId)?.status.state === 'disconnected') {
    return 'down';
  }
  const cause =
    cachedUnfitCause(task.nodeId, input) ??
    (input.overNodeLimit?.has(task.id) === true ? 'crowded' : undefined);
  const isDeferred = (cause === 'constraint' || cause === 'crowded') && isDisplaced(task, input);
  return cause === undefined || isDeferred ? input.eviction?.(task) : mostUrgentCause(task, cause, input);
}

/** A volume takes precedence over a constraint, because it cannot wait for a replacement. */
function mostUrgentCause(task: Task, cause: UnfitCause, input: SlotInput): Eviction {
  const urgent = cause === 'constraint' ? input.eviction?.(task) : undefined;
  return urgent === undefined || isConstraint(urgent) ? cause : urgent;
}

/** Caches the result per node, because many tasks share a node. */
function cachedUnfitCause(
  nodeId: string,
  { service, node, fitnessCache }: SlotInput,
): UnfitCause | undefined {
  const cached = fitnessCache?.get(nodeId);
  if (cached !== undefined) {
    return cached === 'fit' ? undefined : cached;
  }
  const unfit = unfitCauseOf(node(nodeId), constraintsOf(service.spec.task.placement));
  fitnessCache?.set(nodeId, unfit ?? 'fit');
  return unfit;
}

/** Whether tasks of earlier revisions may still follow their own placement rules. */
export const isRolloutOpen = (service: Service): boolean =>
  service.lastGood !== undefined || isUpdateUnfinished(service);

/** Whether a task follows the placement rules of an earlier revision, and not those that are being rolled out. */
function isDisplaced(task: Task, { service, node, overNodeLimit }: SlotInput): boolean {
  const { spec, specVersion, lastGood = service } = service;
  if (task.specVersion === specVersion || !isRolloutOpen(service)) {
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
export const isUpToDate = (task: Task, input: SlotInput): boolean =>
  isTaskCurrent(input.service, task) && !isDisplaced(task, input);
