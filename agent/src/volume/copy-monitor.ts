import { setImmediate } from 'node:timers/promises';

import { errorMessage, poll, type Timers } from '@skep/kernel';
import type { Logger } from 'pino';

import { advanced } from '../engine/volume/copies/copy-tracker.ts';
import type { LocalVolumes } from '../engine/volume/local/local-volumes.ts';

const POLL_MS = 2_000;
/** Each poll checks the copies that have a writer, and this many others in rotation. */
const BATCH_SIZE = 32;
/** After this long without a session, the leader may have given the data to another node. */
const OFFLINE_MS = 10_000;

/** Polls the disks of the copies, and starts a new generation for writes that the leader may not know about. */
export class CopyMonitor {
  readonly #volumes: LocalVolumes;
  readonly #timers: Timers;
  readonly #log: Logger;
  readonly #polls = new Map<string, Promise<unknown>>();
  #due: string[] = [];
  #catchingUp: Promise<void> | undefined;
  #stopPolling: () => void = () => undefined;
  #cancelOffline: () => void = () => undefined;

  constructor(volumes: LocalVolumes, timers: Timers, log: Logger) {
    this.#volumes = volumes;
    this.#timers = timers;
    this.#log = log;
  }

  /** The work that must finish before the first report of a session, if any. It never rejects. */
  get catchingUp(): Promise<void> | undefined {
    return this.#catchingUp;
  }

  start(): void {
    this.#catchUp();
    let polledAtMs = Date.now();
    this.#stopPolling = poll(this.#timers, POLL_MS, () => {
      // A process that was suspended has not noticed the end of its session.
      if (Date.now() - polledAtMs >= OFFLINE_MS) {
        this.#catchUp();
      }
      polledAtMs = Date.now();
      this.#poll();
    });
  }

  async stop(): Promise<void> {
    this.#stopPolling();
    this.#cancelOffline();
    await Promise.all([this.#catchingUp, ...this.#polls.values()]);
  }

  connected(): void {
    this.#cancelOffline();
  }

  /** One generation covers the entire outage, because no leader sees it before the next session. */
  disconnected(): void {
    this.#cancelOffline();
    this.#cancelOffline = this.#timers.after(OFFLINE_MS, () => this.#catchUp());
  }

  #catchUp(): void {
    this.#catchingUp ??= this.#updateAll().finally(() => (this.#catchingUp = undefined));
  }

  async #updateAll(): Promise<void> {
    const { copies, writers } = this.#volumes;
    const written = new Set(writers.names());
    const update = (name: string): Promise<unknown> =>
      copies
        .update(name, { isPoll: true, change: ({ state }) => (written.has(name) ? advanced(state) : state) })
        .catch((error: unknown) =>
          this.#log.warn({ volume: name, err: errorMessage(error) }, 'failed to update a lineage'),
        );
    const names = this.#names();
    while (names.length > 0) {
      await Promise.all(names.splice(0, BATCH_SIZE).map(update));
      await setImmediate();
    }
  }

  #poll(): void {
    const { copies, writers } = this.#volumes;
    if (this.#due.length === 0) {
      this.#due = this.#names();
      this.#once('', () => this.#volumes.recover());
    }
    for (const name of [...writers.names(), ...this.#due.splice(0, BATCH_SIZE)]) {
      this.#once(name, () => copies.update(name, { isPoll: true }));
    }
  }

  /** Skips work whose previous run still waits for a disk. */
  #once(name: string, work: () => Promise<unknown>): void {
    if (!this.#polls.has(name)) {
      const failed = (error: unknown): void =>
        this.#log.debug({ volume: name, err: errorMessage(error) }, 'failed to check a volume');
      this.#polls.set(
        name,
        work()
          .catch(failed)
          .finally(() => this.#polls.delete(name)),
      );
    }
  }

  #names(): string[] {
    const { copies, directories } = this.#volumes;
    return [...this.#volumes.records().map(({ name }) => name), ...directories.names()].filter((name) =>
      copies.isTracked(name),
    );
  }
}
