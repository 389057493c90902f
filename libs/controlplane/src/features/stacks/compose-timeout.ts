/** A job is never aborted before this time. After it, the job is checked at every interval. */
export const JOB_TIMEOUT_MS = 10_000;
export const CHECK_INTERVAL_MS = 1_000;
export const CPU_LIMIT_MS = 8_000;
/** Includes the time in the queue. A follower waits 30 seconds for the leader's response. */
const DEADLINE_MS = 25_000;
export const QUEUE_TIMEOUT_MS = DEADLINE_MS - JOB_TIMEOUT_MS;

export interface OverdueJob {
  readonly cpuMs: number;
  /** The time since the job was submitted. */
  readonly ageMs: number;
  /** Whether a smaller file is waiting. */
  readonly isBlocking: boolean;
}

/** Only CPU time shows that a file is too large: on a busy host, the worker gets a small share of a CPU. */
export function decideOverdueJob({
  cpuMs,
  ageMs,
  isBlocking,
}: OverdueJob): 'continue' | 'tooLarge' | 'preempt' | 'busy' {
  if (cpuMs >= CPU_LIMIT_MS) {
    return 'tooLarge';
  }
  if (isBlocking) {
    return 'preempt';
  }
  return ageMs >= DEADLINE_MS ? 'busy' : 'continue';
}
