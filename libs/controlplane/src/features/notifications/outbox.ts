import { defined, errorMessage, isSwarmError, type Clock } from '@skep/kernel';
import type { QueuedMessage } from '@skep/model';

/** After these, a message that the receiver rejects is dropped, because it would block the queue. */
const RETRY_DELAYS_MS = [10_000, 60_000, 300_000, 900_000, 3_600_000] as const;
/** An unreachable receiver is retried without limit. */
const UNREACHABLE_RETRY_MS = 900_000;

export interface DeliveryStatus {
  readonly waiting: number;
  readonly sentAtMs?: number;
  readonly error?: string;
  readonly failedAtMs?: number;
}

interface ChannelQueue {
  retries: number;
  /** On the monotonic clock. */
  dueMs: number;
  isBusy: boolean;
  sentAtMs?: number;
  error?: string;
  failedAtMs?: number;
}

interface OutboxPorts {
  /** Makes one delivery attempt. */
  readonly send: (message: QueuedMessage) => Promise<void>;
  /** Returns the committed queue of all channels. */
  readonly stored: () => readonly QueuedMessage[];
  readonly clock: Clock;
  /** Called when a message can be removed from the stored queue. */
  readonly onFinished: () => void;
  /** Called for the first of consecutive failures. */
  readonly onFailure: (channel: string, error: string) => void;
}

/** Delivers the stored messages of each channel in order, with retries. A slow channel does not block the others. */
export class Outbox {
  readonly #queues = new Map<string, ChannelQueue>();
  readonly #ports: OutboxPorts;
  /** The IDs of messages that were delivered or dropped, and are still stored. */
  #finished = new Set<string>();

  constructor(ports: OutboxPorts) {
    this.#ports = ports;
  }

  /** Returns the stored messages that still have to be sent. */
  unfinished(): QueuedMessage[] {
    return this.#ports.stored().filter(({ id }) => !this.#finished.has(id));
  }

  /** Starts the attempts that are due. */
  tick(): void {
    const stored = this.#ports.stored();
    this.#finished = new Set(stored.map(({ id }) => id).filter((id) => this.#finished.has(id)));
    for (const channel of new Set(stored.map((message) => message.channel))) {
      void this.#drain(channel, this.#queueOf(channel));
    }
  }

  /** Resets the backoff of a channel that was updated, or drops the status of one that was removed. */
  reset(channel: string, exists: boolean): void {
    const queue = this.#queues.get(channel);
    if (!exists) {
      this.#queues.delete(channel);
    } else if (queue !== undefined) {
      queue.dueMs = 0;
      queue.retries = 0;
    }
  }

  statusOf(channel: string): DeliveryStatus {
    const { sentAtMs, error, failedAtMs } = this.#queues.get(channel) ?? {};
    const waiting = this.unfinished().filter((message) => message.channel === channel).length;
    return defined({ waiting, sentAtMs, error, failedAtMs });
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
    const queue = this.#queues.get(channel) ?? { retries: 0, dueMs: 0, isBusy: false };
    this.#queues.set(channel, queue);
    return queue;
  }

  async #drain(channel: string, queue: ChannelQueue): Promise<void> {
    const { send, clock, onFailure, onFinished } = this.#ports;
    while (!queue.isBusy && queue.dueMs <= clock.monotonicMs() && this.#queues.get(channel) === queue) {
      const entry = this.unfinished().find((message) => message.channel === channel);
      if (entry === undefined) {
        return;
      }
      queue.isBusy = true;
      const { error, isSent, isUnreachable } = await send(entry).then(
        () => ({ error: undefined, isSent: true, isUnreachable: false }),
        // A retry would send the message twice to the recipients that have it.
        (cause: unknown) => ({
          error: errorMessage(cause),
          isSent: isSwarmError(cause) && cause.details['isPartlySent'] === true,
          isUnreachable: isSwarmError(cause, 'unavailable'),
        }),
      );
      queue.isBusy = false;
      const wasHealthy = queue.error === undefined;
      this.#updateStatus(queue, error);
      if (error !== undefined && wasHealthy) {
        onFailure(channel, error);
      }
      if (isSent || (!isUnreachable && queue.retries >= RETRY_DELAYS_MS.length)) {
        this.#finished.add(entry.id);
        onFinished();
        queue.retries = 0;
        continue;
      }
      queue.dueMs = clock.monotonicMs() + (RETRY_DELAYS_MS[queue.retries] ?? UNREACHABLE_RETRY_MS);
      queue.retries += 1;
    }
  }

  #updateStatus(queue: ChannelQueue, error: string | undefined): void {
    if (error === undefined) {
      queue.sentAtMs = this.#ports.clock.nowMs();
      delete queue.error;
      delete queue.failedAtMs;
    } else {
      queue.error = error;
      queue.failedAtMs = this.#ports.clock.nowMs();
    }
  }
}
