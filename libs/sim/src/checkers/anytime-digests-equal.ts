import { Violation } from '@skep/orchestrator/checkers';

/** anytime_digestsEqual: all members have the same state at the same index. */
export class AnytimeDigestsEqual {
  readonly #states = new Map<number, number | string>();

  onApplied(raftId: number, logIndex: number, digest: number | string): void {
    const expected = this.#states.get(logIndex);
    if (expected !== undefined && expected !== digest) {
      throw new Violation(
        'anytime_digestsEqual',
        `state of ${String(raftId)} differs at ${String(logIndex)}`,
      );
    }
    this.#states.set(logIndex, digest);
  }
}
