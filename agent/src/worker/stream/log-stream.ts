import { sleep } from '@skep/io/timers';
import { isSwarmError } from '@skep/kernel';
import { LogMatcher, logLevelAfter, type LogFilter, type LogLevel } from '@skep/model/log-search';
import type { LogLine, StreamOpen } from '@skep/wire';

import type { ContainerApi, LogOptions, LogRecord } from '../../engine/api/container-api.ts';
import { toEpochNanoseconds } from '../../engine/api/log-time.ts';
import type { RetainedLogs } from '../retained-logs/retained-logs.ts';
import { DATA_PART_BYTES, LINE_OVERHEAD_BYTES, type OpenStream } from './open-stream.ts';

const LINES_PER_PART = 500;
const LINES_HOLD_MS = 20;
/** The protocol carries only complete lines. An unfinished one, such as a prompt, is sent after this much silence. */
const PARTIAL_LINE_HOLD_MS = 5000;
/** Poll interval for a container that has not started yet. */
const START_POLL_MS = 50;

type LogSelection = Omit<Extract<StreamOpen, { kind: 'containerLogs' }>, 'kind' | 'container'>;

export async function serveLogs(
  containers: Pick<ContainerApi, 'inspect' | 'logs' | 'logSearch'>,
  stream: OpenStream,
  { containerId, open }: { readonly containerId: string; readonly open: LogSelection },
): Promise<void> {
  if (open.follow) {
    await waitForStart(containers, containerId, stream.abort.signal);
  }
  await sendLogs(containers, stream, open, (options) => containers.logs(containerId, options));
}

/** Serves the logs of a task, whose container may be gone or may be removed at any moment. */
export async function serveTaskLogs(
  ports: {
    readonly containers: Pick<ContainerApi, 'inspect' | 'logSearch'>;
    readonly retainedLogs: Pick<RetainedLogs, 'read'>;
  },
  stream: OpenStream,
  {
    containerId,
    open,
  }: { readonly containerId: string | undefined; readonly open: LogSelection & { readonly taskId: string } },
): Promise<void> {
  if (open.follow && containerId !== undefined) {
    await waitForStart(ports.containers, containerId, stream.abort.signal).catch((error: unknown) => {
      if (!isSwarmError(error, 'not_found')) {
        throw error;
      }
    });
  }
  await sendLogs(ports.containers, stream, open, (options) =>
    ports.retainedLogs.read(open.taskId, containerId, options),
  );
}

async function sendLogs(
  containers: Pick<ContainerApi, 'logSearch'>,
  stream: OpenStream,
  open: LogSelection,
  read: (options: LogOptions) => AsyncIterable<LogRecord>,
): Promise<void> {
  const failed = new AbortController();
  const signal = AbortSignal.any([stream.abort.signal, failed.signal]);
  const records = read({
    follow: open.follow,
    partialLineHoldMs: PARTIAL_LINE_HOLD_MS,
    stdout: open.stdout,
    stderr: open.stderr,
    ...(open.tail < 0 ? {} : { tail: open.tail }),
    ...(open.sinceMs === undefined ? {} : { sinceMs: open.sinceMs }),
    ...(open.untilMs === undefined ? {} : { untilMs: open.untilMs }),
    signal,
  });
  const batch = new LineBatch(stream, open.filter && lineFilter(containers, open.filter, signal), () =>
    failed.abort(),
  );
  try {
    for await (const record of records) {
      if (signal.aborted) {
        return;
      }
      await batch.add(record);
    }
  } finally {
    await batch.flush();
  }
}

/** Waits until a container has started. Following the logs of a created container would end immediately. */
async function waitForStart(
  containers: Pick<ContainerApi, 'inspect'>,
  containerId: string,
  signal: AbortSignal,
): Promise<void> {
  const isWaiting = async (): Promise<boolean> =>
    (await containers.inspect(containerId)).state.status === 'created';
  while (!signal.aborted && (await isWaiting())) {
    await sleep(START_POLL_MS, { signal });
  }
}

type LineFilter = (lines: readonly LogLine[]) => Promise<LogLine[]>;

/** Returns a filter for the consecutive batches of one log. */
function lineFilter(
  containers: Pick<ContainerApi, 'logSearch'>,
  filter: LogFilter,
  signal: AbortSignal,
): LineFilter {
  const levels = new LogMatcher({ levels: filter.levels });
  let level: LogLevel | null = null;
  return async (lines) => {
    const candidates = lines.flatMap((line) => {
      level = logLevelAfter(level, line.text);
      return levels.matchesLevel(level) ? [{ line, level }] : [];
    });
    const texts = candidates.map(({ line }) => line.text);
    const hasPattern = (filter.pattern ?? '') !== '' && texts.length > 0;
    const matches = hasPattern ? await containers.logSearch.match(texts, filter, signal) : [];
    return candidates.flatMap((each, index) => {
      const marks = matches[index];
      return marks === null ? [] : [{ ...each.line, match: { level: each.level, marks: marks ?? [] } }];
    });
  };
}

/** Batches log lines, and flushes on a size limit or after a short delay. */
class LineBatch {
  readonly #stream: OpenStream;
  readonly #filter: LineFilter | undefined;
  readonly #onFailure: () => void;
  /** Keeps filtered batches in order. */
  #filtering: Promise<void> = Promise.resolve();
  #lines: LogLine[] = [];
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;

  /** @param onFailure called if a delayed flush fails. The next flush throws its error. */
  constructor(stream: OpenStream, filter: LineFilter | undefined, onFailure: () => void) {
    this.#stream = stream;
    this.#filter = filter;
    this.#onFailure = onFailure;
  }

  async add(record: LogRecord): Promise<void> {
    const text = record.data.toString('utf8').replace(/\n$/, '');
    if (text !== '' || record.isContinuation !== true) {
      this.#lines.push({ tsNs: toEpochNanoseconds(record.timestamp), stream: record.stream, text });
      this.#bytes += text.length + LINE_OVERHEAD_BYTES;
    }
    if (this.#lines.length >= LINES_PER_PART || this.#bytes >= DATA_PART_BYTES) {
      await this.flush();
    } else if (this.#lines.length > 0) {
      this.#timer ??= setTimeout(() => {
        this.flush().catch(this.#onFailure);
      }, LINES_HOLD_MS);
    }
  }

  async flush(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const [lines, bytes, filter] = [this.#lines, this.#bytes, this.#filter];
    this.#lines = [];
    this.#bytes = 0;
    if (filter === undefined) {
      await this.#write(lines, bytes);
      return;
    }
    this.#filtering = this.#filtering.then(async () => {
      const matches = await filter(lines);
      return this.#write(
        matches,
        matches.reduce((sum, { text }) => sum + text.length + LINE_OVERHEAD_BYTES, 0),
      );
    });
    await this.#filtering;
  }

  async #write(lines: LogLine[], bytes: number): Promise<void> {
    if (lines.length > 0) {
      await this.#stream.write({ lines }, bytes);
    }
  }
}
