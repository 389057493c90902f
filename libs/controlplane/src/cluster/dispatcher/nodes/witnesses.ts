/** The number of nodes that are asked in each round, besides those that have reached the node before. */
const WITNESSES = 3;

/** Chooses the nodes that ping a silent node, and remembers which of them reached it. All times are monotonic. */
export class Witnesses {
  readonly #sightings = new Map<string, { readonly witnessId: string; readonly atMs: number }>();
  #next = 0;

  /**
   * Returns the nodes that each witness is to ping. Witnesses rotate, because a partition may leave only a few of them
   * with a path to a node.
   */
  assign(silentIds: readonly string[], candidateIds: readonly string[]): Map<string, string[]> {
    const first = this.#next % Math.max(1, candidateIds.length);
    this.#next = first + WITNESSES;
    const rotating = [...candidateIds.slice(first), ...candidateIds.slice(0, first)].slice(0, WITNESSES);
    const requests = Map.groupBy(
      silentIds.filter((id) => this.#sightings.has(id)),
      (id) => this.#sightings.get(id)?.witnessId ?? '',
    );
    rotating.forEach((witnessId) => requests.set(witnessId, [...silentIds]));
    return requests;
  }

  record(witnessId: string, nodeIds: readonly string[], atMs: number): void {
    nodeIds.forEach((id) => this.#sightings.set(id, { witnessId, atMs }));
  }

  /** Forgets the sightings before a time. */
  expire(beforeMs: number): void {
    for (const [id, { atMs }] of this.#sightings) {
      if (atMs < beforeMs) {
        this.#sightings.delete(id);
      }
    }
  }

  hasReached(nodeId: string): boolean {
    return this.#sightings.has(nodeId);
  }
}
