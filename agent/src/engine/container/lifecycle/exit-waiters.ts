import { SwarmError } from '@skep/kernel';

import type { ExitStatus } from '../../api/container-api.ts';

/** `exit`: the process has exited. `stopped`: it has exited and will not restart. */
type ExitEvent = 'exit' | 'stopped' | 'removed';

interface Waiter {
  readonly events: readonly ExitEvent[];
  readonly resolve: (status: ExitStatus) => void;
  readonly reject: (error: SwarmError) => void;
}

const RECENT_EXIT_MS = 10_000;
const RECENT_EXITS_MAX = 1000;

interface RecentExit {
  readonly id: string;
  readonly name: string;
  readonly status: ExitStatus;
  readonly expiresAtMs: number;
}

/** Tracks the callers that wait for containers to exit or to be removed. */
export class ExitWaiters {
  readonly #waiters = new Map<string, Set<Waiter>>();
  readonly #recent: RecentExit[] = [];

  /** Keeps the status of an auto-removed container for clients that start it first and wait afterwards. */
  remember({ id, name }: Pick<RecentExit, 'id' | 'name'>, status: ExitStatus): void {
    this.#recent.unshift({ id, name, status, expiresAtMs: performance.now() + RECENT_EXIT_MS });
    this.#recent.splice(RECENT_EXITS_MAX);
  }

  /** Finds a remembered status by name, ID or short ID. */
  recall(ref: string): ExitStatus | undefined {
    const found = this.#recent.find(
      ({ id, name }) => name === ref || (ref.length >= 12 && id.startsWith(ref)),
    );
    return found !== undefined && performance.now() < found.expiresAtMs ? found.status : undefined;
  }

  /** Resolves at the container's next event among `events`. */
  wait(containerId: string, events: readonly ExitEvent[], signal?: AbortSignal): Promise<ExitStatus> {
    return new Promise((resolve, reject) => {
      const waiters = this.#waiters.get(containerId) ?? new Set<Waiter>();
      this.#waiters.set(containerId, waiters);
      const settle = (): void => {
        signal?.removeEventListener('abort', abort);
        waiters.delete(waiter);
        if (waiters.size === 0) {
          this.#waiters.delete(containerId);
        }
      };
      const abort = (): void => waiter.reject(new SwarmError('cancelled', 'the wait was cancelled'));
      const waiter: Waiter = {
        events,
        resolve: (status) => {
          settle();
          resolve(status);
        },
        reject: (error) => {
          settle();
          reject(error);
        },
      };
      waiters.add(waiter);
      if (signal?.aborted === true) {
        abort();
      } else {
        signal?.addEventListener('abort', abort);
      }
    });
  }

  settle(containerId: string, event: ExitEvent, status: ExitStatus): void {
    for (const waiter of [...(this.#waiters.get(containerId) ?? [])]) {
      if (waiter.events.includes(event)) {
        waiter.resolve(status);
      }
    }
  }

  /** Rejects all waiters. Called when the engine closes. */
  close(): void {
    for (const waiters of [...this.#waiters.values()]) {
      for (const waiter of [...waiters]) {
        waiter.reject(new SwarmError('unavailable', 'the engine is shutting down'));
      }
    }
  }
}
