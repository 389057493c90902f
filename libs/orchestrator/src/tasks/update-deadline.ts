import type { Service, ServiceSpec } from '@skep/model';
import { settingValue } from '@skep/model/settings';

/** The default deadlines. `long` applies to work whose progress the leader cannot see: a pull or a migration. */
export const DEFAULT_DEADLINE_MS = { short: 600_000, long: 3_600_000 } as const;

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
