/** Says once that what the managers answer is not what is so now: they have no leader that would know. */
export class OldNews {
  readonly #tell: (text: string) => void;
  #isTold = false;

  constructor(tell: (text: string) => void) {
    this.#tell = tell;
  }

  /** Takes what an answer says of how long it was true; undefined: it is true now. */
  look(knownUntil: string | string[] | undefined): void {
    if (typeof knownUntil === 'string' && !this.#isTold) {
      this.#isTold = true;
      this.#tell(
        `Warning: the managers have no leader, so this is the last known state as of ${knownUntil}. Changes are rejected until ` +
          'quorum is restored. Run "swarm doctor" to see which managers are unreachable.',
      );
    }
  }
}
