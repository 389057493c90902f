/** After a successful pull, other nodes fetch that copy for this long instead of contacting the registry. */
const FRESH_MS = 60_000;
/** After a failed pull, nodes pull without a lease for this long. */
const FREE_MS = 30_000;

/** A registry pull lease: one node pulls an image on behalf of all. */
export interface Turn {
  readonly nodeId: string;
  /** The lease lasts as long as this connection. */
  readonly lineId: number;
  /** The manifest that the node had under that name before the pull. */
  readonly before: string | undefined;
  readonly state: 'asking' | 'got' | 'failed';
  /** The time of the last state change. */
  readonly sinceMs: number;
}

/** Returns the manifest that a node has for a lease key. */
type Held = (key: string, nodeId: string) => string | undefined;

const LIFE_MS: Readonly<Record<Turn['state'], number>> = {
  asking: Number.POSITIVE_INFINITY,
  got: FRESH_MS,
  failed: FREE_MS,
};

/** The registry pull leases, by image and platform. */
export class RegistryTurns {
  readonly #turns = new Map<string, Turn>();

  of(key: string, nowMs: number): Turn | undefined {
    const turn = this.#turns.get(key);
    return turn !== undefined && nowMs - turn.sinceMs < LIFE_MS[turn.state] ? turn : undefined;
  }

  begin(key: string, turn: Pick<Turn, 'nodeId' | 'lineId' | 'before'>, nowMs: number): void {
    for (const [old, { state, sinceMs }] of this.#turns) {
      if (nowMs - sinceMs >= LIFE_MS[state]) {
        this.#turns.delete(old);
      }
    }
    this.#turns.set(key, { ...turn, state: 'asking', sinceMs: nowMs });
  }

  /** Records that the pull on this connection failed. */
  fail(key: string, lineId: number, nowMs: number): void {
    const turn = this.#turns.get(key);
    if (turn?.state === 'asking' && turn.lineId === lineId) {
      this.#turns.set(key, { ...turn, state: 'failed', sinceMs: nowMs });
    }
  }

  /**
   * Releases the leases of a connection that has closed or moved to another image. The pull succeeded if its node has
   * the image.
   */
  end(lineId: number, held: Held, nowMs: number): void {
    this.#settle(
      (key, turn) =>
        turn.state === 'asking' && turn.lineId === lineId
          ? held(key, turn.nodeId) === undefined
            ? 'failed'
            : 'got'
          : undefined,
      nowMs,
    );
  }

  /**
   * Handles a node's image report. A new manifest under the name completes its pull, even if the connection closed
   * first.
   */
  told(nodeId: string, held: Held, nowMs: number): void {
    this.#settle((key, turn) => {
      const now = turn.nodeId === nodeId && turn.state !== 'got' ? held(key, nodeId) : undefined;
      return now !== undefined && now !== turn.before ? 'got' : undefined;
    }, nowMs);
  }

  clear(): void {
    this.#turns.clear();
  }

  #settle(next: (key: string, turn: Turn) => Turn['state'] | undefined, nowMs: number): void {
    for (const [key, turn] of this.#turns) {
      const state = next(key, turn);
      if (state !== undefined) {
        this.#turns.set(key, { ...turn, state, sinceMs: nowMs });
      }
    }
  }
}
