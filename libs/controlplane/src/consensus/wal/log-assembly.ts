import { SwarmError, errorMessage } from '@skep/kernel';

import type { Sealer } from './frame.ts';
import { LogImage } from './log-image.ts';
import { readSegment, segmentName } from './segment.ts';
import type { LogPosition } from './wal-record.ts';

export interface SegmentFile {
  readonly number: number;
  readonly path: string;
  readonly read: () => Buffer;
}

export interface Segment {
  readonly number: number;
  /** The end of the log when the segment was created. */
  readonly start: LogPosition;
}

/** The replayed contents of a WAL, and its next write position. */
export interface LoadedLog {
  readonly image: LogImage;
  readonly segments: readonly Segment[];
  readonly nextSequence: number;
  /** For the last segment: the offset of the next frame, the file size, and the size of a torn write. */
  readonly endOffset: number;
  readonly fileBytes: number;
  readonly tornBytes: number;
}

/**
 * Replays the segments of a WAL in order.
 * @throws SwarmError `data_loss` if anything but the tail of the last segment is corrupt.
 */
export function assembleLog(files: readonly SegmentFile[], keys: Sealer): LoadedLog {
  const image = new LogImage();
  const segments: Segment[] = [];
  let last = { nextSequence: 1, endOffset: 0, fileBytes: 0, tornBytes: 0 };
  for (const [i, { number, path, read }] of files.entries()) {
    if (i > 0 && number !== (files[i - 1]?.number ?? 0) + 1) {
      throw new SwarmError('data_loss', `segment ${segmentName(number - 1)} is missing before ${path}`);
    }
    const file = read();
    const content = readSegment(file, {
      path,
      keys,
      firstSequence: i === 0 ? undefined : last.nextSequence,
      isLast: i === files.length - 1,
    });
    const { endOffset, tornBytes } = content;
    const nextSequence = content.records.length > 0 || i === 0 ? content.nextSequence : last.nextSequence;
    segments.push({ number, start: startOf(content.records[0]?.position, image.last) });
    try {
      content.records.forEach((record) => {
        image.add(record);
      });
    } catch (error) {
      throw new SwarmError('data_loss', `${path}: ${errorMessage(error)}`, { cause: error });
    }
    last = { nextSequence, endOffset, fileBytes: file.length, tornBytes };
  }
  return { image, segments, ...last };
}

function startOf(found: LogPosition | undefined, before: LogPosition): LogPosition {
  return found ?? { logIndex: before.logIndex, term: before.term };
}
