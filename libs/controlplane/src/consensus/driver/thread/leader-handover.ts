import type { Logger } from 'pino';

import type { RaftNode } from '@skep/raft';

import type { Fitness } from '../raft-handle.ts';
import { ELECTION_TICKS, HUNG_TICKS } from './raft-timing.ts';

/** An unfit leader retries the leadership transfer after this many ticks. */
const TRANSFER_RETRY_TICKS = 600;

/**
 * Moves the leadership away from a manager with an unhealthy disk or a hung main thread. A slower leader only attempts a
 * transfer. One that is unable to serve steps down if the transfer fails, and does not campaign until it has recovered.
 */
export class LeaderHandover {
  readonly #node: RaftNode;
  readonly #logger: Logger;
  #isUnable = false;
  #ticksSinceTransfer = Number.MAX_SAFE_INTEGER;
  #ticksSinceCommand = 0;

  constructor(node: RaftNode, logger: Logger) {
    this.#node = node;
    this.#logger = logger;
  }

  /** Records that the main thread is running. */
  onCommand(): void {
    this.#ticksSinceCommand = 0;
  }

  /** Allows the next transfer at once, because an earlier one was for another fault. */
  resetRetry(): void {
    this.#ticksSinceTransfer = Number.MAX_SAFE_INTEGER;
  }

  tick(disk: Fitness): void {
    const node = this.#node;
    this.#ticksSinceTransfer += 1;
    this.#ticksSinceCommand += 1;
    // The only voter has no successor, so an election would just delay its recovery.
    const isHung = this.#ticksSinceCommand >= HUNG_TICKS && node.membership.voters.length > 1;
    if (isHung && this.#ticksSinceCommand === HUNG_TICKS) {
      this.#logger.error(
        {},
        'the main thread stopped responding; this manager cannot be leader until it does',
      );
    }
    const isUnable = isHung || disk === 'unable';
    if (isUnable !== this.#isUnable) {
      this.#isUnable = isUnable;
      node.setCampaignDisabled(isUnable);
      this.resetRetry();
    }
    if (node.isLeader && (isUnable || disk === 'slower')) {
      this.#yieldLeadership();
    }
  }

  #yieldLeadership(): void {
    const node = this.#node;
    if (this.#ticksSinceTransfer > TRANSFER_RETRY_TICKS) {
      const successor = successorOf(node);
      this.#ticksSinceTransfer = 0;
      if (successor !== undefined) {
        node.transferLeadership(successor);
        return;
      }
    }
    const hasTransferFailed = this.#ticksSinceTransfer === 0 || this.#ticksSinceTransfer > ELECTION_TICKS;
    if (this.#isUnable && hasTransferFailed) {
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
