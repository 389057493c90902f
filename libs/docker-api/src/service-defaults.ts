import type { ServiceSpec, UpdateConfig } from '@skep/model';
import { DEFAULT_STOP_GRACE_NS, effectiveRestartPolicy, effectiveUpdateConfig } from '@skep/model/defaults';

/**
 * Fills in swarmkit's defaults, for `GET /services/{id}?insertDefaults=true`. The stored spec stays as the user wrote
 * it.
 */
export function withServiceDefaults(spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  const restart = effectiveRestartPolicy(task.restart);
  return {
    ...spec,
    task: {
      ...task,
      container: {
        ...task.container,
        stopGracePeriodNs: task.container.stopGracePeriodNs ?? DEFAULT_STOP_GRACE_NS,
        dns: task.container.dns ?? {},
      },
      resources: {
        limits: task.resources?.limits ?? {},
        reservations: task.resources?.reservations ?? {},
      },
      restart: {
        ...task.restart,
        condition: restart.condition,
        delayNs: restart.delayNs,
        maxAttempts: restart.maxAttempts,
      },
      placement: task.placement ?? {},
    },
    update: updateWithDefaults(spec.update),
    rollback: updateWithDefaults(spec.rollback),
    endpoint: spec.endpoint ?? { mode: 'vip' },
  };
}

function updateWithDefaults(config: UpdateConfig | undefined): UpdateConfig {
  const { order: _ofService, ...effective } = effectiveUpdateConfig(config);
  return config === undefined ? effective : { ...config, monitorNs: effective.monitorNs };
}
