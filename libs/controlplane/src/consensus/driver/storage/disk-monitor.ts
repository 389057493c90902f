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

/** A follower has a faster disk if it has stored an entry this many ticks before the leader. */
const FASTER_DISK_TICKS = 20;

const LOG_MESSAGES: Readonly<Record<DiskState, string>> = {
  ok: 'the Raft log disk has recovered; this manager can be leader again',
  slow: 'the Raft log disk is slow; this manager transfers leadership if another manager has a faster disk',
  full: 'the Raft log disk is full; this manager cannot be leader until space is freed',
};

/**
 * Moves leadership away from a manager with an unhealthy disk. With a full disk it transfers leadership, steps down if
 * that fails, and does not campaign until a write succeeds. With a slow disk it only attempts the transfer, and only
 * if a follower is faster: an election does not help if all disks are saturated, or if the process itself was stalled.
 */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  #state: DiskState = 'ok';
  #ticksSinceTransfer = Number.MAX_SAFE_INTEGER;
  /** The leader's last durable index, and for how long a follower has been ahead of it. */
  #lag = { match: 0, ticks: 0 };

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
    this.#trackLag();
    const isSlower = this.#state === 'slow' && this.#lag.ticks >= FASTER_DISK_TICKS;
    if (this.#options.node.isLeader && (isSlower || this.#state === 'full')) {
      this.#yieldLeadership();
    }
  }

  #trackLag(): void {
    const { node } = this.#options;
    const { followers } = node.status();
    const match = followers.find(({ raftId }) => raftId === node.raftId)?.match ?? 0;
    const isBehind = match === this.#lag.match && followers.some((follower) => follower.match > match);
    this.#lag = { match, ticks: isBehind ? this.#lag.ticks + 1 : 0 };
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
