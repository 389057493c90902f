import { setTimeout as delay } from 'node:timers/promises';

import { withTimeout } from '@skep/io/timers';
import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import type { ServiceManager } from './service-manager.ts';

/** A part without which swarmd is of no use. */
export interface EssentialPart {
  readonly name: string;
  /** Fails, or never answers, when the part does not work. */
  readonly probe: () => Promise<unknown>;
}

export interface WatchdogOptions {
  readonly service: Pick<ServiceManager, 'alive' | 'status' | 'watchdogMs'>;
  readonly parts: readonly EssentialPart[];
  /** What the service does, when all of it works. */
  readonly describe: () => Promise<string>;
  readonly log: Pick<Logger, 'error' | 'info'>;
}

/** How often the status is renewed where nobody watches. */
const STATUS_MS = 30_000;

/**
 * Tells systemd that swarmd lives, but only while the event loop turns and every essential part answers. When one does
 * not, systemd ends swarmd and starts it anew; containers run on.
 */
export class Watchdog {
  readonly #options: WatchdogOptions;
  readonly #stopped = new AbortController();
  #broken = '';

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  /** Three looks fit into the time that the watchdog waits: one that comes late is no reason to end anything. */
  get #periodMs(): number {
    const { watchdogMs } = this.#options.service;
    return watchdogMs === undefined ? STATUS_MS : watchdogMs / 3;
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      await this.look();
      await delay(this.#periodMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  /** Asks every part once, and tells what came of it. */
  async look(): Promise<void> {
    const { service, parts, log, describe } = this.#options;
    const failures = (await Promise.all(parts.map((part) => this.#failureOf(part)))).filter(
      (each) => each !== undefined,
    );
    if (this.#stopped.signal.aborted) {
      return;
    }
    const broken = failures.join('; ');
    if (broken === '') {
      service.alive();
      service.status(await describe().catch((error: unknown) => `Running (${errorMessage(error)})`));
    } else {
      service.status(`Unhealthy: ${broken}`);
    }
    if (broken !== this.#broken) {
      if (broken === '') {
        log.info({}, 'all swarmd components are responding again');
      } else {
        log.error(
          { reason: broken },
          'a swarmd component is not responding; systemd restarts swarmd if this persists',
        );
      }
      this.#broken = broken;
    }
  }

  async #failureOf({ name, probe }: EssentialPart): Promise<string | undefined> {
    try {
      const ms = this.#periodMs / 2;
      await withTimeout(probe(), ms, `no response within ${String(Math.round(ms / 1000))} s`);
      return undefined;
    } catch (error) {
      return `${name}: ${errorMessage(error)}`;
    }
  }
}
