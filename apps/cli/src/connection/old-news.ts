/** Warns once that responses are stale because the managers have no leader. */
export class OldNews {
  readonly #tell: (text: string) => void;
  #isTold = false;

  constructor(tell: (text: string) => void) {
    this.#tell = tell;
  }

  /** Checks a response's `x-skep-known-until` header, which is absent if the response is current. */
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
