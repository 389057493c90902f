/** Splits netlink(7) datagrams into messages, and messages into attributes. */
const HEADER_BYTES = 16;
/** The upper two bits of an attribute's type are encoding flags. */
const TYPE_MASK = 0x3fff;

export interface NetlinkMessage {
  readonly type: number;
  readonly flags: number;
  /** In a response, the sequence number of the request. */
  readonly sequence: number;
  readonly body: Buffer;
}

export interface NetlinkAttribute {
  readonly value: Buffer;
  /** With its header and padding. */
  readonly bytes: Buffer;
}

export function messagesOf(datagram: Buffer): NetlinkMessage[] {
  const messages: NetlinkMessage[] = [];
  for (let offset = 0; offset + HEADER_BYTES <= datagram.length;) {
    const length = Math.max(HEADER_BYTES, datagram.readUInt32LE(offset));
    const body = datagram.subarray(offset + HEADER_BYTES, offset + length);
    const sequence = datagram.readUInt32LE(offset + 8);
    messages.push({
      type: datagram.readUInt16LE(offset + 4),
      flags: datagram.readUInt16LE(offset + 6),
      sequence,
      body,
    });
    offset += (length + 3) & ~3;
  }
  return messages;
}

/** Returns the attributes by type. The last of a repeated type wins. */
export function attributesOf(body: Buffer): Map<number, NetlinkAttribute> {
  const found = new Map<number, NetlinkAttribute>();
  for (let offset = 0; offset + 4 <= body.length;) {
    const length = body.readUInt16LE(offset);
    const end = offset + Math.max(4, (length + 3) & ~3);
    found.set(body.readUInt16LE(offset + 2) & TYPE_MASK, {
      value: body.subarray(offset + 4, offset + length),
      bytes: body.subarray(offset, end),
    });
    offset = end;
  }
  return found;
}
