import { fail, ok, parseDurationMs, type Result } from '@skep/kernel';
import type { Service, ServiceSpec } from '@skep/model';

/** The service label with the time after which an update without progress fails. */
export const UPDATE_DEADLINE_LABEL = 'skep.update.deadline';

const DEADLINE_MS_MIN = 1_000;
const DEADLINE_MS_MAX = 7 * 24 * 3_600_000;

/** The default deadlines. `long` applies to work whose progress the leader cannot see: a pull or a migration. */
export const DEFAULT_DEADLINE_MS = { short: 600_000, long: 3_600_000 } as const;

export function parseUpdateDeadline(text: string): Result<number> {
  const parsed = parseDurationMs(text);
  if (parsed.ok && parsed.value >= DEADLINE_MS_MIN && parsed.value <= DEADLINE_MS_MAX) {
    return ok(parsed.value);
  }
  const reason = parsed.ok ? 'is out of range' : 'is not a duration';
  return fail(
    'invalid_argument',
    `"${text.slice(0, 64)}" ${reason}; use a duration from 1s to 7d, such as 10m`,
  );
}

/** Returns the deadline that a service sets itself, in milliseconds. */
export function ownDeadlineMs({ labels }: ServiceSpec): number | undefined {
  const text = labels?.[UPDATE_DEADLINE_LABEL];
  const parsed = text === undefined ? undefined : parseUpdateDeadline(text);
  return parsed?.ok === true ? parsed.value : undefined;
}

/** How long a task or a `pre_start` step may lack a node or an image. */
export const startTimeoutMs = ({ spec }: Service): number => ownDeadlineMs(spec) ?? DEFAULT_DEADLINE_MS.short;

/** The number of attempts before a temporary failure causes a rollback, or ends one. */
export const ATTEMPTS_MAX = 3;

const RETRY_MS = { step: 3_000, max: 15_000 } as const;

/** The backoff after a rejection grows by one step per attempt. */
export const retryDelayMs = (rejections: number): number =>
  Math.min(rejections * RETRY_MS.step, RETRY_MS.max);
