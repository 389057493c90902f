import { setTimeout as delay } from 'node:timers/promises';

import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import { turnOf, type Cluster } from './manager-turn.ts';

const ASK_AGAIN_MS = 5_000;

export interface ManagerUpgradePorts {
  /** Whether the manager that runs is of another build than the one that is installed. */
  readonly isOutdated: () => boolean;
  /** What the leader knows; fails while there is none. */
  readonly cluster: () => Promise<Cluster>;
  /** Ends the manager, which hands leadership over, and starts the installed one. */
  readonly replace: () => Promise<void>;
  readonly nowMs: () => number;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

/** After an upgrade: replaces the manager that still runs the old program, as soon as the cluster can spare it. */
export class ManagerUpgrade {
  readonly #ports: ManagerUpgradePorts;
  readonly #stopped = new AbortController();
  #waitsFor = '';

  constructor(ports: ManagerUpgradePorts) {
    this.#ports = ports;
  }

  /** For `systemctl status`; empty when nothing is to be replaced. */
  get waitsFor(): string {
    return this.#waitsFor;
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** Ends when the installed manager runs. */
  async run(): Promise<void> {
    const { isOutdated, log } = this.#ports;
    const { signal } = this.#stopped;
    while (!signal.aborted && isOutdated()) {
      const waitMs = await this.#step().catch((error: unknown) => {
        this.#waitFor(`a response from the cluster (${errorMessage(error)})`);
        return ASK_AGAIN_MS;
      });
      await delay(waitMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
    if (this.#waitsFor !== '' && !signal.aborted) {
      log.info({}, 'the manager is running the installed version');
      this.#waitsFor = '';
    }
  }

  async #step(): Promise<number> {
    const { cluster, nowMs, replace } = this.#ports;
    const known = await cluster();
    // Asked after the answer: a slow one must not let it begin behind its turn.
    const turn = turnOf(known, nowMs());
    if (turn.kind === 'wait') {
      this.#waitFor(turn.reason);
      return turn.waitMs;
    }
    this.#waitFor('the new manager to start');
    await replace();
    return 0;
  }

  #waitFor(reason: string): void {
    if (reason !== this.#waitsFor) {
      this.#waitsFor = reason;
      this.#ports.log.info({ reason }, 'the manager is running an older version; waiting to restart it');
    }
  }
}
