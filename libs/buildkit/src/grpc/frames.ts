import { GRPC, GrpcError } from './status.ts';

const HEADER_BYTES = 5;

/** Message size limit, far above anything that BuildKit's protocols send. */
export const MESSAGE_BYTES_MAX = 32 * 1024 * 1024;

/** Encodes an uncompressed, length-prefixed gRPC message. */
export function frameMessage(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(HEADER_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, HEADER_BYTES);
  return frame;
}

/** Splits a byte stream into gRPC messages. */
export class FrameReader {
  #chunks: Buffer[] = [];
  #size = 0;

  /** Returns the messages that `chunk` completes. @throws GrpcError for a compressed or oversized message. */
  push(chunk: Buffer): Buffer[] {
    this.#chunks.push(chunk);
    this.#size += chunk.length;
    const messages: Buffer[] = [];
    for (;;) {
      const length = this.#nextLength();
      if (length === undefined || this.#size < HEADER_BYTES + length) {
        return messages;
      }
      const bytes = this.#chunks.length === 1 ? (this.#chunks[0] ?? chunk) : Buffer.concat(this.#chunks);
      const end = HEADER_BYTES + length;
      messages.push(bytes.subarray(HEADER_BYTES, end));
      this.#chunks = end === bytes.length ? [] : [bytes.subarray(end)];
      this.#size -= end;
    }
  }

  /** Whether no partial message is buffered. */
  get isBetweenMessages(): boolean {
    return this.#size === 0;
  }

  #nextLength(): number | undefined {
    if (this.#size < HEADER_BYTES) {
      return undefined;
    }
    if ((this.#chunks[0]?.length ?? 0) < HEADER_BYTES) {
      this.#chunks = [Buffer.concat(this.#chunks)];
    }
    const [first] = this.#chunks;
    if (first?.[0] !== 0) {
      throw new GrpcError(GRPC.unimplemented, 'compressed messages are not supported');
    }
    const length = first.readUInt32BE(1);
    if (length > MESSAGE_BYTES_MAX) {
      throw new GrpcError(
        GRPC.resourceExhausted,
        `a message of ${String(length)} bytes is too large; the maximum is ${String(MESSAGE_BYTES_MAX)}`,
      );
    }
    return length;
  }
}
