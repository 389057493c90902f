import { SwarmError } from '@skep/kernel';

/** The position of a record in the history. Record IDs and pagination cursors encode it as `123.4`. */
export interface HistoryPosition {
  readonly logIndex: bigint;
  readonly seq: number;
}

/** Returns the `next` cursor of a page if there are more items. */
export function nextOf(last: string | number | undefined, hasMore: boolean): { next?: string } {
  return hasMore && last !== undefined ? { next: String(last) } : {};
}

/** @throws SwarmError `invalid_argument`. */
export function parseCursor(text: string): HistoryPosition {
  const match = /^(\d{1,18})\.(\d{1,9})$/.exec(text);
  if (match === null) {
    throw badCursor();
  }
  return { logIndex: BigInt(match[1] ?? '0'), seq: Number(match[2]) };
}

/** Parses the cursor of a list of revisions. @throws SwarmError `invalid_argument`. */
export function parseRevisionCursor(text: string): number {
  if (!Number.isSafeInteger(Number(text))) {
    throw badCursor();
  }
  return Number(text);
}

function badCursor(): SwarmError {
  return new SwarmError('invalid_argument', 'invalid cursor; use the one returned by the previous page');
}
