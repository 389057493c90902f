import type { Service, ServiceSpec, Task } from '@skep/model';
import { settingValue } from '@skep/model/settings';

/** The default deadlines. `long` applies to work whose progress the leader cannot see: a pull or a migration. */
export const DEFAULT_DEADLINE_MS = { short: 600_000, long: 3_600_000 } as const;

/** Docker's defaults for a health check. */
const HEALTH_CHECK = { intervalNs: 30e9, retries: 3 } as const;

/** A health check determines when a start has failed, so the deadline does not cut it short. */
export function defaultDeadlineMs({ status, spec }: Pick<Task, 'status' | 'spec'>): number {
  const { healthcheck } = spec.container;
  if (status.state !== 'starting' || healthcheck === undefined) {
    return DEFAULT_DEADLINE_MS[status.state === 'preparing' ? 'long' : 'short'];
  }
  const {
    startPeriodNs = 0,
    intervalNs = HEALTH_CHECK.intervalNs,
    retries = HEALTH_CHECK.retries,
  } = healthcheck;
  return DEFAULT_DEADLINE_MS.short + Math.ceil((startPeriodNs + intervalNs * retries) / 1e6);
}

/** Returns the deadline that a service sets itself, in milliseconds. */
export function ownDeadlineMs({ labels }: ServiceSpec): number | undefined {
  return settingValue(labels, 'skep.update.deadline');
}

/** How long a task or a `pre_start` step may lack a node or an image. */
export const startTimeoutMs = ({ spec }: Service): number => ownDeadlineMs(spec) ?? DEFAULT_DEADLINE_MS.short;

/** The number of attempts before a temporary failure causes a rollback, or ends one. */
export const ATTEMPTS_MAX = 3;

const RETRY_MS = { step: 3_000, max: 15_000 } as const;

/** The backoff after a rejection grows by one step per attempt. */
export const retryDelayMs = (rejections: number): number =>
  Math.min(rejections * RETRY_MS.step, RETRY_MS.max);
