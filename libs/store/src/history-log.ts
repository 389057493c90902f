import { decodeCbor, encodeCbor } from '@skep/kernel';
import type { HistoryEntry } from '@skep/model';

import { deepFreeze } from './freeze.ts';

/** Maximum number of history records retained for projection. The oldest are dropped first. */
export const HISTORY_MAX = 20_000;

/** The number of records per pack. */
const PACK_MAX = 256;

interface Pack {
  readonly bytes: Uint8Array;
  readonly count: number;
  readonly lastLogIndex: number;
}

/**
 * The state's history records, oldest first. Most were projected long ago and are retained only for a database that is
 * unavailable, so they are packed as CBOR, which takes a third of the memory.
 */
export class HistoryLog {
  #packs: Pack[] = [];
  /** The number of dropped records at the start of the first pack. */
  #skipped = 0;
  #latest: HistoryEntry[] = [];
  #length = 0;
  #firstId: string | undefined;

  get length(): number {
    return this.#length;
  }

  /** Empty if there are no records. */
  get firstId(): string {
    const [first] = this.#firstId === undefined ? this.after(-1, 1) : [];
    this.#firstId ??= first?.id ?? '';
    return this.#firstId;
  }

  /** Empty if there are no records. */
  get lastId(): string {
    return this.#latest.at(-1)?.id ?? '';
  }

  append(entries: readonly HistoryEntry[]): void {
    if (entries.length === 0) {
      return;
    }
    for (const entry of entries) {
      // Pack before pushing, so that the last record is always unpacked.
      if (this.#latest.length === PACK_MAX) {
        this.#pack();
      }
      this.#latest.push(entry);
    }
    this.#length += entries.length;
    this.#firstId = this.#firstId === '' ? undefined : this.#firstId;
    if (this.#length > HISTORY_MAX * 1.1) {
      this.#drop(this.#length - HISTORY_MAX);
    }
  }

  /** Drops the records up to a log index. */
  trim(upToLogIndex: number): void {
    const retainedCount = this.after(upToLogIndex, this.#length).length;
    this.#drop(this.#length - retainedCount);
  }

  /** Returns up to `limit` records whose log index is greater than `logIndex`. */
  after(logIndex: number, limit: number): HistoryEntry[] {
    const found: HistoryEntry[] = [];
    for (const part of this.#parts(logIndex)) {
      for (const entry of part) {
        if (found.length >= limit) {
          return found;
        }
        if (entry.logIndex > logIndex) {
          found.push(entry);
        }
      }
    }
    return found;
  }

  /** Returns all records, and decodes one pack at a time. */
  batches(): Iterable<readonly HistoryEntry[]> {
    return this.#parts(-1);
  }

  /** Returns a copy that later changes do not affect. */
  copy(): HistoryLog {
    const copy = new HistoryLog();
    copy.#packs = [...this.#packs];
    copy.#skipped = this.#skipped;
    copy.#latest = [...this.#latest];
    copy.#length = this.#length;
    return copy;
  }

  *#parts(afterLogIndex: number): Iterable<readonly HistoryEntry[]> {
    for (const [position, pack] of this.#packs.entries()) {
      if (pack.lastLogIndex > afterLogIndex) {
        const entries = unpack(pack);
        yield position === 0 ? entries.slice(this.#skipped) : entries;
      }
    }
    yield this.#latest;
  }

  #pack(): void {
    const entries = this.#latest;
    const lastLogIndex = entries.at(-1)?.logIndex ?? 0;
    // Copy the bytes, because the encoder's buffer may be larger.
    this.#packs.push({ bytes: encodeCbor(entries).slice(), count: entries.length, lastLogIndex });
    this.#latest = [];
  }

  #drop(count: number): void {
    this.#length -= count;
    this.#skipped += count;
    this.#firstId = undefined;
    let [first] = this.#packs;
    while (first !== undefined && this.#skipped >= first.count) {
      this.#skipped -= first.count;
      this.#packs.shift();
      [first] = this.#packs;
    }
    if (first === undefined) {
      this.#latest = this.#latest.slice(this.#skipped);
      this.#skipped = 0;
    }
  }
}

function unpack({ bytes }: Pack): HistoryEntry[] {
  return deepFreeze(decodeCbor(bytes) as HistoryEntry[]);
}
