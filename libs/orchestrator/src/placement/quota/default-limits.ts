import { isDeepEqual } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { immutablePart } from '../../core/tasks/spec-change.ts';
import { quotaOfName } from './project-nodes.ts';

/**
 * Writes the project's default limits into a spec that declares none. A service that runs without a limit gets one only
 * with a change that replaces its containers anyway, and never with a restart.
 */
export function withDefaultLimits(tx: ReadTx, spec: ServiceSpec, before?: ServiceSpec): ServiceSpec {
  const defaults = quotaOfName(tx, spec.name)?.defaultLimits;
  if (defaults === undefined) {
    return spec;
  }
  const containerOf = ({ task }: ServiceSpec): object =>
    immutablePart({ container: { ...task.container, secrets: [], configs: [] } });
  const isReplaced = before === undefined || !isDeepEqual(containerOf(before), containerOf(spec));
  const { resources } = spec.task;
  const added = (['nanoCpus', 'memoryBytes'] as const).flatMap((resource) => {
    const limit = defaults[resource];
    const isMissing = (resources?.limits?.[resource] ?? 0) === 0;
    const hadLimit = (before?.task.resources?.limits?.[resource] ?? 0) > 0;
    return limit !== undefined && isMissing && (isReplaced || hadLimit)
      ? [[resource, Math.max(limit, resources?.reservations?.[resource] ?? 0)] as const]
      : [];
  });
  const limits = { ...resources?.limits, ...Object.fromEntries(added) };
  return added.length === 0 ? spec : { ...spec, task: { ...spec.task, resources: { ...resources, limits } } };
}
