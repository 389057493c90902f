import { SwarmError } from '@skep/kernel';
import {
  ByteReader,
  ByteWriter,
  decodeMessage,
  encodedBytesMax,
  writeMessage,
  type Message,
} from '@skep/raft';

/**
 * Frames between managers on `/raft`. A snapshot is streamed as a header, parts and an end marker, so that no single
 * frame blocks the connection.
 */
export type RaftFrame =
  | { readonly kind: 'messages'; readonly messages: readonly Message[] }
  | { readonly kind: 'snapshotBegin'; readonly message: Message; readonly sizeBytes: number }
  | { readonly kind: 'snapshotPart'; readonly data: Uint8Array }
  | { readonly kind: 'snapshotEnd' };

/** The index is the wire value: append only, never reorder. */
const KINDS = ['messages', 'snapshotBegin', 'snapshotPart', 'snapshotEnd'] as const;

/**
 * `control` carries votes, heartbeats and responses, and `bulk` entries and snapshots. This avoids head-of-line
 * blocking.
 */
export type LinkClass = 'control' | 'bulk';

export const RAFT_WIRE_VERSION = 1;
export const RAFT_FRAME_BYTES_MAX = 64 * 1024 * 1024;
export const SNAPSHOT_PART_BYTES = 256 * 1024;

export function linkClassOf(message: Message): LinkClass {
  return message.type === 'append' || message.type === 'snapshot' || message.type === 'forward'
    ? 'bulk'
    : 'control';
}

export function encodeRaftFrame(frame: RaftFrame): Uint8Array {
  const messages = frame.kind === 'messages' ? frame.messages : [];
  // Small frames share Node's buffer pool, and large ones are not zeroed first.
  const { buffer, byteOffset, length } = Buffer.allocUnsafe(
    messages.reduce((sum, message) => sum + encodedBytesMax(message), 64),
  );
  const writer = new ByteWriter(new Uint8Array(buffer, byteOffset, length));
  writer.byte(KINDS.indexOf(frame.kind));
  switch (frame.kind) {
    case 'messages':
      writer.list(messages, (message) => {
        writer.nested(() => {
          writeMessage(writer, message);
        });
      });
      break;
    case 'snapshotBegin':
      writer.nested(() => {
        writeMessage(writer, frame.message);
      });
      writer.uint(frame.sizeBytes);
      break;
    case 'snapshotPart':
      writer.bytes(frame.data);
      break;
    case 'snapshotEnd':
      break;
  }
  return writer.written;
}

/** @throws SwarmError `data_loss` for a malformed frame. */
export function decodeRaftFrame(bytes: Uint8Array): RaftFrame {
  const reader = new ByteReader(bytes);
  const kind = KINDS[reader.byte()];
  if (kind === undefined) {
    throw new SwarmError('data_loss', 'unknown raft frame type; the sender may run a newer version');
  }
  switch (kind) {
    case 'messages':
      return { kind, messages: reader.list(() => decodeMessage(reader.bytes())) };
    case 'snapshotBegin':
      return { kind, message: decodeMessage(reader.bytes()), sizeBytes: reader.uint() };
    case 'snapshotPart':
      return { kind, data: reader.bytes() };
    case 'snapshotEnd':
      return { kind };
  }
}
