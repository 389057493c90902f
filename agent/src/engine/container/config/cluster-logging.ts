import { effectiveLogDriver, type LogSettings } from '@skep/model';

import type { ContainerConfig } from '../../api/container-config.ts';

/** Applies the cluster's default log driver and size limit. The container keeps the result, as `inspect` shows. */
export function withClusterLogging(config: ContainerConfig, cluster: LogSettings['driver']): ContainerConfig {
  if (cluster === undefined) {
    return config;
  }
  const requested = { name: config.logging?.driver, options: config.logging?.options };
  const { name: driver, options = {} } = effectiveLogDriver(requested, cluster);
  return { ...config, logging: { driver, options } };
}
