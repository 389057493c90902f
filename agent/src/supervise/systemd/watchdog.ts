import { setTimeout as delay } from 'node:timers/promises';

import { sendRequest } from '@skep/io/http';
import { withTimeout } from '@skep/io/timers';
import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import type { SystemdNotifier } from './notifier.ts';

/** A liveness probe for a component that swarmd cannot work without. */
export interface LivenessProbe {
  readonly name: string;
  /** Rejects or hangs if the component is unhealthy. */
  readonly probe: () => Promise<unknown>;
}

export interface WatchdogOptions {
  readonly service: Pick<SystemdNotifier, 'alive' | 'status' | 'watchdogMs'>;
  readonly probes: readonly LivenessProbe[];
  /** Returns the status line for a healthy service. */
  readonly describe: () => Promise<string>;
  readonly log: Pick<Logger, 'error' | 'info'>;
}

/** The status update interval when the watchdog is disabled. */
const STATUS_MS = 30_000;

/**
 * Sends watchdog keep-alives to systemd while the event loop runs and all probes succeed. Otherwise systemd restarts
 * swarmd, and containers keep running.
 */
export class Watchdog {
  readonly #options: WatchdogOptions;
  readonly #stopped = new AbortController();
  #broken = '';

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  /** A third of the watchdog timeout, so that one late check does not cause a restart. */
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
      await this.check();
      await delay(this.#periodMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  /** Runs all probes once and reports the result. */
  async check(): Promise<void> {
    const { service, probes, log, describe } = this.#options;
    const failures = (await Promise.all(probes.map((part) => this.#failureOf(part)))).filter(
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

  async #failureOf({ name, probe }: LivenessProbe): Promise<string | undefined> {
    try {
      const ms = this.#periodMs / 2;
      await withTimeout(probe(), ms, `no response within ${String(Math.round(ms / 1000))} s`);
      return undefined;
    } catch (error) {
      return `${name}: ${errorMessage(error)}`;
    }
  }
}

/** Sends an HTTP request to a Unix socket. Rejects on a connection error or a 5xx status. */
export async function probeSocket(socketPath: string, path: string): Promise<void> {
  const { statusCode = 500 } = (await sendRequest({ socketPath, path })).resume();
  if (statusCode >= 500) {
    throw new Error(`HTTP status ${String(statusCode)}`);
  }
}
