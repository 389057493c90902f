import type { Logger } from 'pino';

import type { RaftNode } from '@skep/raft';

import type { DiskState } from '../raft-handle.ts';
import type { DiskHealth } from './disk-health.ts';

export interface DiskMonitorOptions {
  readonly node: RaftNode;
  readonly health: DiskHealth;
  readonly logger: Logger;
  readonly electionTicks: number;
  readonly nowMs: () => number;
  readonly onChange: () => void;
}

/** A leader with an unhealthy disk retries the leadership transfer after this many ticks. */
const TRANSFER_RETRY_TICKS = 600;

const LOG_MESSAGES: Readonly<Record<DiskState, string>> = {
  ok: 'the Raft log disk has recovered; this manager can be leader again',
  slow: 'the Raft log disk is slow; this manager transfers leadership if another manager is up to date',
  full: 'the Raft log disk is full; this manager cannot be leader until space is freed',
};

/**
 * Moves leadership away from a manager with an unhealthy disk. With a full disk it transfers leadership, steps down if
 * that fails, and does not campaign until a write succeeds. With a slow disk it only attempts the transfer, because a
 * slow leader is better than none.
 */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  #state: DiskState = 'ok';
  #ticksSinceTransfer = Number.MAX_SAFE_INTEGER;

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
  }

  get state(): DiskState {
    return this.#state;
  }

  tick(): void {
    const { health, nowMs } = this.#options;
    this.#ticksSinceTransfer += 1;
    this.#setState(health.stateAt(nowMs()));
    if (this.#options.node.isLeader && this.#state !== 'ok') {
      this.#yieldLeadership();
    }
  }

  #setState(state: DiskState): void {
    const { node, logger, onChange } = this.#options;
    if (state === this.#state) {
      return;
    }
    logger[state === 'ok' ? 'info' : 'error']({ disk: state, was: this.#state }, LOG_MESSAGES[state]);
    this.#state = state;
    this.#ticksSinceTransfer = Number.MAX_SAFE_INTEGER;
    node.setCampaignDisabled(state === 'full');
    onChange();
  }

  #yieldLeadership(): void {
    const { node, electionTicks } = this.#options;
    const isTransferDue = this.#ticksSinceTransfer > TRANSFER_RETRY_TICKS;
    if (isTransferDue) {
      const successor = successorOf(node);
      this.#ticksSinceTransfer = 0;
      if (successor !== undefined) {
        node.transferLeadership(successor);
        return;
      }
    }
    const hasTransferFailed = this.#ticksSinceTransfer === 0 || this.#ticksSinceTransfer > electionTicks;
    if (this.#state === 'full' && hasTransferFailed) {
      node.stepDown();
    }
  }
}

/** Returns the reachable voter with the longest log. */
function successorOf(node: RaftNode): number | undefined {
  const { followers, membership } = node.status();
  const candidates = followers.filter(
    (item) => item.raftId !== node.raftId && item.isRecentlyActive && membership.voters.includes(item.raftId),
  );
  return candidates.sort((a, b) => b.match - a.match)[0]?.raftId;
}
