import { formatBytes, formatDurationMs } from '@skep/kernel';
import { z } from 'zod';

import { LogRetention } from '../containers/log-retention.ts';
import { LogDriver } from '../services/service.ts';
import { DEFAULT_LOG_RETENTION } from './defaults.ts';

/** The cluster's log settings, as the nodes receive them. */
export const LogSettings = z.strictObject({ driver: LogDriver.optional(), retention: LogRetention });
export type LogSettings = z.infer<typeof LogSettings>;

interface ClusterLogFields {
  readonly logDriver?: LogSettings['driver'];
  readonly logRetention?: LogRetention | undefined;
}

export function logSettingsOf(cluster: ClusterLogFields | undefined): LogSettings {
  const { logDriver: driver, logRetention: retention = DEFAULT_LOG_RETENTION } = cluster ?? {};
  return driver === undefined ? { retention } : { driver, retention };
}

/** Describes the retention for a message about missing logs. */
export function describeLogRetention({ periodMs, maxBytes }: LogRetention): string {
  return periodMs === 0
    ? 'log retention is off; turn it on with "swarm update --log-retention 7d"'
    : `logs of ended tasks expire after ${formatDurationMs(periodMs)}, or earlier if a node has more than ${formatBytes(maxBytes)} of them or is short of disk space`;
}

type Driver = NonNullable<LogSettings['driver']>;

/** The same bound as that of Docker's `local` driver: 100 MiB per container. */
const DEFAULT_BOUND = { 'max-size': '20m', 'max-file': '5' };

/** The default of `Cluster.logDriver`. */
export const DEFAULT_LOG_DRIVER: Driver = { name: 'json-file', options: DEFAULT_BOUND };

/**
 * Returns the log driver of a new container. One that names no driver gets the cluster's, with its own options on top.
 * One that names `json-file` without `max-size` gets only the cluster's size limit. `max-size=-1` means unlimited.
 */
export function effectiveLogDriver(
  requested: { readonly name?: string | undefined; readonly options?: Driver['options'] },
  cluster: Driver,
): Driver {
  const { name, options = {} } = requested.name
    ? { ...requested, name: requested.name }
    : { name: cluster.name, options: { ...cluster.options, ...requested.options } };
  if (name !== 'json-file' || options['max-size'] !== undefined) {
    return { name, options };
  }
  const hasBound = cluster.options?.['max-size'] !== undefined;
  const bound = Object.entries((hasBound ? cluster.options : undefined) ?? DEFAULT_BOUND).filter(([key]) =>
    Object.hasOwn(DEFAULT_BOUND, key),
  );
  return { name, options: { ...Object.fromEntries(bound), ...options } };
}
