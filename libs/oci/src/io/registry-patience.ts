import { sleep } from '@skep/io/timers';
import { backoffMs } from '@skep/kernel';
import { discard, headerOf, limited, type RegistryResponse } from './registry-response.ts';
import { parseRetryAfter } from './retry-after.ts';

/** How long a registry may take. */
export interface Patience {
  /** To begin an answer. */
  readonly answerMs: number;
  /** To take what it has been sent whole: some copy it to their storage, or look through it, before they answer. */
  readonly acceptMs: number;
  /** A registry that wants to be left alone is waited for so long; else the error says when it may be asked again. */
  readonly pauseMs: number;
}

export const PATIENCE: Patience = { answerMs: 60_000, acceptMs: 30 * 60_000, pauseMs: 60_000 };

const ATTEMPTS_MAX = 4;
const FIRST_PAUSE_MS = 1_000;
/** A limit may be lifted early, by a better plan or a smaller load: so often we look. */
const PAUSE_KEPT_MAX_MS = 10 * 60_000;

/** When registries that limit us may be asked again. One is shared by all transfers of a host. */
export class RegistryPauses {
  readonly #endsMs = new Map<string, number>();

  /** How much is left of the pause that a host wants of an account (`account@host`). */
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

/** A question to a registry. */
interface Turn {
  readonly registry: string;
  readonly who: string;
  readonly signal: AbortSignal | undefined;
  readonly ask: () => Promise<RegistryResponse>;
  readonly pauses: RegistryPauses;
  readonly pauseMaxMs: number;
}

/**
 * Asks, and asks again after a 429, or a 503 with a time, when the pause that is wanted is short. Nothing is asked within
 * a pause, whoever was told to make it.
 * @throws SwarmError `resource_exhausted` while such a pause goes on for long.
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
