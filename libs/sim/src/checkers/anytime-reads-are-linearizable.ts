import { Violation } from '@skep/orchestrator/checkers';

/** anytime_readsAreLinearizable: a read observes every entry that was committed before it started. */
export class AnytimeReadsAreLinearizable {
  /** For each pending read, the commit index at its start. */
  readonly #open = new Map<number, number>();
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Registers a read and returns its context. */
  begin(lastCommitted: number): number {
    this.#count += 1;
    this.#open.set(this.#count, lastCommitted);
    return this.#count;
  }

  onRead(context: number, logIndex: number): void {
    const committedBefore = this.#open.get(context);
    if (committedBefore !== undefined && logIndex < committedBefore) {
      throw new Violation(
        'anytime_readsAreLinearizable',
        `a read returned index ${String(logIndex)}, but ${String(committedBefore)} was committed before it began`,
      );
    }
    this.#open.delete(context);
  }
}
