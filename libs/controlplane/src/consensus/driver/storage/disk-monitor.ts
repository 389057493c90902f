import type { Logger } from 'pino';

import type { RaftNode } from '@skep/raft';

import type { DiskState, Fitness } from '../raft-handle.ts';
import type { DiskHealth } from './disk-health.ts';

export interface DiskMonitorOptions {
  readonly node: RaftNode;
  readonly health: DiskHealth;
  readonly logger: Logger;
  readonly nowMs: () => number;
  readonly onChange: () => void;
}

/** A follower has a faster disk if it has stored an entry this many ticks before the leader. */
const FASTER_DISK_TICKS = 20;

const LOG_MESSAGES: Readonly<Record<DiskState, string>> = {
  ok: 'the Raft log disk has recovered; this manager can be leader again',
  slow: 'the Raft log disk is slow; this manager transfers leadership if another manager has a faster disk',
  full: 'the Raft log disk is full; this manager cannot be leader until space is freed',
};

/**
 * Decides whether the disk allows this manager to be the leader. A slow disk counts only if a follower is faster: an
 * election does not help if all disks are saturated, or if the process itself was stalled.
 */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  #state: DiskState = 'ok';
  /** The leader's last durable index, and for how long a follower has been ahead of it. */
  #lag = { match: 0, ticks: 0 };

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
  }

  get state(): DiskState {
    return this.#state;
  }

  tick(): Fitness {
    const { health, nowMs } = this.#options;
    this.#setState(health.stateAt(nowMs()));
    this.#trackLag();
    if (this.#state === 'full') {
      return 'unable';
    }
    return this.#state === 'slow' && this.#lag.ticks >= FASTER_DISK_TICKS ? 'slower' : 'fit';
  }

  #trackLag(): void {
    const { node } = this.#options;
    const { followers } = node.status();
    const match = followers.find(({ raftId }) => raftId === node.raftId)?.match ?? 0;
    const isBehind = match === this.#lag.match && followers.some((follower) => follower.match > match);
    this.#lag = { match, ticks: isBehind ? this.#lag.ticks + 1 : 0 };
  }

  #setState(state: DiskState): void {
    const { logger, onChange } = this.#options;
    if (state === this.#state) {
      return;
    }
    logger[state === 'ok' ? 'info' : 'error']({ disk: state, was: this.#state }, LOG_MESSAGES[state]);
    this.#state = state;
    onChange();
  }
}
