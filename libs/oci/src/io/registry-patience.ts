import { sleep } from '@skep/io/timers';
import { backoffMs } from '@skep/kernel';
import { discard, headerOf, limited, type RegistryResponse } from './registry-response.ts';
import { parseRetryAfter } from './retry-after.ts';

export interface Patience {
  /** Timeout for the response headers. */
  readonly answerMs: number;
  /** Timeout for the response to an upload. Some registries copy or scan the content first. */
  readonly acceptMs: number;
  /** Longest wait for a rate limit. A longer one fails the request with the retry time. */
  readonly pauseMs: number;
}

export const PATIENCE: Patience = { answerMs: 60_000, acceptMs: 30 * 60_000, pauseMs: 60_000 };

const ATTEMPTS_MAX = 4;
const FIRST_PAUSE_MS = 1_000;
/** Upper bound for remembering a rate limit, because it may be lifted early. */
const PAUSE_KEPT_MAX_MS = 10 * 60_000;

/** Tracks the active rate limits of registries. All transfers of a host share one instance. */
export class RegistryPauses {
  readonly #endsMs = new Map<string, number>();

  /** Returns the remaining time of the limit for a key (`account@host`). */
  leftMs(who: string, nowMs: number): number {
    const leftMs = Math.max((this.#endsMs.get(who) ?? 0) - nowMs, 0);
    if (leftMs === 0) {
      this.#endsMs.delete(who);
    }
    return leftMs;
  }

  begin(who: string, endMs: number): void {
    this.#endsMs.set(who, endMs);
  }
}

interface Turn {
  readonly registry: string;
  readonly who: string;
  readonly signal: AbortSignal | undefined;
  readonly ask: () => Promise<RegistryResponse>;
  readonly pauses: RegistryPauses;
  readonly pauseMaxMs: number;
}

/**
 * Sends a request, and retries after a 429, or a 503 with Retry-After, if the delay is short. Waits first for a rate
 * limit that another request hit.
 * @throws SwarmError `resource_exhausted` while a long rate limit is active.
 */
export async function askInTime(turn: Turn): Promise<RegistryResponse> {
  const { registry, who, signal, pauses, pauseMaxMs } = turn;
  for (let attempt = 1; ; attempt += 1) {
    const leftMs = pauses.leftMs(who, Date.now());
    if (leftMs > pauseMaxMs) {
      throw limited(`the rate limit of the registry ${registry} was exceeded`, leftMs);
    }
    if (leftMs > 0) {
      await sleep(leftMs, { signal });
    }
    const answer = await turn.ask();
    const isLimit = answer.status === 429;
    if (!isLimit && answer.status !== 503) {
      return answer;
    }
    const wantedMs = parseRetryAfter(headerOf(answer, 'retry-after'), Date.now());
    if (isLimit && wantedMs !== undefined) {
      pauses.begin(who, Date.now() + Math.min(wantedMs, PAUSE_KEPT_MAX_MS));
    }
    const waitMs =
      wantedMs ?? (isLimit ? backoffMs(attempt - 1, { baseMs: FIRST_PAUSE_MS }) : Number.POSITIVE_INFINITY);
    if (attempt === ATTEMPTS_MAX || waitMs > pauseMaxMs) {
      return answer;
    }
    await discard(answer);
    await sleep(waitMs, { signal });
  }
}
