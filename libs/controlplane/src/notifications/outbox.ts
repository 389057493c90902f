import { defined, errorMessage, isSwarmError } from '@skep/kernel';

import type { Notice } from './decide.ts';

/** The queue length per channel. The oldest messages are dropped first. */
const QUEUE_LENGTH_MAX = 50;
const RETRY_DELAYS_MS = [10_000, 60_000, 300_000, 900_000, 3_600_000] as const;

export interface QueuedNotice {
  readonly id: string;
  readonly atMs: number;
  readonly notice: Notice;
}

export interface DeliveryStatus {
  readonly waiting: number;
  readonly sentAtMs?: number;
  readonly error?: string;
  readonly failedAtMs?: number;
}

interface ChannelQueue {
  entries: QueuedNotice[];
  retries: number;
  dueMs: number;
  isBusy: boolean;
  sentAtMs?: number;
  error?: string;
  failedAtMs?: number;
}

interface OutboxPorts {
  /** Makes one delivery attempt. */
  readonly send: (channel: string, entry: QueuedNotice) => Promise<void>;
  readonly nowMs: () => number;
  /** Called for the first of consecutive failures. */
  readonly onFailure: (channel: string, error: string) => void;
}

/** In-memory delivery queues with retries. Each channel has its own queue, so a slow one does not block the others. */
export class Outbox {
  readonly #queues = new Map<string, ChannelQueue>();
  readonly #ports: OutboxPorts;

  constructor(ports: OutboxPorts) {
    this.#ports = ports;
  }

  enqueue(channel: string, entry: QueuedNotice): void {
    const queue = this.#queueOf(channel);
    queue.entries = [...queue.entries, entry].slice(-QUEUE_LENGTH_MAX);
    void this.#drain(channel, queue);
  }

  /** Starts the attempts that are due. */
  tick(): void {
    for (const [channel, queue] of this.#queues) {
      void this.#drain(channel, queue);
    }
  }

  /** Resets the backoff of a channel that was updated, or drops the queue of one that was removed. */
  reset(channel: string, exists: boolean): void {
    const queue = this.#queues.get(channel);
    if (!exists) {
      this.#queues.delete(channel);
    } else if (queue !== undefined) {
      queue.dueMs = 0;
      queue.retries = 0;
    }
  }

  clear(): void {
    this.#queues.clear();
  }

  statusOf(channel: string): DeliveryStatus {
    const { entries = [], sentAtMs, error, failedAtMs } = this.#queues.get(channel) ?? {};
    return defined({ waiting: entries.length, sentAtMs, error, failedAtMs });
  }

  /** Records the result of a test message, which bypasses the queue. */
  recordResult(channel: string, error?: unknown): void {
    const queue = this.#queueOf(channel);
    this.#updateStatus(queue, error === undefined ? undefined : errorMessage(error));
    if (error === undefined) {
      // The channel works, so the backoff ends.
      queue.dueMs = 0;
      void this.#drain(channel, queue);
    }
  }

  #queueOf(channel: string): ChannelQueue {
    const queue = this.#queues.get(channel) ?? { entries: [], retries: 0, dueMs: 0, isBusy: false };
    this.#queues.set(channel, queue);
    return queue;
  }

  async #drain(channel: string, queue: ChannelQueue): Promise<void> {
    const { send, nowMs, onFailure } = this.#ports;
    while (!queue.isBusy && queue.dueMs <= nowMs() && this.#queues.get(channel) === queue) {
      const [entry] = queue.entries;
      if (entry === undefined) {
        return;
      }
      queue.isBusy = true;
      const { error, isSent } = await send(channel, entry).then(
        () => ({ error: undefined, isSent: true }),
        // A retry would send the message twice to the recipients that have it.
        (cause: unknown) => ({
          error: errorMessage(cause),
          isSent: isSwarmError(cause) && cause.details['isPartlySent'] === true,
        }),
      );
      queue.isBusy = false;
      const wasHealthy = queue.error === undefined;
      this.#updateStatus(queue, error);
      if (error !== undefined && wasHealthy) {
        onFailure(channel, error);
      }
      if (isSent || queue.retries >= RETRY_DELAYS_MS.length) {
        queue.entries = queue.entries.filter((each) => each !== entry);
        queue.retries = 0;
        continue;
      }
      queue.dueMs = nowMs() + (RETRY_DELAYS_MS[queue.retries] ?? 0);
      queue.retries += 1;
    }
  }

  #updateStatus(queue: ChannelQueue, error: string | undefined): void {
    if (error === undefined) {
      queue.sentAtMs = this.#ports.nowMs();
      delete queue.error;
      delete queue.failedAtMs;
    } else {
      queue.error = error;
      queue.failedAtMs = this.#ports.nowMs();
    }
  }
}
