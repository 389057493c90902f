/** After a successful pull, other nodes fetch that copy for this long instead of contacting the registry. */
const FRESH_MS = 60_000;
/** After a failed pull, nodes pull without a lease for this long. */
const FAILED_MS = 30_000;

/** A registry pull lease: one node pulls an image on behalf of all. */
export interface PullLease {
  readonly nodeId: string;
  /** The lease lasts as long as this connection. */
  readonly connectionId: number;
  /** The manifest that the node had under that name before the pull. */
  readonly before: string | undefined;
  readonly state: 'asking' | 'got' | 'failed';
  /** The time of the last state change. */
  readonly sinceMs: number;
}

/** Returns the manifest that a node has for a lease key. */
type ManifestLookup = (key: string, nodeId: string) => string | undefined;

const TTL_MS: Readonly<Record<PullLease['state'], number>> = {
  asking: Number.POSITIVE_INFINITY,
  got: FRESH_MS,
  failed: FAILED_MS,
};

export class PullLeases {
  readonly #leases = new Map<string, PullLease>();

  get(key: string, nowMs: number): PullLease | undefined {
    const lease = this.#leases.get(key);
    return lease !== undefined && nowMs - lease.sinceMs < TTL_MS[lease.state] ? lease : undefined;
  }

  acquire(key: string, lease: Pick<PullLease, 'nodeId' | 'connectionId' | 'before'>, nowMs: number): void {
    for (const [old, { state, sinceMs }] of this.#leases) {
      if (nowMs - sinceMs >= TTL_MS[state]) {
        this.#leases.delete(old);
      }
    }
    this.#leases.set(key, { ...lease, state: 'asking', sinceMs: nowMs });
  }

  /** Records that the pull on this connection failed. */
  fail(key: string, connectionId: number, nowMs: number): void {
    const lease = this.#leases.get(key);
    if (lease?.state === 'asking' && lease.connectionId === connectionId) {
      this.#leases.set(key, { ...lease, state: 'failed', sinceMs: nowMs });
    }
  }

  /**
   * Releases the leases of a connection that has closed or moved to another image. The pull succeeded if its node has
   * the image.
   */
  release(connectionId: number, manifestOf: ManifestLookup, nowMs: number): void {
    this.#settle(
      (key, lease) =>
        lease.state === 'asking' && lease.connectionId === connectionId
          ? manifestOf(key, lease.nodeId) === undefined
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
  onReport(nodeId: string, manifestOf: ManifestLookup, nowMs: number): void {
    this.#settle((key, lease) => {
      const current = lease.nodeId === nodeId && lease.state !== 'got' ? manifestOf(key, nodeId) : undefined;
      return current !== undefined && current !== lease.before ? 'got' : undefined;
    }, nowMs);
  }

  clear(): void {
    this.#leases.clear();
  }

  #settle(next: (key: string, lease: PullLease) => PullLease['state'] | undefined, nowMs: number): void {
    for (const [key, lease] of this.#leases) {
      const state = next(key, lease);
      if (state !== undefined) {
        this.#leases.set(key, { ...lease, state, sinceMs: nowMs });
      }
    }
  }
}
