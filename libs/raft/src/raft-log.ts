import { assert, present } from '@skep/kernel';

import { entrySizeBytes, limitEntries, type Entry } from './entry.ts';
import type { Snapshot, SnapshotMeta } from './snapshot.ts';

/**
 * The in-memory log since the last compaction. Its indexes satisfy base <= applied <= commit <= last, and stable <=
 * persisting <= last.
 * `applied`: delivered to the application. `stable`: durable on this member. `persisting`: given to the host to write.
 * Later entries go into the next `Ready`.
 */
export class RaftLog {
  #entries: Entry[];
  #baseIndex: number;
  #baseTerm: number;
  #commit: number;
  #applied: number;
  #stable: number;
  #persisting: number;
  /** The last index of each in-flight write, oldest first. Lowered when the log is truncated. */
  readonly #writes: number[] = [];
  #snapshotMeta: SnapshotMeta | undefined;
  #snapshotData: Uint8Array = new Uint8Array(0);
  /** A snapshot from the leader that is not durable yet. */
  #pendingSnapshot: Snapshot | undefined;
  #isSnapshotWriteStarted = false;

  constructor(base: SnapshotMeta | undefined, entries: readonly Entry[], commit: number) {
    this.#baseIndex = base?.logIndex ?? 0;
    this.#baseTerm = base?.term ?? 0;
    this.#snapshotMeta = base;
    this.#entries = [...entries];
    const last = this.lastIndex;
    entries.forEach((entry, i) => {
      assert(
        entry.logIndex === this.#baseIndex + 1 + i,
        'stored entries must follow each other without a gap',
      );
    });
    assert(commit <= last, `commit ${String(commit)} lies beyond the last stored entry ${String(last)}`);
    this.#commit = Math.max(commit, this.#baseIndex);
    this.#applied = this.#baseIndex;
    this.#stable = last;
    this.#persisting = last;
  }

  get firstIndex(): number {
    return this.#baseIndex + 1;
  }

  get lastIndex(): number {
    return this.#baseIndex + this.#entries.length;
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#baseTerm;
  }

  get commit(): number {
    return this.#commit;
  }

  get applied(): number {
    return this.#applied;
  }

  /** The last index that is durable on this member. */
  get stable(): number {
    return this.#stable;
  }

  get hasPendingSnapshot(): boolean {
    return this.#pendingSnapshot !== undefined;
  }

  /** The newest snapshot that can be sent to a follower. */
  get snapshot(): Snapshot | undefined {
    return this.#snapshotMeta === undefined
      ? undefined
      : { meta: this.#snapshotMeta, data: this.#snapshotData };
  }

  /** Returns the term of the entry at `logIndex`, or undefined if it is compacted or beyond the log. */
  termAt(logIndex: number): number | undefined {
    if (logIndex === this.#baseIndex) {
      return this.#baseTerm;
    }
    return this.#entries[logIndex - this.firstIndex]?.term;
  }

  matches(logIndex: number, term: number): boolean {
    return this.termAt(logIndex) === term;
  }

  /** Whether a candidate's log is at least as up-to-date as this one (paper, section 5.4.1). */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /** Returns the entries in [from, to], up to `limitBytes` but at least one. The range must not be compacted. */
  slice(from: number, to: number, limitBytes: number): readonly Entry[] {
    assert(from >= this.firstIndex && to <= this.lastIndex, 'log range is not in memory');
    return limitEntries(this.#entries, from - this.firstIndex, to + 1 - this.firstIndex, limitBytes);
  }

  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      assert(entry.logIndex === this.lastIndex + 1, 'an appended entry must follow the last one');
      this.#entries.push(entry);
    }
  }

  /**
   * The follower's side of AppendEntries (paper, figure 2, steps 2 to 5). Returns the last index that matches the
   * leader, or undefined if the entry at `prevLogIndex` does not have `prevLogTerm`.
   */
  tryAppend(prevLogIndex: number, prevLogTerm: number, entries: readonly Entry[]): number | undefined {
    if (!this.matches(prevLogIndex, prevLogTerm)) {
      return undefined;
    }
    const conflict = entries.findIndex((entry) => !this.matches(entry.logIndex, entry.term));
    if (conflict >= 0) {
      const added = entries.slice(conflict);
      this.#truncateTo(present(added[0], 'conflicting entry').logIndex - 1);
      this.append(added);
    }
    return prevLogIndex + entries.length;
  }

  #truncateTo(logIndex: number): void {
    assert(logIndex >= this.#commit, `entry ${String(logIndex + 1)} is committed and must never be replaced`);
    this.#entries.length = Math.min(this.#entries.length, logIndex - this.#baseIndex);
    this.#stable = Math.min(this.#stable, logIndex);
    this.#persisting = Math.min(this.#persisting, logIndex);
    // An in-flight write of truncated entries must not mark their replacements as stable.
    for (let i = 0; i < this.#writes.length; i += 1) {
      this.#writes[i] = Math.min(this.#writes[i] ?? 0, logIndex);
    }
  }

