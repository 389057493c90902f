/** No further frame is passed to the socket while it has this many bytes to write. */
export const WRITE_BYTES_MAX = 32 * 1024;

export interface FrameSocket {
  /** Calls `onDone` when the frame is written or has failed. */
  send(frame: Uint8Array, onDone: () => void): void;
}

/**
 * Passes frames to a TLS socket a few at a time. Node.js encrypts all queued data at once, and keeps a buffer of that
 * size for as long as the connection lasts: after one burst to each of 500 nodes, 600 MB.
 */
export class PacedWriter {
  readonly #socket: FrameSocket;
  readonly #onWritten: (bytes: number) => void;
  readonly #queue: Uint8Array[] = [];
  #queuedBytes = 0;
  #writingBytes = 0;

  constructor(socket: FrameSocket, onWritten: (bytes: number) => void) {
    this.#socket = socket;
    this.#onWritten = onWritten;
  }

  get unwrittenBytes(): number {
    return this.#queuedBytes + this.#writingBytes;
  }

  write(frame: Uint8Array): void {
    this.#queue.push(frame);
    this.#queuedBytes += frame.length;
    this.#writeUpTo(WRITE_BYTES_MAX);
  }

  /** Passes all frames to the socket, so that they precede its close frame. */
  flush(): void {
    this.#writeUpTo(Infinity);
  }

  #writeUpTo(limitBytes: number): void {
    while (this.#writingBytes < limitBytes) {
      const frame = this.#queue.shift();
      if (frame === undefined) {
        return;
      }
      const { length } = frame;
      this.#queuedBytes -= length;
      this.#writingBytes += length;
      this.#socket.send(frame, () => {
        this.#writingBytes -= length;
        this.#onWritten(length);
        this.#writeUpTo(WRITE_BYTES_MAX);
      });
    }
  }
}
