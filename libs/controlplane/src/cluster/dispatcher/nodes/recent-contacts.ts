import type { Clock } from '@skep/kernel';

/** An agent without a session connects to all managers again at least every 15 s. */
const RECENT_MS = 30_000;

/** The nodes that have recently connected to a follower, which they do only in search of a leader. */
export class RecentContacts {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #atMs = new Map<string, number>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  record(nodeId: string): void {
    this.#atMs.set(nodeId, this.#clock.monotonicMs());
  }

  nodeIds(): string[] {
    for (const [nodeId, atMs] of this.#atMs) {
      if (this.#clock.monotonicMs() - atMs > RECENT_MS) {
        this.#atMs.delete(nodeId);
      }
    }
    return [...this.#atMs.keys()];
  }
}
