import { Violation } from '@skep/orchestrator/checkers';

/** anytime_oneLeaderPerTerm: a term has at most one leader (election safety; Raft paper, figure 3). */
export class AnytimeOneLeaderPerTerm {
  readonly #leaders = new Map<number, number>();

  get leaderCount(): number {
    return this.#leaders.size;
  }

  onLeader(term: number, raftId: number): void {
    const existing = this.#leaders.get(term);
    if (existing !== undefined && existing !== raftId) {
      throw new Violation(
        'anytime_oneLeaderPerTerm',
        `${String(existing)} and ${String(raftId)} both led term ${String(term)}`,
      );
    }
    this.#leaders.set(term, raftId);
  }
}
