/** Warns once that responses are stale because the managers have no leader. */
export class StaleReadWarning {
  readonly #warn: (text: string) => void;
  #hasWarned = false;

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
  }

  /** Checks a response's `x-skep-known-until` header, which is absent if the response is current. */
  check(knownUntil: string | string[] | undefined): void {
    if (typeof knownUntil === 'string' && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#warn(
        `Warning: the managers have no leader, so this is the last known state as of ${knownUntil}. Changes are rejected until ` +
          'quorum is restored. Run "swarm doctor" to see which managers are unreachable.',
      );
    }
  }
}
