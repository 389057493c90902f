import type { AppliedEntry } from '@skep/store';

/** `applied`: applied at least in part. `notApplied`: certainly not applied. */
export type RequestOutcome = 'applied' | 'notApplied' | 'unknown';

interface Watched {
  readonly requestId: string;
  /** The term in which the request was sent. The leader executes it only in this term. */
  readonly term: number;
  /** The first outcome wins. */
  readonly resolve: (outcome: RequestOutcome) => void;
}

/** A request that is tracked from before it is sent. */
export interface WatchedRequest {
  /** Resolves when the Raft log determines the outcome. */
  outcome(): Promise<RequestOutcome>;
  end(): void;
}

/**
 * Resolves in-doubt requests, whose leader was lost before it responded. Once an entry of a later term is applied, no
 * entry of the lost leader's term can follow. A request without an entry by then was not applied.
 */
export class RequestOutcomes {
  readonly #watched = new Set<Watched>();

  watch(requestId: string, term: number): WatchedRequest {
    const { promise, resolve } = Promise.withResolvers<RequestOutcome>();
    const watched = { requestId, term, resolve };
    this.#watched.add(watched);
    return {
      outcome: () => promise,
      end: () => {
        this.#watched.delete(watched);
        watched.resolve('unknown');
      },
    };
  }

  applied({ requestId, error }: Pick<AppliedEntry, 'requestId' | 'error'>): void {
    for (const watched of this.#watched) {
      if (watched.requestId === requestId && error === undefined) {
        watched.resolve('applied');
      }
    }
  }

  /** Called when an entry of this term has been applied. */
  reachedTerm(term: number): void {
    for (const watched of this.#watched) {
      if (term > watched.term) {
        watched.resolve('notApplied');
      }
    }
  }

  /** Called when a snapshot replaces entries that this manager has not seen. */
  restored(): void {
    for (const watched of this.#watched) {
      watched.resolve('unknown');
    }
  }
}
