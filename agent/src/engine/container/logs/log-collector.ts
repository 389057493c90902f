import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';

import type { Logger } from 'pino';

import { SwarmError } from '@skep/kernel';
import { isLogReadable, isRemoteLogDriver } from '@skep/model';

import type { LogOptions, LogRecord } from '../../api/container-api.ts';
import type { LogProblems } from '../../api/engine-api.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import { processStartTicks } from '../../runtime/oci-runtime.ts';
import { closesLinesAtExit } from '../../runtime/program-versions.ts';
import { isAlive, type ContainerEntry, type ContainerRecord } from '../../state/container-record.ts';
import { ContainerLog } from './container-log.ts';
import { openForwarder } from './drivers/log-forwarder.ts';
import { DroppedLogs } from './dropped-logs.ts';
import { readLogs } from './log-reader.ts';
import { originOf, storedLogOf, type LogOrigin } from './log-settings.ts';
import { CURSOR_SUFFIX, LogSpool, type ConsumerName } from './log-spool.ts';
import { LogStore } from './log-store.ts';
import { OutputValve } from './output-valve.ts';
import type { LogSink } from './spool-consumer.ts';

/** Limits of the queue, which holds the undelivered logs of removed containers. */
const QUEUE_LOGS_MAX = 1000;
const QUEUE_BYTES_MAX = 1024 ** 3;
const QUEUE_AGE_MS_MAX = 24 * 3600 * 1000;
/** The name of a queued spool: the time of the removal and the container's ID. */
const QUEUED_NAME = /^\d+-[0-9a-f]+$/;
/** The number of containers that a report names. */
const NAMES_MAX = 5;

/**
 * Collects the output of all containers from their spools into the stored logs and the receivers of their log drivers.
 * For a container without a spool, conmon writes the log itself.
 */
export class LogCollector {
  readonly #context: EngineContext;
  /** The logs of running containers, and of stopped ones with unprocessed output, by container ID. */
  readonly #logs = new Map<string, ContainerLog>();
  /** The logs of removed containers with their time of removal, oldest first. */
  readonly #queue = new Map<ContainerLog, number>();
  readonly #followers = new Map<string, number>();
  readonly #dropped: DroppedLogs;

  constructor(context: EngineContext) {
    this.#context = context;
    this.#dropped = new DroppedLogs(context.log);
  }

