/** Largest DNS message (RFC 1035 4.2.2: a 16-bit length). */
export const DNS_MESSAGE_BYTES_MAX = 65_535;

/** Prefixes a message with its two-byte length for TCP (RFC 1035 4.2.2). */
export function withLength(message: Buffer): Buffer {
  const framed = Buffer.alloc(message.length + 2);
  framed.writeUInt16BE(message.length, 0);
  message.copy(framed, 2);
  return framed;
}

/** Splits a TCP stream into messages. Buffers at most one incomplete message. */
export class MessageSplitter {
  #pending: Buffer = Buffer.alloc(0);

  push(data: Buffer): Buffer[] {
    this.#pending = Buffer.concat([this.#pending, data]);
    const messages: Buffer[] = [];
    while (this.#pending.length >= 2) {
      const length = this.#pending.readUInt16BE(0);
      if (this.#pending.length < length + 2) {
        break;
      }
      messages.push(this.#pending.subarray(2, length + 2));
      this.#pending = this.#pending.subarray(length + 2);
    }
    return messages;
  }
}
