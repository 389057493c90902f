import { Mutex } from '@skep/io/concurrency';
import { processTimers, resolvesWithin, sleep } from '@skep/io/timers';
import { backoffMs, type BackoffPolicy } from '@skep/kernel';

import type { LogSpool, Position } from './log-spool.ts';
import { MessageSplitter, type Flush, type LogMessage } from './message-splitter.ts';

const SKIP_CHUNK_BYTES = 1024 ** 2;
/** How long a shutdown waits for a batch in progress, which would otherwise be repeated. */
const CLOSE_TIMEOUT_MS = 1000;
/** The distance from the end of a record's timestamp to its flag. */
const FLAG_DISTANCE = ' stdout '.length;

/** The destination of log messages. It holds one batch at a time. */
export interface LogSink {
  /** How much of the spool makes one batch. It must exceed conmon's records of 8 KiB. */
  readonly batchBytes: number;
  readonly backoff: BackoffPolicy;
  /** How much the sink keeps before it deletes the oldest messages, if it has a limit. */
  readonly capacityBytes?: number | undefined;
  /** Whether the sink gets a notice in place of dropped lines. */
  readonly marksDroppedLines?: boolean;
  /** The log file and its size after the last complete batch or checkpoint. */
  readonly file?: Position['file'];
  enqueue(messages: readonly LogMessage[]): void;
  /**
   * Writes the batch. After a failure, the next call continues with what is not known to have arrived. `checkpoint`
   * persists {@link file}, with the number of the batch's messages that are written.
   */
  flush(checkpoint: (written: number) => void): Promise<void>;
  close(): void;
}

interface ConsumerOptions {
  readonly spool: LogSpool;
  readonly sink: LogSink;
  readonly position: Position;
  readonly closesLinesAtExit: boolean;
  readonly commit: (position: Position) => void;
  readonly onDropped: (lines: number) => void;
  readonly onIdle: () => void;
}

/** Copies a spool to a sink in batches, and retries each batch until it succeeds. */
export class SpoolConsumer {
  /** Why the last attempt failed. */
  error: unknown;
  readonly #options: ConsumerOptions;
  readonly #splitter: MessageSplitter;
  readonly #reading = new Mutex();
  readonly #closing = new AbortController();
  #waiters: { readonly offset: number; readonly resolve: () => void }[] = [];
  /** The position after the last batch or skip. */
  #committed: Position;
  #offset: number;
  #running: Promise<void> | undefined;
  #isWoken = false;
  #flush: Flush | undefined;
  /** When the sink got the batch that it still holds. */
  #batchAtMs: number | undefined;
  #batchLines = 0;
  /** The messages that a successor would read again from the same position. Unfinished lines may grow meanwhile. */
  #repeatableMessages = 0;
  /** The persisted position is beyond the batch that the sink holds, so a successor will not repeat it. */
  #isBatchSkipped = false;
  /** The dropped lines for which the sink has not got a notice. */
  #unmarkedLines: number;

  constructor(options: ConsumerOptions) {
    this.#options = options;
    this.#committed = options.position;
    this.#offset = options.position.offset;
    this.#unmarkedLines = options.position.dropped ?? 0;
    this.#splitter = new MessageSplitter(options.position.open, options.closesLinesAtExit);
  }