  /** Resumes the work that the previous engine left. Call it after the records are reconciled with the host. */
  open(): void {
    const { containers, paths } = this.#context;
    for (const { record } of containers.list()) {
      this.#attempt(record.id, () => {
        if (!isAlive(record.state.status) && isSpooled(record)) {
          this.#logOf(record, false).follow(undefined);
        }
      });
    }
    const names = existsSync(paths.logQueue) ? readdirSync(paths.logQueue).sort() : [];
    for (const name of names) {
      this.#attempt(name, () => this.#resumeQueued(name, names));
    }
  }

  created(entry: ContainerEntry): void {
    this.#follow(entry, true);
  }

  #follow(entry: ContainerEntry, isNewRun: boolean): void {
    const { id, config } = entry.record;
    if (!isSpooled(entry.record)) {
      return;
    }
    this.#attempt(id, () => {
      const log = this.#logOf(entry.record, isNewRun);
      if (isNewRun && log.spool.size > 0) {
        log.spool.markRestart();
      }
      const closesStdin = config.openStdin === true && config.stdinOnce === true && config.tty !== true;
      log.follow({
        valve: new OutputValve(this.#context.paths.container(id).bundle, closesStdin),
        isRunning: () => processStartTicks(entry.record.state.pid) === entry.record.state.pidStartTicks,
        isStopping: () => entry.record.state.isStoppedByUser,
        isFollowed: () => this.#followers.has(id),
      });
    });
  }

  /** Follows a container that was adopted while it ran. */
  started(entry: ContainerEntry): void {
    if (!this.#logs.has(entry.record.id)) {
      this.#follow(entry, false);
    }
  }

  ended({ record }: ContainerEntry): void {
    this.#logs.get(record.id)?.follow(undefined);
  }

  /** Resolves once a container's output up to now is in its stored log. */
  async sync(id: string): Promise<void> {
    await this.#logs.get(id)?.sync();
  }

  /**
   * Call it before the record of a stopped container is removed. Moves undelivered output to the queue at once, and
   * resolves when the stored log is complete and can be deleted.
   */
  async release(id: string): Promise<void> {
    const log = this.#logs.get(id);
    if (log === undefined) {
      return;
    }
    log.follow(undefined);
    const isLost = log.isDelivering && !this.#enqueue(log);
    await log.sync();
    this.#logs.delete(id);
    await (isLost ? this.#abandon(log) : log.closeStore());
  }

  /** Reads a container's stored log. `onStop` subscribes to the container's stop or removal. */
  async *read(
    entry: ContainerEntry,
    options: LogOptions,
    onStop: (signal: AbortSignal) => Promise<unknown>,
  ): AsyncGenerator<LogRecord> {
    const { id, hasSpool = false } = entry.record;
    assertReadable(entry.record);
    const status = (): ContainerRecord['state']['status'] => entry.record.state.status;
    const source = {
      path: this.pathOf(entry.record),
      startedAtMs: () => entry.record.state.startedAtMs,
      closesLinesAtExit: !hasSpool && closesLinesAtExit(this.#context.programs.conmon),
      isNeverTrimmed: hasSpool,
      isLive: () => isAlive(status()) || status() === 'restarting' || this.#logs.get(id)?.isStoring === true,
      onEnd: (callback: () => void) => {
        const abort = new AbortController();
        onStop(abort.signal)
          .then(() => this.sync(id))
          .then(callback, () => undefined);
        return () => abort.abort();
      },
    };
    const follows = options.follow === true ? 1 : 0;
    this.#countFollowers(id, follows);
    try {
      await this.sync(id);
      yield* readLogs(source, options);
    } finally {
      this.#countFollowers(id, -follows);
    }
  }

  /** Returns the path of a container's stored log, once it has the output up to now. */
  async syncedPathOf(record: ContainerRecord): Promise<string> {
    assertReadable(record);
    await this.sync(record.id);
    return this.pathOf(record);
  }

  pathOf(record: ContainerRecord): string {
    return storedLogOf(record, this.#context.paths.container(record.id)).path;
  }

  /** The periodic check. Returns the current problems. */
  check(): LogProblems {
    this.#trimQueue();
    const logs = [...new Set([...this.#logs.values(), ...this.#queue.keys()])];
    for (const log of logs) {
      log.check();
    }
    const failing = logs.filter(({ failure }) => failure !== undefined);
    return {
      failing: distinct(failing.map(({ origin }) => origin.service ?? origin.name)),
      causes: distinct(failing.map(({ origin, failure = '' }) => `${origin.driver}: ${failure}`)),
      dropping: distinct(this.#dropped.report(Date.now())),
    };
  }

  async close(): Promise<void> {
    const logs = new Set([...this.#logs.values(), ...this.#queue.keys()]);
    await Promise.all([...logs].map((log) => log.close()));
    this.#dropped.report(Infinity);
  }

  #logOf(record: ContainerRecord, isNewRun: boolean): ContainerLog {
    const known = this.#logs.get(record.id);
    if (known !== undefined) {
      return known;
    }
    const paths = this.#context.paths.container(record.id);
    const spool = this.#openSpool(paths.spool, record.id);
    const origin = originOf(record, (err) => {
      this.#logger(record.id).warn({ err }, 'failed to compute the tag and attributes of a container log');
    });
    const sinks = this.#forwarderOf(origin);
    if (isLogReadable(record.config.logging)) {
      const store = new LogStore(storedLogOf(record, paths), origin, spool.position('store').file);
      // On a full disk, the first batch creates the file.
      this.#attempt(record.id, () => {
        store.rollBack();
        if (isNewRun) {
          store.create();
        }
      });
      sinks.set('store', store);
    }
    const log = this.#newLog(origin, spool, sinks);
    this.#logs.set(record.id, log);
    return log;
  }

  #forwarderOf(origin: LogOrigin): Map<ConsumerName, LogSink> {
    const { driver } = origin;
    const sinks = new Map<ConsumerName, LogSink>();
    return isRemoteLogDriver(driver)
      ? sinks.set('receiver', openForwarder({ ...origin, driver }, this.#context.logging))
      : sinks;
  }

  #newLog(origin: LogOrigin, spool: LogSpool, sinks: Map<ConsumerName, LogSink>): ContainerLog {
    const log: ContainerLog = new ContainerLog({
      origin,
      spool,
      sinks,
      closesLinesAtExit: closesLinesAtExit(this.#context.programs.conmon),
      log: this.#logger(origin.id),
      onDropped: (consumer, lines) =>
        this.#dropped.add(origin, consumer === 'receiver' ? { lines } : { storedLines: lines }, Date.now()),
      onDone: () => {
        if (this.#logs.get(origin.id) === log) {
          this.#logs.delete(origin.id);
        }
        if (this.#queue.delete(log)) {
          spool.remove();
        }
      },
    });
    return log;
  }

  /** Each spool reports its first error only, because a full disk repeats it for every batch. */
  #openSpool(path: string, id: string): LogSpool {
    let hasReported = false;
    return new LogSpool(path, (err) => {
      this.#logger(id)[hasReported ? 'debug' : 'warn'](
        { err },
        'failed to update the spool of a container log',
      );
      hasReported = true;
    });
  }

  #enqueue(log: ContainerLog): boolean {
    const { logQueue } = this.#context.paths;
    const nowMs = Date.now();
    return this.#attempt(log.origin.id, () => {
      mkdirSync(logQueue, { recursive: true, mode: 0o700 });
      log.spool.moveTo(`${logQueue}/${String(nowMs)}-${log.origin.id}`, log.origin);
      this.#queue.set(log, nowMs);
    });
  }

  #resumeQueued(name: string, names: readonly string[]): void {
    const path = `${this.#context.paths.logQueue}/${name}`;
    if (!QUEUED_NAME.test(name)) {
      if (!names.includes(name.slice(0, -CURSOR_SUFFIX.length))) {
        rmSync(path, { force: true });
      }
      return;
    }
    const spool = this.#openSpool(path, name);
    if (spool.origin === undefined) {
      spool.remove();
      throw new Error(`discarded ${path}, because its cursor is missing or damaged`);
    }
    const log = this.#newLog(spool.origin, spool, this.#forwarderOf(spool.origin));
    this.#queue.set(log, Number.parseInt(name, 10));
    log.follow(undefined);
  }

  /** Gives up the oldest logs that exceed a limit of the queue, and those that an operator has deleted. */
  #trimQueue(): void {
    let bytes = [...this.#queue.keys()].reduce((sum, log) => sum + log.undeliveredBytes, 0);
    for (const [log, removedAtMs] of this.#queue) {
      const isExpired = Date.now() - removedAtMs > QUEUE_AGE_MS_MAX || !existsSync(log.spool.path);
      if (isExpired || bytes > QUEUE_BYTES_MAX || this.#queue.size > QUEUE_LOGS_MAX) {
        bytes -= log.undeliveredBytes;
        this.#queue.delete(log);
        void this.#abandon(log).then(() => log.spool.remove());
      }
    }
  }

  async #abandon(log: ContainerLog): Promise<void> {
    this.#dropped.add(log.origin, { bytes: log.undeliveredBytes }, Date.now());
    await log.close();
  }

  #countFollowers(id: string, change: number): void {
    const count = (this.#followers.get(id) ?? 0) + change;
    if (count > 0) {
      this.#followers.set(id, count);
    } else {
      this.#followers.delete(id);
    }
  }

  #logger(containerId: string): Pick<Logger, 'debug' | 'info' | 'warn'> {
    return this.#context.log.child({ containerId });
  }

  /** A failure of a log must not stop a container from starting or from being removed. */
  #attempt(id: string, work: () => void): boolean {
    try {
      work();
      return true;
    } catch (err: unknown) {
      this.#logger(id).warn({ err }, 'failed to prepare the files of a container log');
      return false;
    }
  }
}

function isSpooled({ hasSpool, config }: ContainerRecord): boolean {
  return hasSpool === true && config.logging?.driver !== 'none';
}

function distinct(names: readonly string[]): string[] {
  return [...new Set(names)].sort().slice(0, NAMES_MAX);
}

function assertReadable({ config }: ContainerRecord): void {
  if (!isLogReadable(config.logging)) {
    throw new SwarmError('unimplemented', 'configured logging driver does not support reading');
  }
}
