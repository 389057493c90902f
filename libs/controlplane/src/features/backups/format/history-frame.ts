/** The magic number of a zstd skippable frame. The frame length follows. */
const SKIPPABLE = 0x18_4d_2a_5e;
const MARK = Buffer.from('SKEPHIST');
const LENGTH_BYTES = 4;

/**
 * Encodes the history as a skippable frame that follows the compressed state. A trailer
 * locates it from the end.
 */
export function encodeHistoryFrame(history: Uint8Array): Buffer {
  const head = Buffer.alloc(2 * LENGTH_BYTES);
  head.writeUInt32LE(SKIPPABLE);
  head.writeUInt32LE(history.byteLength + LENGTH_BYTES + MARK.length, LENGTH_BYTES);
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32LE(history.byteLength);
  return Buffer.concat([head, history, length, MARK]);
}

/** Splits the state from the frame of {@link encodeHistoryFrame}, if there is one. */
export function splitHistory(packed: Buffer): { readonly state: Buffer; readonly history?: Buffer } {
  const end = packed.length - MARK.length - LENGTH_BYTES;
  if (end < 0 || !packed.subarray(end + LENGTH_BYTES).equals(MARK)) {
    return { state: packed };
  }
  const from = end - packed.readUInt32LE(end);
  const start = from - 2 * LENGTH_BYTES;
  if (start < 0 || packed.readUInt32LE(start) !== SKIPPABLE) {
    return { state: packed };
  }
  return { state: packed.subarray(0, start), history: packed.subarray(from, end) };
}
