import type { Writable } from 'node:stream';

import { errorMessageLine, progressMessage, type ProgressMessage } from '@skep/docker-api';
import { errorMessage, isSwarmError } from '@skep/kernel';

import type { TransferProgress } from '../../engine/api/image-api.ts';
import type { Exchange } from './exchange.ts';

/** Minimum interval between two progress updates of a layer. */
const BYTES_INTERVAL_MS = 100;

/**
 * Streams the progress of a transfer as JSON lines. The HTTP status is sent with the first line. An earlier error
 * becomes a normal error response, and a later one is reported in the stream. Progress updates are throttled, and
 * dropped for a slow client.
 */
export class ProgressStream {
  readonly #exchange: Exchange;
  readonly #isQuiet: boolean;
  readonly #lastBytesMs = new Map<string, number>();
  #stream: Writable | undefined;

  constructor(exchange: Exchange, options: { readonly isQuiet?: boolean } = {}) {
    this.#exchange = exchange;
    this.#isQuiet = options.isQuiet ?? false;
  }

  readonly onProgress = (progress: TransferProgress): void => {
    if (!this.#isQuiet && this.#isDue(progress)) {
      this.write(progressMessage(progress));
    }
  };

  #isDue({ id, currentBytes, totalBytes, status }: TransferProgress): boolean {
    if (currentBytes === undefined || currentBytes === totalBytes) {
      return true;
    }
    const key = `${id} ${status}`;
    const nowMs = Date.now();
    const lastMs = this.#lastBytesMs.get(key);
    if (lastMs !== undefined && nowMs - lastMs < BYTES_INTERVAL_MS) {
      return false;
    }
    this.#lastBytesMs.set(key, nowMs);
    return this.#stream?.writableNeedDrain !== true;
  }

  /** Sends the HTTP status. Later errors are reported in the stream. */
  readonly open = (): Writable => (this.#stream ??= this.#exchange.startStream('application/json'));

  write(message: ProgressMessage): void {
    const stream = this.open();
    if (!stream.destroyed) {
      stream.write(`${JSON.stringify(message)}\r\n`);
    }
  }

  /** Like {@link write}, but returns a promise while the stream needs to drain. */
  writeAll(message: ProgressMessage): void | Promise<void> {
    this.write(message);
    const stream = this.#stream;
    if (stream === undefined || stream.destroyed || !stream.writableNeedDrain) {
      return undefined;
    }
    return new Promise((resolve) => {
      stream.once('drain', resolve).once('close', resolve);
    });
  }

  /** Runs `transfer`, then ends the stream. @throws the error of `transfer`, if nothing has been written yet. */
  async run(transfer: () => Promise<void>): Promise<void> {
    try {
      await transfer();
    } catch (error) {
      if (this.#stream === undefined) {
        throw error;
      }
      if (!isSwarmError(error, 'cancelled')) {
        const code = isSwarmError(error) ? error.details['exitCode'] : undefined;
        this.write(errorMessageLine(errorMessage(error), typeof code === 'number' ? code : undefined));
      }
    }
    this.open().end();
  }
}
