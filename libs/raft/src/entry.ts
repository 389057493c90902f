/** Raft id that stands for "nobody": no vote, no leader, no transfer target. */
export const NO_NODE = 0;

/** What an entry holds: bytes of the application, or an encoded change of the membership. */
export type EntryKind = 'normal' | 'membership';

/** One entry of the replicated log. `data` belongs to the log once proposed and is never changed after. */
export interface Entry {
  readonly logIndex: number;
  readonly term: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/**
 * The state that must survive a crash (Raft paper, figure 2: "persistent state on all servers"). `term` and `vote`
 * have to be durable before any message that depends on them leaves; `commit` may lag, it only saves work at start.
 */
export interface HardState {
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
}

/** Fixed cost in bytes that limits count for each entry beside its data. */
export const ENTRY_OVERHEAD_BYTES = 24;

/** What one entry counts against every byte limit. */
export function entrySizeBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

/**
 * The entries from place `start` up to `end` (not included) as far as their size is at most `limitBytes`, but at least
 * one when there is one. What lies beyond the limit is not looked at: a backlog costs each message nothing.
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