  /** The measured output that has not been read. */
  get backlogBytes(): number {
    return Math.max(0, this.#options.spool.size - this.#offset);
  }

  /** How long the sink has held its batch. */
  get stalledMs(): number {
    return this.#batchAtMs === undefined ? 0 : performance.now() - this.#batchAtMs;
  }

  get hasBatch(): boolean {
    return this.#batchAtMs !== undefined;
  }

  get isIdle(): boolean {
    return this.#running === undefined;
  }

  /** Processes the measured output. `flush` applies at its end. */
  wake(flush?: Flush): void {
    this.#flush = this.#flush === 'all' ? 'all' : flush;
    this.#isWoken = true;
    if (!this.#closing.signal.aborted) {
      this.#running ??= this.#run();
    }
  }

  /** Resolves once the measured output is in the sink, or the sink fails. */
  async caughtUp(): Promise<void> {
    if (!this.isIdle && this.error === undefined) {
      await new Promise<void>((resolve) => this.#waiters.push({ offset: this.#options.spool.size, resolve }));
    }
  }

  /** Drops the oldest unread output, until at most `keptBytes` remain. */
  skip(keptBytes: number): Promise<void> {
    return this.#reading.run(async () => {
      const { spool, sink, onDropped } = this.#options;
      const target = spool.size - keptBytes;
      while (this.#offset < target) {
        const text = await spool.read(this.#offset, SKIP_CHUNK_BYTES);
        const skipped = skipRecords(text, target - this.#offset);
        if (skipped.bytes === 0 || this.#closing.signal.aborted) {
          break;
        }
        this.#offset += skipped.bytes;
        this.#isBatchSkipped = this.hasBatch;
        const lines = skipped.lines + this.#splitter.reset();
        this.#unmarkedLines += sink.marksDroppedLines === true ? lines : 0;
        onDropped(lines);
        this.#commit();
      }
    });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    if (this.#running !== undefined) {
      await resolvesWithin(this.#running, CLOSE_TIMEOUT_MS);
    }
    this.#options.sink.close();
    if (this.#isBatchSkipped) {
      this.#isBatchSkipped = false;
      this.#options.onDropped(this.#batchLines);
    }
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    for (let retry = 0; this.#isWoken && !signal.aborted; retry = this.error === undefined ? 0 : retry + 1) {
      try {
        await this.#copyBatch();
        this.error = undefined;
      } catch (error: unknown) {
        this.error = error;
        this.#isWoken = true;
        this.#notify(Infinity);
        const delayMs = backoffMs(retry, this.#options.sink.backoff, Math.random);
        await sleep(delayMs, { signal, timers: processTimers });
      }
    }
    this.#running = undefined;
    this.#notify(Infinity);
    this.#options.onIdle();
  }

  async #copyBatch(): Promise<void> {
    if (this.#batchAtMs === undefined) {
      this.#isWoken = false;
      await this.#reading.run(() => this.#readBatch());
    }
    if (!this.hasBatch) {
      return;
    }
    await this.#options.sink.flush((written) => this.#checkpoint(written));
    this.#batchAtMs = undefined;
    this.#isBatchSkipped = false;
    this.#isWoken = true;
    this.#commit();
    this.#notify(this.#offset);
  }

  /** Passes the next messages to the sink. They are a batch if the position has changed. */
  async #readBatch(): Promise<void> {
    const { spool, sink } = this.#options;
    const { size, isComplete } = spool;
    // The file is shorter only if someone has truncated it.
    this.#offset = this.#offset > size ? 0 : this.#offset;
    const text = await spool.read(this.#offset, sink.batchBytes);
    const isAtEnd = this.#offset + text.length >= size;
    const complete = text.lastIndexOf('\n') + 1;
    // No newline will follow a hole, or a record that a full disk has cut short.
    const isDamaged = (isAtEnd && isComplete) || (complete === 0 && text.length === sink.batchBytes);
    const length = isDamaged ? text.length : complete;
    const hadOpenLines = this.#splitter.openLines().length > 0;
    const messages = this.#splitter.add(length > complete ? `${text}\n` : text);
    this.#markDroppedLines(messages);
    messages.splice(0, this.#committed.written ?? 0);
    this.#repeatableMessages = messages.length;
    this.#offset += length;
    const flush = isComplete ? 'exit' : this.#flush;
    if (isAtEnd && flush !== undefined) {
      messages.push(...this.#splitter.flush(flush));
      this.#flush = undefined;
    }
    sink.enqueue(messages);
    if (length > 0 || messages.length > 0 || (isComplete && hadOpenLines)) {
      this.#batchAtMs = performance.now();
      this.#batchLines = messages.reduce((sum, { part }) => sum + (part?.isLast === false ? 0 : 1), 0);
    }
  }

  /** Prepends the notice. Its count is a minimum, because a restart also loses the batch that the sink held. */
  #markDroppedLines(messages: LogMessage[]): void {
    const [next] = messages;
    if (this.#unmarkedLines > 0 && next !== undefined) {
      const lines =
        this.#unmarkedLines === 1 ? '1 log line was' : `${String(this.#unmarkedLines)} log lines were`;
      const bytes = `skep: at least ${lines} dropped here, because the node could not store the output in time`;
      messages.unshift({ stream: 'stderr', time: next.time, bytes });
      this.#unmarkedLines = 0;
    }
  }

  #commit(): void {
    const { file } = this.#options.sink;
    const dropped = this.#unmarkedLines > 0 ? this.#unmarkedLines : undefined;
    this.#committed = { offset: this.#offset, open: this.#splitter.openLines(), dropped, file };
    this.#options.commit(this.#committed);
  }

  #checkpoint(writtenOfBatch: number): void {
    const { written = 0 } = this.#committed;
    const added = this.#isBatchSkipped ? 0 : Math.min(writtenOfBatch, this.#repeatableMessages);
    this.#options.commit({ ...this.#committed, written: written + added, file: this.#options.sink.file });
  }

  #notify(offset: number): void {
    const due = this.#waiters.filter((waiter) => waiter.offset < offset);
    this.#waiters = this.#waiters.filter((waiter) => waiter.offset >= offset);
    for (const { resolve } of due) {
      resolve();
    }
  }
}

/** Measures the complete lines that start in the first `bytesMin` of `text`, as far as `text` has their records. */
function skipRecords(text: string, bytesMin: number): { bytes: number; lines: number } {
  let [bytes, lines, isInLine] = [0, 0, false];
  for (
    let end = text.indexOf('\n');
    end !== -1 && (bytes < bytesMin || isInLine);
    end = text.indexOf('\n', bytes)
  ) {
    const flag = end - bytes > FLAG_DISTANCE ? text[text.indexOf(' ', bytes) + FLAG_DISTANCE] : undefined;
    lines += flag === 'F' ? 1 : 0;
    isInLine = flag === 'P';
    bytes = end + 1;
  }
  return { bytes, lines };
}
