import { SwarmError } from '@skep/kernel';
import {
  ByteReader,
  ByteWriter,
  entrySizeBytes,
  readEntry,
  readHardState,
  writeEntry,
  writeHardState,
  type Entry,
  type HardState,
} from '@skep/raft';

/** A log index and the term of its entry. */
export interface LogPosition {
  readonly logIndex: number;
  readonly term: number;
}

/** A WAL record. Its fields take effect in this order: position, entries, hard state. */
export interface WalRecord {
  /**
   * `start`: the first record of a segment, with the end of the previous one. `reset`: a snapshot replaced the log,
   * which continues after `position`. `append`: any other record.
   */
  readonly kind: 'append' | 'start' | 'reset';
  readonly position: LogPosition | undefined;
  /** Each entry replaces what is stored at and after its index. */
  readonly entries: readonly Entry[];
  readonly hardState: HardState | undefined;
}

/** The index is the on-disk value: append only, never reorder. */
const KINDS = ['append', 'start', 'reset'] as const;

/** Encodes records as the payload of one frame. A given `writer` is cleared and reused. */
export function encodeRecords(records: readonly WalRecord[], writer = new ByteWriter()): Uint8Array {
  writer.clear(records.reduce((sum, record) => sum + estimateSize(record), 0));
  for (const record of records) {
    writer.byte(KINDS.indexOf(record.kind));
    if (record.position !== undefined) {
      writer.uint(record.position.logIndex);
      writer.uint(record.position.term);
    }
    writer.list(record.entries, (entry) => {
      writeEntry(writer, entry);
    });
    writer.flag(record.hardState !== undefined);
    if (record.hardState !== undefined) {
      writeHardState(writer, record.hardState);
    }
  }
  return writer.written;
}

function estimateSize({ entries }: WalRecord): number {
  return entries.reduce((sum, entry) => sum + entrySizeBytes(entry), 64);
}

/** @throws SwarmError `data_loss` for malformed records. */
export function decodeRecords(bytes: Uint8Array): readonly WalRecord[] {
  const reader = new ByteReader(bytes);
  const records: WalRecord[] = [];
  while (reader.remainingBytes > 0) {
    const kind = KINDS[reader.byte()];
    if (kind === undefined) {
      throw new SwarmError(
        'data_loss',
        'unknown log record type; it may have been written by a newer version',
      );
    }
    const position = kind === 'append' ? undefined : { logIndex: reader.uint(), term: reader.uint() };
    const entries = reader.list(() => readEntry(reader));
    const hardState = reader.flag() ? readHardState(reader) : undefined;
    records.push({ kind, position, entries, hardState });
  }
  return records;
}
