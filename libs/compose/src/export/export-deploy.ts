import { defined } from '@skep/kernel';
import type { ServiceSpec, UpdateConfig } from '@skep/model';

import { formatDuration, formatSize } from './format.ts';

/** Returns the `deploy` section of a service, or undefined if it is empty. */
export function exportDeploy(spec: ServiceSpec, labels: ServiceSpec['labels']): object | undefined {
  const { mode, task, update, rollback, endpoint } = spec;
  const { restart, placement, resources } = task;
  const section = defined({
    ...exportMode(mode),
    labels,
    endpoint_mode: endpoint?.mode,
    update_config: exportUpdate(update),
    rollback_config: exportUpdate(rollback),
    restart_policy:
      restart &&
      defined({
        condition: restart.condition,
        delay: formatDuration(restart.delayNs),
        max_attempts: restart.maxAttempts,
        window: formatDuration(restart.windowNs),
      }),
    placement:
      placement &&
      defined({
        constraints: placement.constraints,
        preferences: placement.preferences,
        max_replicas_per_node: placement.maxReplicasPerNode,
      }),
    resources: resources && exportResources(resources),
  });
  return Object.keys(section).length === 0 ? undefined : section;
}

function exportMode(mode: ServiceSpec['mode']): object {
  switch (mode.type) {
    case 'replicated':
      return mode.replicas === 1 ? {} : { replicas: mode.replicas };
    case 'replicated-job':
      return { mode: mode.type, replicas: mode.totalCompletions };
    default:
      return { mode: mode.type };
  }
}

function exportUpdate(config: UpdateConfig | undefined): object | undefined {
  return (
    config &&
    defined({
      parallelism: config.parallelism,
      delay: formatDuration(config.delayNs),
      failure_action: config.failureAction,
      monitor: formatDuration(config.monitorNs),
      max_failure_ratio:
        config.maxFailurePerMille === undefined ? undefined : config.maxFailurePerMille / 1000,
      order: config.order,
    })
  );
}

function exportResources({ limits, reservations }: NonNullable<ServiceSpec['task']['resources']>): object {
  const cpus = (nanos: number | undefined): string | undefined =>
    nanos === undefined ? undefined : String(nanos / 1e9);
  const generic = reservations?.generic
    ?.filter(({ value }) => typeof value === 'number')
    .map((resource) => ({ discrete_resource_spec: resource }));
  return defined({
    limits:
      limits &&
      defined({ cpus: cpus(limits.nanoCpus), memory: formatSize(limits.memoryBytes), pids: limits.pids }),
    reservations:
      reservations &&
      defined({
        cpus: cpus(reservations.nanoCpus),
        memory: formatSize(reservations.memoryBytes),
        generic_resources: generic,
      }),
  });
}
