import { PassThrough, type Readable } from 'node:stream';

import { trackCopiedBytes } from '@skep/io/buffer-gc';
import type { AgentMessage, StreamPart } from '@skep/wire';

/** The flow control window: the maximum of unacknowledged bytes. It must match the manager's. */
const WINDOW_BYTES = 1024 * 1024;
const CREDIT_STEP_BYTES = WINDOW_BYTES / 4;
export const DATA_PART_BYTES = 64 * 1024;
/** Bytes charged for each log line or sample, in addition to its text. */
export const LINE_OVERHEAD_BYTES = 100;

/** Limit for input parts that arrive before a handler is set. The window bounds their total size. */
const BUFFERED_PARTS_MAX = 10_000;

type PartBody = Omit<StreamPart, 't' | 'streamId'>;

/** One multiplexed stream of the session, with credit-based flow control. */
export class OpenStream {
  readonly id: number;
  readonly abort = new AbortController();
  /** The manager closed the stream, as opposed to a lost session. */
  isCancelled = false;
  readonly #send: (message: AgentMessage) => void;
  #inFlightBytes = 0;
  #consumedBytes = 0;
  /** Writers that wait for credit: stdout and stderr share one window. */
  readonly #waiting: (() => void)[] = [];
  #onInput: ((part: StreamPart) => void) | undefined;
  readonly #buffered: StreamPart[] = [];

  constructor(id: number, send: (message: AgentMessage) => void) {
    this.id = id;
    this.#send = send;
    this.abort.signal.addEventListener('abort', () => {
      this.#wake();
    });
  }

  get onInput(): ((part: StreamPart) => void) | undefined {
    return this.#onInput;
  }

  /** Sets the input handler and replays buffered input, which can arrive while a command is starting. */
  set onInput(handler: ((part: StreamPart) => void) | undefined) {
    this.#onInput = handler;
    if (handler !== undefined) {
      this.#buffered.splice(0).forEach(handler);
    }
  }

  receive(part: StreamPart): void {
    trackCopiedBytes(part.data?.byteLength ?? 0);
    if (part.credit !== undefined) {
      this.#credited(part.credit);
    } else if (this.#onInput !== undefined) {
      this.#onInput(part);
    } else if (this.#buffered.length < BUFFERED_PARTS_MAX) {
      this.#buffered.push(part);
    } else if (!this.abort.signal.aborted) {
      const message =
        'too much input arrived before the command started: send it in larger chunks, or wait until the command is running';
      this.post({ error: { code: 'resource_exhausted', message } });
      this.abort.abort();
    }
  }

  post(body: PartBody): void {
    if (!this.abort.signal.aborted) {
      this.#send({ ...body, t: 'stream', streamId: this.id });
    }
  }

  /** Sends a part, and applies backpressure while the window is full. */
  async write(body: PartBody, bytes: number): Promise<void> {
    this.#inFlightBytes += bytes;
    trackCopiedBytes(bytes);
    this.post(body);
    while (this.#inFlightBytes >= WINDOW_BYTES && !this.abort.signal.aborted) {
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve);
      });
    }
  }

  #credited(bytes: number): void {
    this.#inFlightBytes = Math.max(0, this.#inFlightBytes - bytes);
    this.#wake();
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) {
      resolve();
    }
  }

  /** Records consumed input, and returns credit to the manager in steps. */
  consumed(bytes: number): void {
    this.#consumedBytes += bytes;
    if (this.#consumedBytes >= CREDIT_STEP_BYTES) {
      this.post({ credit: this.#consumedBytes });
      this.#consumedBytes = 0;
    }
  }
}

/** Returns the stream's input as a Readable with backpressure. It fails if the stream is aborted. */
export function inputOf(stream: OpenStream): Readable {
  const input = new PassThrough();
  stream.onInput = ({ channel, data, end }) => {
    if (data !== undefined && channel === 'stdin') {
      input.write(data, () => {
        stream.consumed(data.byteLength);
      });
    }
    if (end === true) {
      input.end();
    }
  };
  // Avoid an unhandled error event. The reader still receives the error.
  input.on('error', () => undefined);
  stream.abort.signal.addEventListener('abort', () => {
    input.destroy(new Error('the manager closed the stream'));
  });
  return input;
}

/** Sends a source with backpressure. Stops and closes the source if the stream is aborted. */
export async function pump(
  stream: OpenStream,
  source: AsyncIterable<Buffer> | Iterable<Buffer>,
  channel: 'stdout' | 'stderr',
): Promise<void> {
  for await (const chunk of source) {
    for (let offset = 0; offset < chunk.byteLength; offset += DATA_PART_BYTES) {
      if (stream.abort.signal.aborted) {
        return;
      }
      const data = new Uint8Array(chunk.subarray(offset, offset + DATA_PART_BYTES));
      await stream.write({ channel, data }, data.byteLength);
    }
  }
}
