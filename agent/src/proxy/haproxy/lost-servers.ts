import { Mutex } from '@skep/io/concurrency';
import type { Timers } from '@skep/kernel';

import { CONNECT_TIMEOUT_SECONDS } from '../plan/haproxy-config.ts';
import type { RuntimeApi } from './runtime-api.ts';

export const LOST_SERVER_GRACE_MS: number = CONNECT_TIMEOUT_SECONDS * 1000 + 500;

/**
 * Ends the requests to servers on lost nodes, which would otherwise wait for the response timeout. It first waits for
 * the connect timeout, so that HAProxy retries the requests that were still connecting.
 */
export class LostServers {
  readonly #api: RuntimeApi;
  readonly #timers: Timers;
  /** The function that cancels each timer, by `backend/server`. */
  readonly #pending = new Map<string, () => void>();
  /** A node can have many servers, and the runtime API accepts few connections at once. */
  readonly #lock = new Mutex();

  constructor(api: RuntimeApi, timers: Timers) {
    this.#api = api;
    this.#timers = timers;
  }

  /** Starts the grace period of a disabled server. */
  add(server: string): void {
    this.delete(server);
    this.#pending.set(
      server,
      this.#timers.after(LOST_SERVER_GRACE_MS, () => this.#shutDown(server)),
    );
  }

  /** Keeps the requests of a server that has returned. */
  delete(server: string): void {
    this.#pending.get(server)?.();
    this.#pending.delete(server);
  }

  /** Ends all grace periods, before the worker is replaced or swarmd exits. Never rejects. */
  flush(): Promise<void> {
    for (const server of this.#pending.keys()) {
      this.#shutDown(server);
    }
    return this.#lock.idle();
  }

  #shutDown(server: string): void {
    this.delete(server);
    // The server or the process may be gone, and its requests with it.
    this.#lock.run(() => this.#api.send(`shutdown sessions server ${server}`)).catch(() => undefined);
  }
}
