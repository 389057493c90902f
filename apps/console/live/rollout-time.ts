import type { PlanAction } from '@skep/contract';
import { effectiveUpdateConfig } from '@skep/model/defaults';
import { isJobMode } from '@skep/model/service-revisions';

import type { ServiceRow } from './rows.ts';

export type RolloutPolicy = ReturnType<typeof effectiveUpdateConfig>;

/** Returns the minimum time between two batches, assuming that new tasks start immediately. */
export function batchIntervalMs({ delayNs, monitorNs, order }: RolloutPolicy): number {
  // With start-first, a slot's old task stays until the new task's monitor period ends.
  return Math.max(delayNs, order === 'start-first' ? monitorNs : 0) / 1e6;
}

/**
 * Returns the minimum time to replace this many tasks under a policy. It excludes pull and start times, which are
 * unknown.
 */
export function minRolloutMs(tasks: number, policy: RolloutPolicy): number {
  const batches = policy.parallelism === 0 ? 1 : Math.ceil(tasks / policy.parallelism);
  return tasks === 0 ? 0 : (batches - 1) * batchIntervalMs(policy) + policy.monitorNs / 1e6;
}

/**
 * Returns the minimum duration of a plan. Services update in parallel, so this is the longest rollout. Services whose
 * update policy the plan changes are ignored.
 */
export function minPlanMs(
  actions: readonly Pick<PlanAction, 'kind' | 'id' | 'changes' | 'tasksRestarted'>[],
  services: readonly Pick<ServiceRow, 'id' | 'spec'>[],
): number {
  const times = actions.map(({ kind, id, changes, tasksRestarted }) => {
    const spec = kind === 'service' ? services.find((service) => service.id === id)?.spec : undefined;
    const isKnown =
      spec !== undefined && !isJobMode(spec.mode) && !changes.some(({ path }) => /^update\b/.test(path));
    return isKnown ? minRolloutMs(tasksRestarted, effectiveUpdateConfig(spec.update)) : 0;
  });
  return Math.max(0, ...times);
}
