import type { Logger } from 'pino';

import type { RaftNode } from '@skep/raft';

import type { DiskHealth, DiskState } from './disk-health.ts';

export interface DiskWatchOptions {
  readonly node: RaftNode;
  readonly health: DiskHealth;
  readonly logger: Logger;
  readonly electionTicks: number;
  readonly nowMs: () => number;
  /** Called when the disk state changes. */
  readonly onChange: () => void;
}

/** A leader with an unhealthy disk retries the leadership transfer after this many ticks. */
const ASK_AGAIN_TICKS = 600;

const SAID: Readonly<Record<DiskState, string>> = {
  ok: 'the Raft log disk has recovered; this manager can be leader again',
  slow: 'the Raft log disk is slow; this manager transfers leadership if another manager is up to date',
  full: 'the Raft log disk is full; this manager cannot be leader until space is freed',
};

/**
 * Moves leadership away from a manager with an unhealthy disk. With a full disk it transfers leadership, steps down if
 * that fails, and does not campaign until a write succeeds. With a slow disk it only attempts the transfer, because a
 * slow leader is better than none.
 */
export class DiskWatch {
  readonly #options: DiskWatchOptions;
  #state: DiskState = 'ok';
  #ticksSinceAsked = Number.MAX_SAFE_INTEGER;

  constructor(options: DiskWatchOptions) {
    this.#options = options;
  }

  get state(): DiskState {
    return this.#state;
  }

  tick(): void {
    const { health, nowMs } = this.#options;
    this.#ticksSinceAsked += 1;
    this.#note(health.stateAt(nowMs()));
    if (this.#options.node.isLeader && this.#state !== 'ok') {
      this.#leadNoLonger();
    }
  }

  #note(state: DiskState): void {
    const { node, logger, onChange } = this.#options;
    if (state === this.#state) {
      return;
    }
    logger[state === 'ok' ? 'info' : 'error']({ disk: state, was: this.#state }, SAID[state]);
    this.#state = state;
    this.#ticksSinceAsked = Number.MAX_SAFE_INTEGER;
    node.setCampaignDisabled(state === 'full');
    onChange();
  }

  #leadNoLonger(): void {
    const { node, electionTicks } = this.#options;
    const isFirst = this.#ticksSinceAsked > ASK_AGAIN_TICKS;
    if (isFirst) {
      const successor = successorOf(node);
      this.#ticksSinceAsked = 0;
      if (successor !== undefined) {
        node.transferLeadership(successor);
        return;
      }
    }
    const isUnheard = this.#ticksSinceAsked === 0 || this.#ticksSinceAsked > electionTicks;
    if (this.#state === 'full' && isUnheard) {
      node.stepDown();
    }
  }
}

/** Returns the reachable voter with the longest log. */
function successorOf(node: RaftNode): number | undefined {
  const { followers, membership } = node.status();
  const able = followers.filter(
    (item) => item.raftId !== node.raftId && item.isRecentlyActive && membership.voters.includes(item.raftId),
  );
  return able.sort((a, b) => b.match - a.match)[0]?.raftId;
}
