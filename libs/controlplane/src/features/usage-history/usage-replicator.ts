import type { Controller, Term } from '../../consensus/leadership/controller.ts';
import type { UsageChanges } from './usage-history.ts';
import type { ChangesRequest, UsageReplica } from './usage-replica.ts';

const FETCH_INTERVAL_MS = 30_000;
/** A follower starts without a connection to the leader. */
const FIRST_FETCH_MS = 10_000;
/** More pages than the largest history has. */
const PAGES_MAX = 100;
/** Allows for clock skew: the first samples of a new leader may be older than the last ones of its predecessor. */
const OVERLAP_MS = 120_000;

/** A follower's client for the usage history of the leader. Requests reject if no leader responds. */
export interface UsageLeaderClient {
  /** Returns undefined while no leader is known. */
  leader(): { readonly nodeId: string; readonly term: number } | undefined;
  /** Resolves to undefined if the leader rejects the request. */
  fetch(request: ChangesRequest): Promise<UsageChanges | undefined>;
  /** Resolves to whether the leader accepted the page. */
  backfill(changes: UsageChanges): Promise<boolean>;
}

/**
 * Copies the leader's history to a follower, so that it survives a failover. A leader that was elected soon after a
 * restart has less history than its followers, and they backfill it.
 */
export class UsageReplicator implements Controller {
  readonly retryMs = 10_000;
  readonly #client: UsageLeaderClient;
  readonly #replica: UsageReplica;
  readonly #signal: AbortSignal;
  #isFirstPass = true;
  /** The term and the start of the leader's history at the last alignment. */
  #alignedWith: string | undefined;
  /** The last term in which a restarted leader was sent the steps of its downtime. */
  #backfilledTerm: number | undefined;

  constructor(client: UsageLeaderClient, replica: UsageReplica, { signal }: Term) {
    this.#client = client;
    this.#replica = replica;
    this.#signal = signal;
  }

  async reconcile(): Promise<number> {
    if (this.#isFirstPass) {
      this.#isFirstPass = false;
      return FIRST_FETCH_MS;
    }
    const leader = this.#client.leader();
    const lastPage = leader && (await this.#fetch(leader.nodeId));
    if (leader !== undefined && lastPage !== undefined) {
      await this.#align(leader.term, lastPage);
    }
    return FETCH_INTERVAL_MS;
  }

  /** Merges the steps that are new. Returns the last page, or undefined if the transfer is incomplete. */
  async #fetch(leaderId: string): Promise<UsageChanges | undefined> {
    const { position } = this.#replica;
    const sinceMs = Math.max(0, position.untilMs - (position.leaderId === leaderId ? 0 : OVERLAP_MS));
    let untilMs: number | undefined;
    let after = '';
    for (let count = 0; count < PAGES_MAX; count += 1) {
      const page = await this.#client.fetch({ sinceMs, after });
      if (page === undefined) {
        return undefined;
      }
      await this.#replica.merge(page);
      this.#signal.throwIfAborted();
      // The first page is the oldest. The next fetch covers what its series gained during this one.
      untilMs ??= page.untilMs;
      if (page.next === undefined) {
        this.#replica.position = { untilMs, leaderId };
        this.#replica.restoredUntilMs = undefined;
        return page;
      }
      after = page.next;
    }
    return undefined;
  }

  /**
   * Backfills the leader if its history starts later or lacks its downtime, and schedules a full fetch if it starts
   * earlier. It runs once for each state that a leader reports, because a second attempt would have the same result.
   */
  async #align(term: number, page: UsageChanges): Promise<void> {
    const coverage = this.#replica.history.compareCoverage(page);
    const { beginMs, restoredUntilMs, untilMs } = page;
    const leaderStart = `${String(term)}/${String(beginMs)}`;
    const isNewStart = coverage !== 'same' && leaderStart !== this.#alignedWith;
    if (isNewStart && coverage === 'longer') {
      await this.#backfill(0, untilMs);
    } else if (restoredUntilMs !== undefined && term !== this.#backfilledTerm) {
      await this.#backfill(restoredUntilMs, untilMs);
      this.#backfilledTerm = term;
    }
    if (isNewStart && coverage === 'shorter') {
      this.#replica.position = { untilMs: 0 };
      this.#replica.markPastChanged();
    }
    if (isNewStart) {
      this.#alignedWith = leaderStart;
    }
  }

  /** Sends the steps that were complete at a time of the leader's clock. The leader samples the later ones. */
  async #backfill(sinceMs: number, leaderNowMs: number): Promise<void> {
    for (let after: string | undefined = ''; after !== undefined;) {
      const page: UsageChanges = this.#replica.page({ sinceMs, after }, leaderNowMs);
      after = (await this.#client.backfill(page)) ? page.next : undefined;
    }
  }
}
