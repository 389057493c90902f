import { entrySizeBytes, limitEntries } from '@skep/raft';

import type { WalRecord } from './wal-record.ts';

/**
 * Splits records into writes of about `limitBytes`, in order. A crash can leave any prefix of the writes, so no piece
 * may refer to a later one.
 */
export function splitWrites(
  records: readonly WalRecord[],
  limitBytes: number,
): readonly (readonly WalRecord[])[] {
  const parts: WalRecord[][] = [];
  let part: WalRecord[] = [];
  let remainingBytes = limitBytes;
  for (const record of records) {
    let start = 0;
    do {
      if (remainingBytes <= 0) {
        parts.push(part);
        part = [];
        remainingBytes = limitBytes;
      }
      const entries = limitEntries(record.entries, start, record.entries.length, remainingBytes);
      part.push(entries.length === record.entries.length ? record : pieceOf(record, start, entries));
      remainingBytes -= entries.reduce((sum, entry) => sum + entrySizeBytes(entry), 0);
      start += entries.length;
      if (start < record.entries.length) {
        remainingBytes = 0;
      }
    } while (start < record.entries.length);
  }
  return [...parts, part];
}

/** Returns a record with the entries of `record` from offset `start`. */
function pieceOf(record: WalRecord, start: number, entries: WalRecord['entries']): WalRecord {
  const { hardState } = record;
  const lastIndex = entries.at(-1)?.logIndex ?? 0;
  return {
    kind: start === 0 ? record.kind : 'append',
    position: start === 0 ? record.position : undefined,
    entries,
    // Every piece has the hard state, because an entry must never be stored without its term.
    hardState: hardState && { ...hardState, commit: Math.min(hardState.commit, lastIndex) },
  };
}
