import { watch, type FSWatcher } from 'node:fs';

import type { Logger } from 'pino';

import { isRecord } from '@skep/kernel';

import { bufferBytesOf, type LogOrigin } from './log-settings.ts';
import type { ConsumerName, LogSpool } from './log-spool.ts';
import type { Flush } from './message-splitter.ts';
import type { OutputValve } from './output-valve.ts';
import { SpoolConsumer, type LogSink } from './spool-consumer.ts';

/** The interval of reads while a container writes. An idle container is watched with inotify instead. */
const TICK_MS = 50;
/** The backlog at which a container blocks, or lines are dropped. The larger one lets a container outlast an outage of its receiver. */
const BACKLOG_BYTES_MAX = { store: 8 * 1024 ** 2, receiver: 64 * 1024 ** 2 };
/** Without a mode, the backlog that is kept for a receiver that accepts data, for example after swarmd was down. */
const CATCH_UP_BYTES_MAX = 256 * 1024 ** 2;
/** The share of its backlog limit which a consumer must process before the container continues. */
const HYSTERESIS = 0.25;
/** A sink that holds a batch for this long is too slow to catch up with a burst. */
const SLOW_MS = 2000;
/** A sink that holds a batch for this long is reported as failing. */
const STALLED_MS = 10_000;

/** The running container that writes to a spool. */
export interface LogWriter {
  readonly valve: OutputValve;
  readonly isRunning: () => boolean;
  readonly isStopping: () => boolean;
  /** Whether a reader follows the log, and wants unfinished lines too. */
  readonly isFollowed: () => boolean;
}

export interface ContainerLogOptions {
  readonly origin: LogOrigin;
  readonly spool: LogSpool;
  readonly sinks: ReadonlyMap<ConsumerName, LogSink>;
  readonly closesLinesAtExit: boolean;
  readonly log: Pick<Logger, 'debug' | 'info' | 'warn'>;
  readonly onDropped: (consumer: ConsumerName, lines: number) => void;
  /** The container has stopped, and all its output is processed. */
  readonly onDone: () => void;
}

/** Follows the spool of one container, feeds its consumers, and enforces the log mode. */
export class ContainerLog {
  readonly origin: LogOrigin;
  readonly spool: LogSpool;
  /** The error code of a failing sink, as of the last {@link check}. */
  failure: string | undefined;
  readonly #options: ContainerLogOptions;
  readonly #consumers = new Map<ConsumerName, SpoolConsumer>();
  readonly #skipping = new Set<SpoolConsumer>();
  /** The consumers for which the container is blocked. */
  #behind: readonly ConsumerName[] = [];
  #writer: LogWriter | undefined;
  #timer: NodeJS.Timeout | undefined;
  #watcher: FSWatcher | undefined;
  #isClosed = false;

