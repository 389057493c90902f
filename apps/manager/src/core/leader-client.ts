import { Inject, Injectable } from '@nestjs/common';

import {
  lastChangeMs,
  observeQuorumLoss,
  type ControlPlane,
  type ForwardedResponse,
  type ForwardedRequest,
} from '@skep/controlplane';
import { OutageFile } from '@skep/controlplane/notifications';
import { resolvesWithin, sleep } from '@skep/io/timers';
import { SwarmError, isSwarmError, isRecord, tryParseJson, type Clock } from '@skep/kernel';
import type { QuorumLoss } from '@skep/reasons';

import { CLOCK, UNFILTERED_CONTROL_PLANE } from './tokens.ts';

/** How long a change waits for a leader. */
export const LEADER_WAIT_MS = 5000;
/** Delay between attempts. A newly elected leader needs time to apply its log. */
const RETRY_MS = 30;

/** Whether this manager's information about the nodes is current. */
export interface Freshness {
  /** This manager's node, whose state it always knows. */
  readonly selfId: string;
  readonly frozenSinceMs: number | undefined;
  /** Whether this manager has a connection to another, if that is known. */
  readonly isConnected: (nodeId: string) => boolean | undefined;
}

/** Tracks whether there is a leader, and forwards requests to it. */
@Injectable()
export class LeaderClient {
  #leaderlessSinceMs: number | undefined;
  #hasSeenLeader = false;
  #lastChange: { readonly rev: number; readonly atMs: number | undefined } | undefined;

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) clock: Clock,
    @Inject(OutageFile) private readonly outageFile: OutageFile,
  ) {
    const onStatus = (): void => {
      this.#hasSeenLeader ||= this.hasLeader();
      this.#leaderlessSinceMs = this.hasLeader() ? undefined : (this.#leaderlessSinceMs ?? clock.nowMs());
    };
    onStatus();
    controlPlane.onStatus(onStatus);
  }

  /** The time at which this manager lost the leader. Undefined while there is one. */
  get leaderlessSinceMs(): number | undefined {
    return this.#leaderlessSinceMs;
  }

  /** The time until which this manager's state was current. It can precede a restart. Undefined while there is a leader. */
  get frozenSinceMs(): number | undefined {
    if (this.#hasSeenLeader) {
      return this.#leaderlessSinceMs;
    }
    const rev = this.controlPlane.appliedRev();
    if (this.#lastChange?.rev !== rev) {
      this.#lastChange = { rev, atMs: this.controlPlane.view(lastChangeMs) };
    }
    const { atMs } = this.#lastChange;
    const recordedMs = this.outageFile.state.outage?.sinceMs ?? 0;
    return atMs === undefined ? this.#leaderlessSinceMs : Math.max(atMs, recordedMs);
  }

  /** Undefined while there is a leader. */
  get quorumLoss(): QuorumLoss | undefined {
    const { controlPlane, frozenSinceMs } = this;
    return frozenSinceMs === undefined
      ? undefined
      : controlPlane.view((tx) => observeQuorumLoss(tx, controlPlane.status(), frozenSinceMs));
  }

  get freshness(): Freshness {
    const selfId = this.controlPlane.nodeId;
    return {
      selfId,
      frozenSinceMs: this.frozenSinceMs,
      isConnected: (id) =>
        id === selfId || this.controlPlane.status().managers.find(({ nodeId }) => nodeId === id)?.isConnected,
    };
  }

  hasLeader(): boolean {
    const status = this.controlPlane.status();
    return status.isLeader ? status.isReady : status.leader !== undefined;
  }

  /** Resolves when there is a leader. @throws SwarmError `unavailable` after the timeout. */
  async waitForLeader(timeoutMs: number = LEADER_WAIT_MS): Promise<void> {
    if (this.hasLeader()) {
      return;
    }
    const elected = Promise.withResolvers<undefined>();
    const stop = this.controlPlane.onStatus(() => {
      if (this.hasLeader()) {
        elected.resolve(undefined);
      }
    });
    if (!(await resolvesWithin(elected.promise, timeoutMs).finally(stop))) {
      throw this.#noLeader();
    }
  }

  /**
   * Forwards a request to the leader, or returns undefined if this manager is the leader. If the recipient has lost
   * leadership, the request had no effect and is retried for up to five seconds.
   * @throws SwarmError `unavailable`.
   */
  async forward(request: ForwardedRequest): Promise<ForwardedResponse | undefined> {
    const deadlineMs = performance.now() + LEADER_WAIT_MS;
    for (;;) {
      await this.waitForLeader(Math.max(1, deadlineMs - performance.now()));
      if (this.controlPlane.status().isLeader) {
        return undefined;
      }
      const response = await this.#tryForward(request);
      const isSettled = response !== undefined && !isNotLeader(response);
      if (isSettled) {
        return response;
      }
      if (performance.now() >= deadlineMs) {
        throw this.#noLeader();
      }
      await sleep(RETRY_MS);
    }
  }

  #noLeader(): SwarmError {
    const { observer = '', unreachable = [] } = this.quorumLoss ?? {};
    const cause = unreachable.length === 0 ? '' : `: ${observer} cannot reach ${unreachable.join(', ')}`;
    return new SwarmError(
      'unavailable',
      `the managers have no leader${cause}; tasks keep running, but changes fail until quorum is restored`,
    );
  }

  /** Returns the leader's response, or undefined if the request had no effect and is safe to retry. */
  async #tryForward(request: ForwardedRequest): Promise<ForwardedResponse | undefined> {
    try {
      return await this.controlPlane.forward(request);
    } catch (error: unknown) {
      const isRetryable =
        isSwarmError(error, 'not_leader') ||
        (isSwarmError(error, 'unavailable') && error.details['isSent'] === false);
      if (isRetryable) {
        return undefined;
      }
      throw error;
    }
  }
}

/** Reports whether the recipient had lost leadership. The request had no effect then. */
function isNotLeader(response: ForwardedResponse): boolean {
  return response.status === 503 && codeOf(response) === 'not_leader';
}

function codeOf(response: ForwardedResponse): unknown {
  const body = tryParseJson(Buffer.from(response.body).toString('utf8'));
  return isRecord(body) ? body['code'] : undefined;
}
