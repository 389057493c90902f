/** Placeholder Raft ID for no vote, no leader or no transfer target. */
export const NO_NODE = 0;

/** An entry holds either application data or an encoded membership change. */
export type EntryKind = 'normal' | 'membership';

/** One entry of the replicated log. The log owns `data` once it is proposed, and it must not be modified. */
export interface Entry {
  readonly logIndex: number;
  readonly term: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/**
 * The state that must survive a crash (Raft paper, figure 2: "persistent state on all servers"). `term` and `vote` must
 * be durable before any message that depends on them is sent. `commit` may lag; it only speeds up a restart.
 */
export interface HardState {
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
}

/** Per-entry overhead that counts against byte limits, in addition to the data. */
export const ENTRY_OVERHEAD_BYTES = 24;

/** Returns an entry's size for all byte limits. */
export function entrySizeBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

/**
 * Returns the longest prefix of `entries[start, end)` that fits in `limitBytes`, but at least one entry if the range is
 * not empty. It stops at the limit, so its cost does not depend on the backlog.
 */
export function limitEntries(
  entries: readonly Entry[],
  start: number,
  end: number,
  limitBytes: number,
): readonly Entry[] {
  let sizeBytes = 0;
  let at = start;
  for (; at < end; at += 1) {
    const entry = entries[at];
    sizeBytes += entry === undefined ? 0 : entrySizeBytes(entry);
    if (sizeBytes > limitBytes && at > start) {
      break;
    }
  }
  return entries.slice(start, at);
}
