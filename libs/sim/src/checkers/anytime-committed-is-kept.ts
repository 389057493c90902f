import { Violation } from '@skep/orchestrator/checkers';
import type { Entry } from '@skep/raft';

import { entryDigest } from '../core/sim-application.ts';
import type { LogView } from './log-view.ts';

interface Committed {
  readonly term: number;
  /** Term of the first member that reported the commit. The entry was committed in that term or earlier. */
  readonly inTerm: number;
  readonly digest: number;
}

/**
 * anytime_committedIsKept: no member commits a different entry at the same index, and a leader's log contains all
 * entries committed in earlier terms (state machine safety and leader completeness; Raft paper, figure 3). The ledger
 * is outside the group, so crashes do not erase it.
 */
export class AnytimeCommittedIsKept {
  readonly #ledger = new Map<number, Committed>();
  #lastCommitted = 0;

  get lastCommitted(): number {
    return this.#lastCommitted;
  }

  onLeader(term: number, log: LogView): void {
    for (let i = Math.max(1, log.firstIndex); i <= this.#lastCommitted; i += 1) {
      const committed = this.#ledger.get(i);
      if (committed !== undefined && committed.inTerm < term && log.termAt(i) !== committed.term) {
        throw new Violation(
          'anytime_committedIsKept',
          `leader ${String(log.raftId)} of term ${String(term)} lacks committed entry ${String(i)}`,
        );
      }
    }
  }

  onCommitted(raftId: number, inTerm: number, entry: Entry): void {
    const digest = entryDigest(entry);
    const existing = this.#ledger.get(entry.logIndex);
    if (existing === undefined) {
      this.#ledger.set(entry.logIndex, { term: entry.term, inTerm, digest });
      this.#lastCommitted = Math.max(this.#lastCommitted, entry.logIndex);
    } else if (existing.term !== entry.term || existing.digest !== digest) {
      throw new Violation(
        'anytime_committedIsKept',
        `${String(raftId)} committed a conflicting entry at index ${String(entry.logIndex)}`,
      );
    }
  }
}
