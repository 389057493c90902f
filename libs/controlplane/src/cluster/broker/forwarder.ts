import { processTimers } from '@skep/io/timers';
import { SwarmError, isSwarmError, type Timers } from '@skep/kernel';

import type { ForwardedResponse, ForwardedRequest } from './channel-messages.ts';
import type { LeaderLink } from './leader-link.ts';
import type { RequestOutcome, RequestOutcomes, WatchedRequest } from './request-outcomes.ts';

/** How long to wait for the outcome of an in-doubt request. Without a quorum it would never be known. */
export const OUTCOME_TIMEOUT_MS = 5000;

export interface ForwarderPorts {
  readonly link: Pick<LeaderLink, 'forward'>;
  readonly outcomes: RequestOutcomes;
  term(): number;
  newId(): string;
}

/**
 * Forwards requests to the leader. If the leader is lost before it responds, resolves the in-doubt request from the
 * Raft log.
 */
export class Forwarder {
  readonly #ports: ForwarderPorts;
  readonly #timers: Timers;

  constructor(ports: ForwarderPorts, timers: Timers = processTimers) {
    this.#ports = ports;
    this.#timers = timers;
  }

  /** @throws SwarmError as {@link LeaderLink.forward}. `details.isSent` is false if a retry is safe. */
  async forward(request: ForwardedRequest): Promise<ForwardedResponse> {
    const term = this.#ports.term();
    const requestId = request.headers['x-request-id'] ?? this.#ports.newId();
    // The leader records this ID in the log. Without it, an applied request would look as if it had not been applied.
    const sent = { ...request, headers: { ...request.headers, 'x-request-id': requestId } };
    const watched = this.#ports.outcomes.watch(requestId, term);
    try {
      return await this.#ports.link.forward(sent, term);
    } catch (error) {
      if (isSwarmError(error, 'unavailable') && error.details['isSent'] === true) {
        throw inDoubtError(await this.#awaitOutcome(watched), error);
      }
      throw error;
    } finally {
      watched.end();
    }
  }

  async #awaitOutcome(watched: WatchedRequest): Promise<RequestOutcome> {
    const cancel = this.#timers.after(OUTCOME_TIMEOUT_MS, () => {
      watched.end();
    });
    try {
      return await watched.outcome();
    } finally {
      cancel();
    }
  }
}

/** Returns the error for an in-doubt request. `details.isSent` is false if a retry is safe. */
function inDoubtError(outcome: RequestOutcome, cause: SwarmError): SwarmError {
  switch (outcome) {
    case 'notApplied':
      return new SwarmError(
        'unavailable',
        'lost the connection to the leader, and the change was not applied; try again',
        {
          cause,
          details: { isSent: false },
        },
      );
    case 'applied':
      return new SwarmError(
        'unavailable',
        'lost the connection to the leader before it responded; the change was applied at least in part, so check the current state before retrying',
        { cause },
      );
    case 'unknown':
      return new SwarmError(
        'unavailable',
        'lost the connection to the leader before it responded; the change may or may not have been applied, so check the current state before retrying',
        { cause },
      );
  }
}
