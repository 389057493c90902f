import { SwarmError, errorMessage } from '@skep/kernel';

import { findFrame, frameAt, openFrame, type Sealer } from './frame.ts';
import { decodeRecords, type WalRecord } from './wal-record.ts';

const SEGMENT_NAME = /^(\d{16})\.wal$/;

export function segmentName(segmentNumber: number): string {
  return `${String(segmentNumber).padStart(16, '0')}.wal`;
}

/** The number in a segment's file name; undefined for any other file. */
export function segmentNumberOf(fileName: string): number | undefined {
  const match = SEGMENT_NAME.exec(fileName);
  return match === null ? undefined : Number(match[1]);
}

export interface SegmentContent {
  readonly records: readonly WalRecord[];
  /** The offset of the next frame. */
  readonly endOffset: number;
  readonly nextSequence: number;
  /** The size of a torn write that must be zeroed. Only in the last segment. */
  readonly tornBytes: number;
}

export interface SegmentReadOptions {
  readonly path: string;
  readonly keys: Sealer;
  /** The sequence of the first frame. Undefined for the oldest segment, which may start anywhere. */
  readonly firstSequence: number | undefined;
  /** Only the last segment can end in a torn write. */
  readonly isLast: boolean;
}

/**
 * Reads all frames of a segment. Each frame is durable before the next is written, so a corrupt frame followed by an
 * intact one is not a torn write. It is disk corruption, and its data may have been acknowledged.
 * @throws SwarmError `data_loss` with the location and a remedy.
 */
export function readSegment(file: Buffer, options: SegmentReadOptions): SegmentContent {
  const records: WalRecord[] = [];
  let offset = 0;
  let sequence = options.firstSequence;
  for (let frame = frameAt(file, offset); frame !== undefined; frame = frameAt(file, offset)) {
    if (sequence !== undefined && frame.sequence !== sequence) {
      throw corruptionError(options.path, offset, `record ${String(sequence)} is missing`);
    }
    try {
      records.push(...decodeRecords(openFrame(options.keys, 'wal', frame)));
    } catch (error) {
      throw corruptionError(options.path, offset, errorMessage(error));
    }
    sequence = frame.sequence + 1;
    offset = frame.endOffset;
  }
  const tornBytes = trailingBytes(file, offset);
  if (tornBytes > 0 && !options.isLast) {
    throw corruptionError(options.path, offset, 'a record is corrupt and later segments follow');
  }
  const later = tornBytes > 0 ? findFrame(file, offset + 1) : undefined;
  if (later !== undefined && later.frame.sequence >= (sequence ?? 0)) {
    throw corruptionError(options.path, offset, 'a record is corrupt and intact records follow it');
  }
  return { records, endOffset: offset, nextSequence: sequence ?? 1, tornBytes };
}

/** Returns the length of the data after `offset`, excluding the preallocated zeros. */
function trailingBytes(file: Buffer, offset: number): number {
  for (let end = file.length; end > offset; end -= 1) {
    if (file[end - 1] !== 0) {
      return end - offset;
    }
  }
  return 0;
}

function corruptionError(path: string, offset: number, reason: string): SwarmError {
  return new SwarmError(
    'data_loss',
    `the Raft log of this manager is corrupt: ${path}, byte ${String(offset)}: ${reason}. Nothing was changed. ` +
      'If a majority of the other managers is healthy, remove this manager from the cluster, delete its data ' +
      'directory and join it again; otherwise, restore the directory from a backup.',
    { details: { path, offset } },
  );
}
