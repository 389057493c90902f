import { SwarmError } from '@skep/kernel';
import type { Entry, HardState, SnapshotMeta } from '@skep/raft';

import type { LogPosition, WalRecord } from './wal-record.ts';

/** The log state that results from replaying WAL records. It is pure, so that any record order can be tested. */
export class LogImage {
  hardState: HardState = { term: 0, vote: 0, commit: 0 };
  /** The position before the first known entry. */
  #base: LogPosition | undefined;
  /** True if a snapshot replaced the earlier entries. Otherwise they were in removed segments. */
  #isBaseFixed = false;
  #entries: Entry[] = [];

  get last(): LogPosition {
    const entry = this.#entries.at(-1);
    return entry ?? this.#base ?? { logIndex: 0, term: 0 };
  }

  /** @throws SwarmError `data_loss` if the record is inconsistent with the earlier ones. */
  add(record: WalRecord): void {
    if (record.kind === 'reset' && record.position !== undefined) {
      this.#base = record.position;
      this.#isBaseFixed = true;
      this.#entries = [];
    }
    if (record.kind === 'start' && record.position !== undefined) {
      if (this.#base === undefined) {
        this.#base = record.position;
      } else if (this.last.logIndex !== record.position.logIndex || this.last.term !== record.position.term) {
        throw new SwarmError('data_loss', 'a segment does not start where the previous one ends');
      }
    }
    for (const entry of record.entries) {
      this.#put(entry);
    }
    this.hardState = record.hardState ?? this.hardState;
  }

  #put(entry: Entry): void {
    const baseIndex = this.#base?.logIndex ?? 0;
    const offset = entry.logIndex - baseIndex - 1;
    if (offset < 0 && this.#base !== undefined && !this.#isBaseFixed && entry.logIndex > 0) {
      // The segment was created after entries that were later replaced, and the earlier segments are removed. A
      // snapshot must cover them, or entriesAfter throws.
      this.#base = { logIndex: entry.logIndex, term: entry.term };
      this.#entries = [];
      return;
    }
    if (offset < 0 || offset > this.#entries.length) {
      throw new SwarmError('data_loss', `entry ${String(entry.logIndex)} is out of sequence`);
    }
    this.#entries.length = offset;
    this.#entries.push(entry);
  }

  #termAt(logIndex: number): number | undefined {
    if (this.#base?.logIndex === logIndex) {
      return this.#base.term;
    }
    return this.#entries[logIndex - (this.#base?.logIndex ?? 0) - 1]?.term;
  }

  /**
   * Returns the entries after `snapshot`. If the log lacks the snapshot's entry, a crash interrupted the installation
   * of the leader's snapshot, and the log is obsolete.
   * @throws SwarmError `data_loss` if there is a gap between the snapshot and the log.
   */
  entriesAfter(snapshot: SnapshotMeta | undefined): readonly Entry[] {
    const baseIndex = this.#base?.logIndex ?? 0;
    if (snapshot === undefined) {
      if (baseIndex > 0) {
        throw new SwarmError(
          'data_loss',
          `the log starts at index ${String(baseIndex + 1)} and there is no snapshot`,
        );
      }
      return this.#entries;
    }
    if (baseIndex > snapshot.logIndex) {
      throw new SwarmError(
        'data_loss',
        `the log starts after index ${String(baseIndex)}, but the newest snapshot is at index ${String(snapshot.logIndex)}`,
      );
    }
    return this.#contains(snapshot) ? this.#entries.slice(snapshot.logIndex - baseIndex) : [];
  }

  /**
   * Returns the reset record to write at startup if a crash occurred between saving a snapshot and resetting the log.
   * Without it, later entries would be out of sequence at the next start.
   */
  resetTo(snapshot: SnapshotMeta | undefined): WalRecord | undefined {
    if (snapshot === undefined || this.#contains(snapshot)) {
      return undefined;
    }
    const { logIndex, term } = snapshot;
    return { kind: 'reset', position: { logIndex, term }, entries: [], hardState: this.hardState };
  }

  #contains({ logIndex, term }: SnapshotMeta): boolean {
    return this.#termAt(logIndex) === term;
  }
}
