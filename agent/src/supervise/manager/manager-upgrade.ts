import { setTimeout as delay } from 'node:timers/promises';

import type { ResponseOf } from '@skep/contract';
import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import { decideRestart, type Cluster } from './restart-schedule.ts';

const RETRY_MS = 5_000;

export interface ManagerUpgradePorts {
  /** Whether the running manager differs from the installed build. */
  readonly isOutdated: () => boolean;
  /** Fetches the cluster state from the leader. Rejects while there is none. */
  readonly cluster: () => Promise<Cluster>;
  /** Stops the manager, which transfers leadership, and starts the installed one. */
  readonly replace: () => Promise<void>;
  readonly nowMs: () => number;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

/** Restarts an outdated manager after an upgrade, as soon as that is safe for the cluster. */
export class ManagerUpgrade {
  readonly #ports: ManagerUpgradePorts;
  readonly #stopped = new AbortController();
  #waitsFor = '';

  constructor(ports: ManagerUpgradePorts) {
    this.#ports = ports;
  }

  /** Shown in `systemctl status`. Empty if no restart is pending. */
  get waitsFor(): string {
    return this.#waitsFor;
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** Resolves when the installed build is running. */
  async run(): Promise<void> {
    const { isOutdated, log } = this.#ports;
    const { signal } = this.#stopped;
    while (!signal.aborted && isOutdated()) {
      const waitMs = await this.#step().catch((error: unknown) => {
        this.#waitFor(`a response from the cluster (${errorMessage(error)})`);
        return RETRY_MS;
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
    const state = await cluster();
    // Read the clock after the response, so that a slow response cannot start a restart outside its slot.
    const decision = decideRestart(state, nowMs());
    if (decision.kind === 'wait') {
      this.#waitFor(decision.reason);
      return decision.waitMs;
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

/** Returns whether the leader has ordered this node to install, or undefined if no cluster upgrade is running. */
export function isOrdered({ item }: ResponseOf<'getUpgrade'>, nodeId: string): boolean | undefined {
  return item?.state === 'running'
    ? item.nodes.some((node) => node.nodeId === nodeId && node.step === 'installing')
    : undefined;
}
