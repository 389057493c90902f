import type { Logger } from 'pino';

import { Mutex } from '@skep/io/concurrency';
import { errorMessage, every, isDeepEqual, type Timers } from '@skep/kernel';
import type { NodeDescription } from '@skep/model';
import type { AgentMessage } from '@skep/wire';

/** Some changes have no event, such as disabling IPv6. */
const POLL_MS = 5_000;

interface Ports {
  readonly describe: () => Promise<NodeDescription>;
  readonly send: (message: AgentMessage) => boolean;
  readonly timers: Timers;
  readonly log: Logger;
}

/**
 * Keeps the leader's copy of the node description up to date. The leader does not acknowledge the message, and
 * may fail to store it. A change is therefore repeated with exponential backoff.
 */
export class DescriptionReporter {
  readonly #ports: Ports;
  /** Descriptions are read and sent one at a time, so that an older one cannot overtake a newer one. */
  readonly #mutex = new Mutex();
  #sent: NodeDescription | undefined;
  /** Undefined until a change is sent, because the welcome acknowledges the description in a `hello`. */
  #repeat: { polls: number; dueAt: number } | undefined;
  /** Changes only with the session: an upgrade must not see the new version while the node's manager is restarting. */
  #version = '';
  #isQueued = false;
  /** Set while there is a session. */
  #stopPolling: (() => void) | undefined;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Returns the description that opens the next session. */
  forHello(): Promise<NodeDescription> {
    return this.#mutex.run(async () => {
      this.#sent = await this.#ports.describe();
      this.#version = this.#sent.engine.version;
      this.#repeat = undefined;
      return this.#sent;
    });
  }

  connected(): void {
    this.#stopPolling = every(this.#ports.timers, POLL_MS, () => this.#poll());
    this.report();
  }

  disconnected(): void {
    this.#stopPolling?.();
    this.#stopPolling = undefined;
  }

  /** Sends the description if it has changed, or in any case with `isForced`. The next poll retries a failure. */
  report({ isForced = false } = {}): void {
    if (this.#stopPolling === undefined) {
      return;
    }
    if (isForced) {
      this.#sent = undefined;
    }
    if (!this.#isQueued) {
      this.#isQueued = true;
      this.#mutex
        .run(() => this.#sendIfChanged())
        .catch((error: unknown) => {
          this.#ports.log.warn({ err: errorMessage(error) }, 'failed to describe the node');
        });
    }
  }

  #poll(): void {
    if (this.#repeat !== undefined) {
      this.#repeat.polls += 1;
    }
    this.report();
  }

  async #sendIfChanged(): Promise<void> {
    this.#isQueued = false;
    const current = await this.#ports.describe();
    const description = { ...current, engine: { ...current.engine, version: this.#version } };
    const repeat = isDeepEqual(description, this.#sent) ? this.#repeat : { polls: 0, dueAt: 0 };
    if (repeat !== undefined && repeat.polls >= repeat.dueAt) {
      this.#sent = this.#ports.send({ t: 'description', description }) ? description : undefined;
      this.#repeat = { polls: repeat.polls, dueAt: 2 * repeat.polls + 1 };
    }
  }
}
