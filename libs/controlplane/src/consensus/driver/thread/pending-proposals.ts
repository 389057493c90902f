import { SwarmError } from '@skep/kernel';
import type { Entry } from '@skep/raft';

interface Pending {
  readonly id: number;
  readonly term: number;
}

/** Returns the error for a proposal that can no longer be committed. It is safe to repeat at the new leader. */
export function lostProposalError(): SwarmError {
  return new SwarmError('not_leader', 'the change was not applied, because a leader election took place');
}

/** Proposals of this member that are in the log and not yet committed, by log index. */
export class PendingProposals {
  readonly #pending = new Map<number, Pending>();
  #committedTerm = 0;

  get size(): number {
    return this.#pending.size;
  }

  /** Adds `count` proposals with consecutive IDs at consecutive log indexes. */
  add(firstId: number, count: number, position: { readonly logIndex: number; readonly term: number }): void {
    for (let i = 0; i < count; i += 1) {
      this.#pending.set(position.logIndex + i, { id: firstId + i, term: position.term });
    }
  }

  /**
   * Removes the proposals that committed entries decide. An entry of the same term is the proposal. An entry of another
   * term has replaced it, so it will never be committed. Neither will a proposal that follows an entry of a later term.
   */
  settle(entries: readonly Entry[]): {
    readonly resolved: readonly number[];
    readonly lost: readonly number[];
  } {
    const resolved: number[] = [];
    const lost: number[] = [];
    for (const entry of entries) {
      if (entry.term > this.#committedTerm) {
        this.#committedTerm = entry.term;
        this.#takeSuperseded(entry).forEach((id) => lost.push(id));
      }
      const pending = this.#pending.get(entry.logIndex);
      if (pending === undefined) {
        continue;
      }
      this.#pending.delete(entry.logIndex);
      if (pending.term === entry.term) {
        resolved.push(pending.id, entry.logIndex);
      } else {
        lost.push(pending.id);
      }
    }
    return { resolved, lost };
  }

  #takeSuperseded(entry: Entry): readonly number[] {
    const superseded = [...this.#pending].filter(
      ([logIndex, { term }]) => logIndex >= entry.logIndex && term < entry.term,
    );
    superseded.forEach(([logIndex]) => this.#pending.delete(logIndex));
    return superseded.map(([, { id }]) => id);
  }

  /** Removes and returns all proposals, when this member can no longer learn their outcome. */
  takeAll(): readonly number[] {
    const ids = [...this.#pending.values()].map((pending) => pending.id);
    this.#pending.clear();
    return ids;
  }
}