  constructor(options: ContainerLogOptions) {
    const { spool, closesLinesAtExit } = options;
    this.#options = options;
    this.origin = options.origin;
    this.spool = spool;
    for (const [name, sink] of options.sinks) {
      const consumer = new SpoolConsumer({
        spool,
        sink,
        closesLinesAtExit,
        position: spool.position(name),
        commit: (position) => {
          if (this.#consumers.has(name)) {
            spool.commit(name, position, [...this.#consumers.keys()]);
          }
        },
        onDropped: (lines) => options.onDropped(name, lines),
        onIdle: () => this.#checkDone(),
      });
      this.#consumers.set(name, consumer);
    }
  }

  /** Whether the stored log will still grow. */
  get isStoring(): boolean {
    const store = this.#consumers.get('store');
    return store !== undefined && !store.isIdle && store.error === undefined;
  }

  /** Whether the receiver lacks some of the output. */
  get isDelivering(): boolean {
    const receiver = this.#consumers.get('receiver');
    return receiver !== undefined && (receiver.hasBatch || !this.spool.isConsumedBy('receiver'));
  }

  get undeliveredBytes(): number {
    return this.spool.size - this.spool.position('receiver').offset;
  }

  /** Follows the output of a run. Without a writer, processes the output that is left. */
  follow(writer: LogWriter | undefined): void {
    this.#writer?.valve.close();
    this.#writer = writer;
    if (writer === undefined) {
      this.#tick();
    } else {
      this.spool.isComplete = false;
      this.#stopWaiting();
      this.#timer = setTimeout(() => this.#tick(), TICK_MS).unref();
    }
  }

  /** Resolves once the output up to now is in the stored log, including unfinished lines, or the store fails. */
  async sync(): Promise<void> {
    this.#tick('all');
    await this.#consumers.get('store')?.caughtUp();
  }

  /** Stops writing the stored log, because its files are about to be removed. */
  async closeStore(): Promise<void> {
    const store = this.#consumers.get('store');
    this.#consumers.delete('store');
    await store?.close();
    this.#checkDone();
  }

  /** The periodic check. It logs when a sink starts or stops failing. */
  check(): void {
    const consumers = [...this.#consumers.values()];
    if (consumers.some(({ isIdle }) => !isIdle) || (this.#timer ?? this.#watcher) === undefined) {
      this.#tick();
    }
    const failing = consumers.find(({ error, stalledMs }) => error !== undefined || stalledMs > STALLED_MS);
    const spoolFailure = this.spool.canReclaim ? undefined : 'HOLE_PUNCHING_UNSUPPORTED';
    const failure = failing === undefined ? spoolFailure : codeOf(failing.error);
    if (failure !== undefined && failure !== this.failure) {
      const fields = { err: failing?.error, cause: failure, driver: this.origin.driver };
      this.#options.log.warn(fields, 'failed to write a container log; retrying');
    } else if (failure === undefined && this.failure !== undefined) {
      this.#options.log.info({ driver: this.origin.driver }, 'writing a container log has resumed');
    }
    this.failure = failure;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopWaiting();
    this.#writer?.valve.close();
    await Promise.all([...this.#consumers.values()].map((consumer) => consumer.close()));
    // A batch that completes later must not move the cursor of a successor.
    this.#consumers.clear();
  }

  #tick(flush?: Flush): void {
    if (this.#isClosed) {
      return;
    }
    this.#stopWaiting();
    const writer = this.#writer;
    try {
      const hasGrown = this.spool.measure(writer === undefined);
      // Reading /proc is worthwhile only if conmon may have added a newline at the exit.
      const isQuiet = !hasGrown && (!this.#options.closesLinesAtExit || writer?.isRunning() === true);
      const idleFlush = isQuiet ? 'ended' : undefined;
      this.#consumers
        .get('store')
        ?.wake(flush ?? (isQuiet && writer?.isFollowed() === true ? 'all' : idleFlush));
      this.#consumers.get('receiver')?.wake(idleFlush);
      this.#enforceMode(writer);
      if (writer !== undefined) {
        this.#wait(hasGrown || writer.valve.isBlocking);
      }
    } catch (err: unknown) {
      this.#options.log.debug({ err }, 'failed to follow a container log; the periodic check repeats it');
    }
  }

  #wait(isActive: boolean): void {
    if (!isActive) {
      this.#watcher = watch(this.spool.path, { persistent: false }, () => this.#tick());
      this.#watcher.on('error', () => this.#stopWaiting());
    }
    // The container may have written just before the watch was added.
    if (isActive || this.spool.measure(false)) {
      this.#stopWaiting();
      this.#timer = setTimeout(() => this.#tick(), TICK_MS).unref();
    }
  }

  #stopWaiting(): void {
    clearTimeout(this.#timer);
    this.#watcher?.close();
    this.#timer = undefined;
    this.#watcher = undefined;
  }

  /** Without a mode, a container waits for the node's own log, but never for a receiver. */
  #enforceMode(writer: LogWriter | undefined): void {
    const bufferBytes = bufferBytesOf(this.origin);
    if (bufferBytes !== undefined) {
      this.#consumers.forEach((consumer, name) => this.#dropExcess(name, consumer, bufferBytes));
      return;
    }
    this.#limitFailingStore();
    if (writer === undefined) {
      return;
    }
    const receiver = this.#consumers.get('receiver');
    const waitsForReceiver = this.origin.options['mode'] === 'blocking';
    if (receiver !== undefined && !waitsForReceiver) {
      this.#skip(receiver, isSlow(receiver) ? BACKLOG_BYTES_MAX.receiver : CATCH_UP_BYTES_MAX);
    }
    const behind = [...this.#consumers].filter(([name, { backlogBytes, error }]) => {
      // A container that is being stopped gets a higher limit, so that it can log its shutdown.
      const share = (writer.isStopping() ? 2 : 1) - (this.#behind.includes(name) ? HYSTERESIS : 0);
      // On a full disk, conmon discards the output, and a blocked container would gain nothing.
      const mayBlock = name === 'receiver' ? waitsForReceiver : error === undefined;
      return mayBlock && backlogBytes > share * BACKLOG_BYTES_MAX[name];
    });
    this.#behind = behind.map(([name]) => name);
    // A blocked conmon would not notice the container's exit.
    if (behind.length > 0 && writer.isRunning()) {
      writer.valve.block();
    } else if (writer.valve.isBlocking) {
      writer.valve.release();
    }
  }

  /** A burst that a healthy receiver will catch up with is not dropped. */
  #dropExcess(name: ConsumerName, consumer: SpoolConsumer, bufferBytes: number): void {
    const isStalled = name === 'receiver' && isSlow(consumer);
    this.#skip(consumer, isStalled ? bufferBytes : Math.max(bufferBytes, BACKLOG_BYTES_MAX.receiver));
  }

  /** Drops the backlog that rotation would delete anyway. A spool that has filled the disk would otherwise stay. */
  #limitFailingStore(): void {
    const store = this.#consumers.get('store');
    const capacityBytes = this.#options.sinks.get('store')?.capacityBytes;
    if (store?.error !== undefined && capacityBytes !== undefined) {
      this.#skip(store, Math.max(capacityBytes, BACKLOG_BYTES_MAX.store));
    }
  }

  #skip(consumer: SpoolConsumer, keptBytes: number): void {
    if (consumer.backlogBytes > keptBytes && !this.#skipping.has(consumer)) {
      this.#skipping.add(consumer);
      consumer
        .skip(keptBytes)
        .catch((err: unknown) => this.#options.log.debug({ err }, 'failed to drop log lines'))
        .finally(() => this.#skipping.delete(consumer));
    }
  }

  #checkDone(): void {
    const isIdle = [...this.#consumers.values()].every((consumer) => consumer.isIdle);
    if (isIdle && this.#writer === undefined && !this.#isClosed) {
      void this.close();
      this.#options.onDone();
    }
  }
}

const isSlow = ({ error, stalledMs }: SpoolConsumer): boolean => error !== undefined || stalledMs > SLOW_MS;

/** Error messages contain the address, which is masked for some roles. Codes do not. */
function codeOf(error: unknown): string {
  const code = error instanceof Error || isRecord(error) ? (error as { code?: unknown }).code : 'ETIMEDOUT';
  return typeof code === 'string' ? code : 'EIO';
}
