import { PassThrough, type Readable } from 'node:stream';

import type { AgentMessage, StreamPart } from '@skep/wire';

/** Must be what the managers' side has: bytes that may be on their way without having been taken. */
const WINDOW_BYTES = 1024 * 1024;
const CREDIT_STEP_BYTES = WINDOW_BYTES / 4;
export const DATA_PART_BYTES = 64 * 1024;
/** What a log line or a sample counts for, besides its text. */
export const LINE_OVERHEAD_BYTES = 100;

/** Parts that came before anybody took input. Their bytes are bounded by the window, which the sender keeps to. */
const EARLY_PARTS_MAX = 10_000;

type PartBody = Omit<StreamPart, 't' | 'streamId'>;

/** One open stream: what was sent and not yet taken, and how to end it. */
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
  readonly #early: StreamPart[] = [];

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

  /** Who takes the manager's input, and first what has come until now: a command is typed into while it is being started. */
  set onInput(take: ((part: StreamPart) => void) | undefined) {
    this.#onInput = take;
    if (take !== undefined) {
      this.#early.splice(0).forEach(take);
    }
  }

  receive(part: StreamPart): void {
    if (part.credit !== undefined) {
      this.#credited(part.credit);
    } else if (this.#onInput !== undefined) {
      this.#onInput(part);
    } else if (this.#early.length < EARLY_PARTS_MAX) {
      this.#early.push(part);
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

  /** Sends, and resolves when the other side is not too far behind. */
  async write(body: PartBody, bytes: number): Promise<void> {
    this.#inFlightBytes += bytes;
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

  /** Input was taken: the manager may send as much more. */
  consumed(bytes: number): void {
    this.#consumedBytes += bytes;
    if (this.#consumedBytes >= CREDIT_STEP_BYTES) {
      this.post({ credit: this.#consumedBytes });
      this.#consumedBytes = 0;
    }
  }
}

/** What the manager sends, no faster than it is read. It breaks off when the stream does. */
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
  // Whoever reads it is told as well; here nobody would be.
  input.on('error', () => undefined);
  stream.abort.signal.addEventListener('abort', () => {
    input.destroy(new Error('the manager closed the stream'));
  });
  return input;
}

/** Sends all of a source, no faster than the manager takes it. A source that nobody takes any more is closed. */
export async function pump(
  stream: OpenStream,
  source: AsyncIterable<Buffer>,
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
