import { Violation } from '@skep/orchestrator/checkers';
import type { Message } from '@skep/raft';

/** anytime_oneVotePerTerm: a member votes for at most one candidate in a term, even across crashes. */
export class AnytimeOneVotePerTerm {
  readonly #votes = new Map<string, number>();

  onMessage(message: Message): void {
    if (message.type !== 'voteReply' || message.isRejected) {
      return;
    }
    const key = `${String(message.from)}@${String(message.term)}`;
    const votedFor = this.#votes.get(key);
    if (votedFor !== undefined && votedFor !== message.to) {
      throw new Violation(
        'anytime_oneVotePerTerm',
        `${String(message.from)} voted for ${String(votedFor)} and ${String(message.to)} in term ${String(message.term)}`,
      );
    }
    this.#votes.set(key, message.to);
  }
}