  /**
   * Returns the last entry at or below `logIndex` whose term is at most `term`, where two logs may still match. This
   * lets a probe skip an entire term per rejection (paper, end of section 5.3).
   */
  findConflictByTerm(logIndex: number, term: number): { readonly logIndex: number; readonly term: number } {
    for (let i = Math.min(logIndex, this.lastIndex); i > this.#baseIndex; i -= 1) {
      const found = this.termAt(i);
      if (found !== undefined && found <= term) {
        return { logIndex: i, term: found };
      }
    }
    return { logIndex: this.#baseIndex, term: this.#baseTerm };
  }

  /** Advances the commit index, which never decreases. Returns whether it changed. */
  commitTo(logIndex: number): boolean {
    if (logIndex <= this.#commit) {
      return false;
    }
    assert(logIndex <= this.lastIndex, `commit ${String(logIndex)} lies beyond the log`);
    this.#commit = logIndex;
    return true;
  }

  get hasCommittedToApply(): boolean {
    return this.#pendingSnapshot === undefined && this.#applied < Math.min(this.#commit, this.#stable);
  }

  /** Returns up to `limitBytes` of committed, locally durable entries, and marks them as applied. */
  takeCommitted(limitBytes: number): readonly Entry[] {
    if (!this.hasCommittedToApply) {
      return [];
    }
    const entries = this.slice(this.#applied + 1, Math.min(this.#commit, this.#stable), limitBytes);
    this.#applied += entries.length;
    return entries;
  }

  /** Whether a committed entry that is not yet applied changes the membership. */
  get hasUnappliedMembership(): boolean {
    return this.hasCommittedMembershipAfter(this.#applied);
  }

  /** Whether an entry after `logIndex` that is committed changes the membership. */
  hasCommittedMembershipAfter(logIndex: number): boolean {
    for (let i = Math.max(logIndex + 1, this.firstIndex); i <= this.#commit; i += 1) {
      if (this.#entries[i - this.firstIndex]?.kind === 'membership') {
        return true;
      }
    }
    return false;
  }

  get hasUnstable(): boolean {
    return (
      this.#persisting < this.lastIndex ||
      (this.#pendingSnapshot !== undefined && !this.#isSnapshotWriteStarted)
    );
  }

  /** Returns everything that must be persisted. Each call needs one {@link finishWrite}, in order. */
  startWrite(): { readonly entries: readonly Entry[]; readonly snapshot: Snapshot | undefined } {
    const entries = this.#entries.slice(this.#persisting - this.#baseIndex);
    const snapshot = this.#isSnapshotWriteStarted ? undefined : this.#pendingSnapshot;
    this.#persisting = this.lastIndex;
    this.#isSnapshotWriteStarted = this.#pendingSnapshot !== undefined;
    this.#writes.push(entries.length > 0 ? this.lastIndex : 0);
    return { entries, snapshot };
  }

  /** Marks the oldest in-flight write as durable. `snapshotIndex` is set if it contained a snapshot. */
  finishWrite(snapshotIndex: number | undefined): void {
    const lastIndex = present(this.#writes.shift(), 'write under way');
    this.#stable = Math.max(this.#stable, Math.min(lastIndex, this.lastIndex));
    if (snapshotIndex !== undefined && this.#pendingSnapshot?.meta.logIndex === snapshotIndex) {
      this.#pendingSnapshot = undefined;
      this.#isSnapshotWriteStarted = false;
      this.#applied = Math.max(this.#applied, snapshotIndex);
    }
  }

  /** Replaces the entire log with the leader's snapshot (paper, section 7). */
  restore(snapshot: Snapshot): void {
    const { logIndex, term } = snapshot.meta;
    assert(logIndex > this.#commit, 'a snapshot must not take back what is committed');
    this.#entries = [];
    this.#baseIndex = logIndex;
    this.#baseTerm = term;
    this.#commit = logIndex;
    this.#stable = logIndex;
    this.#persisting = logIndex;
    this.#writes.fill(0);
    this.#snapshotMeta = snapshot.meta;
    this.#snapshotData = snapshot.data;
    this.#pendingSnapshot = snapshot;
    this.#isSnapshotWriteStarted = false;
  }

  releaseSnapshotData(): void {
    this.#snapshotData = new Uint8Array(0);
  }

  /**
   * Records a snapshot and discards the entries up to `compactIndex`. Of the other entries that the snapshot covers, it
   * retains at most `retainedBytesMax`.
   */
  compact(snapshot: Snapshot, compactIndex: number, retainedBytesMax = Infinity): void {
    const { logIndex } = snapshot.meta;
    assert(logIndex <= this.#applied, 'only what was handed out can be in a snapshot');
    if (logIndex <= (this.#snapshotMeta?.logIndex ?? 0)) {
      return;
    }
    this.#snapshotMeta = snapshot.meta;
    this.#snapshotData = snapshot.data;
    const retainedFrom = Math.max(compactIndex, this.#baseForRetention(logIndex, retainedBytesMax));
    const base = Math.min(retainedFrom, logIndex, this.#stable);
    if (base > this.#baseIndex) {
      this.#baseTerm = present(this.termAt(base), 'term of the compaction index');
      this.#entries.splice(0, base - this.#baseIndex);
      this.#baseIndex = base;
    }
  }

  /** Returns the lowest base index that retains at most `limitBytes` of entries up to `logIndex`. */
  #baseForRetention(logIndex: number, limitBytes: number): number {
    let base = logIndex;
    let sizeBytes = 0;
    while (base > this.#baseIndex) {
      const entry = present(this.#entries[base - this.firstIndex], 'entry that a snapshot covers');
      sizeBytes += entrySizeBytes(entry);
      if (sizeBytes > limitBytes) {
        break;
      }
      base -= 1;
    }
    return base;
  }
}
