import { errorMessage, isSwarmError } from '@skep/kernel';

import type { Notice } from './decide.ts';

/** The queue length per channel. The oldest messages are dropped first. */
const WAITING_MAX = 50;
const GAPS_MS = [10_000, 60_000, 300_000, 900_000, 3_600_000] as const;

export interface Letter {
  readonly id: string;
  readonly atMs: number;
  readonly notice: Notice;
}

/** The delivery status of a channel on the current leader. */
export interface BoxState {
  readonly waiting: number;
  readonly sentAtMs?: number;
  readonly error?: string;
  readonly failedAtMs?: number;
}

interface Box {
  letters: Letter[];
  tries: number;
  dueMs: number;
  isBusy: boolean;
  sentAtMs?: number;
  error?: string;
  failedAtMs?: number;
}

interface OutboxPorts {
  /** Makes one delivery attempt. */
  readonly send: (channel: string, letter: Letter) => Promise<void>;
  readonly nowMs: () => number;
  /** Called for the first of consecutive failures. */
  readonly onFailure: (channel: string, error: string) => void;
}

/** In-memory delivery queues with retries. Each channel has its own queue, so a slow one does not block the others. */
export class Outbox {
  readonly #boxes = new Map<string, Box>();
  readonly #ports: OutboxPorts;

  constructor(ports: OutboxPorts) {
    this.#ports = ports;
  }

  put(channel: string, letter: Letter): void {
    const box = this.#boxOf(channel);
    box.letters = [...box.letters, letter].slice(-WAITING_MAX);
    void this.#work(channel, box);
  }

  /** Starts the attempts that are due. */
  tick(): void {
    for (const [channel, box] of this.#boxes) {
      void this.#work(channel, box);
    }
  }

  /** Resets the backoff of a channel that was updated, or drops the queue of one that was removed. */
  renew(channel: string, isThere: boolean): void {
    const box = this.#boxes.get(channel);
    if (!isThere) {
      this.#boxes.delete(channel);
    } else if (box !== undefined) {
      box.dueMs = 0;
      box.tries = 0;
    }
  }

  clear(): void {
    this.#boxes.clear();
  }

  stateOf(channel: string): BoxState {
    const { letters = [], sentAtMs, error, failedAtMs } = this.#boxes.get(channel) ?? {};
    return {
      waiting: letters.length,
      ...(sentAtMs === undefined ? {} : { sentAtMs }),
      ...(error === undefined ? {} : { error }),
      ...(failedAtMs === undefined ? {} : { failedAtMs }),
    };
  }

  /** Records the result of a test message, which bypasses the queue. */
  noteResult(channel: string, error?: unknown): void {
    const box = this.#boxOf(channel);
    this.#note(box, error === undefined ? undefined : errorMessage(error));
    if (error === undefined) {
      // The channel works, so the backoff ends.
      box.dueMs = 0;
      void this.#work(channel, box);
    }
  }

  #boxOf(channel: string): Box {
    const box = this.#boxes.get(channel) ?? { letters: [], tries: 0, dueMs: 0, isBusy: false };
    this.#boxes.set(channel, box);
    return box;
  }

  async #work(channel: string, box: Box): Promise<void> {
    const { send, nowMs, onFailure } = this.#ports;
    while (!box.isBusy && box.dueMs <= nowMs() && this.#boxes.get(channel) === box) {
      const [letter] = box.letters;
      if (letter === undefined) {
        return;
      }
      box.isBusy = true;
      const { error, isSent } = await send(channel, letter).then(
        () => ({ error: undefined, isSent: true }),
        // A retry would send the message twice to the recipients that have it.
        (cause: unknown) => ({
          error: errorMessage(cause),
          isSent: isSwarmError(cause) && cause.details['isPartlySent'] === true,
        }),
      );
      box.isBusy = false;
      const wasWell = box.error === undefined;
      this.#note(box, error);
      if (error !== undefined && wasWell) {
        onFailure(channel, error);
      }
      if (isSent || box.tries >= GAPS_MS.length) {
        box.letters = box.letters.filter((each) => each !== letter);
        box.tries = 0;
        continue;
      }
      box.dueMs = nowMs() + (GAPS_MS[box.tries] ?? 0);
      box.tries += 1;
    }
  }

  #note(box: Box, error: string | undefined): void {
    if (error === undefined) {
      box.sentAtMs = this.#ports.nowMs();
      delete box.error;
      delete box.failedAtMs;
    } else {
      box.error = error;
      box.failedAtMs = this.#ports.nowMs();
    }
  }
}
