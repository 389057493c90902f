import { sleep } from '@skep/io/timers';
import { isSwarmError } from '@skep/kernel';
import type { LogLine, StreamOpen } from '@skep/wire';

import type { ContainerApi, LogOptions, LogRecord } from '../../engine/api/container-api.ts';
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
  containers: Pick<ContainerApi, 'inspect' | 'logs'>,
  stream: OpenStream,
  { containerId, open }: { readonly containerId: string; readonly open: LogSelection },
): Promise<void> {
  if (open.follow) {
    await waitForStart(containers, containerId, stream.abort.signal);
  }
  await sendLogs(stream, open, (options) => containers.logs(containerId, options));
}

/** Serves the logs of a task, whose container may be gone or may be removed at any moment. */
export async function serveTaskLogs(
  ports: {
    readonly containers: Pick<ContainerApi, 'inspect'>;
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
  await sendLogs(stream, open, (options) => ports.retainedLogs.read(open.taskId, containerId, options));
}

async function sendLogs(
  stream: OpenStream,
  open: LogSelection,
  read: (options: LogOptions) => AsyncIterable<LogRecord>,
): Promise<void> {
  const { signal } = stream.abort;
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
  const batch = new LineBatch(stream);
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

/** Batches log lines, and flushes on a size limit or after a short delay. */
class LineBatch {
  readonly #stream: OpenStream;
  #lines: LogLine[] = [];
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(stream: OpenStream) {
    this.#stream = stream;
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
        void this.flush();
      }, LINES_HOLD_MS);
    }
  }

  async flush(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#lines.length > 0) {
      const lines = this.#lines;
      const bytes = this.#bytes;
      this.#lines = [];
      this.#bytes = 0;
      await this.#stream.write({ lines }, bytes);
    }
  }
}

/** Converts an RFC 3339 timestamp with up to nine fractional digits to nanoseconds since the epoch. */
export function toEpochNanoseconds(timestamp: string): string {
  const match = /^(.*?)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/.exec(timestamp);
  const seconds = Math.floor(Date.parse(`${match?.[1] ?? ''}${match?.[3] ?? ''}`) / 1000);
  if (Number.isNaN(seconds)) {
    return '0';
  }
  return `${String(seconds)}${(match?.[2] ?? '').padEnd(9, '0')}`;
}
