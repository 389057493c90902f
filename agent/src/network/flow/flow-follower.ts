import { networkInterfaces } from 'node:os';

import type { Logger } from 'pino';

import type { ClusterNetworkState } from '../state/state.ts';
import { cutFlows } from './flow-cutter.ts';
import {
  flowTargets,
  isStale,
  isUntranslated,
  servedUdpPorts,
  staleBetween,
  type FlowTargets,
} from './stale-flows.ts';

/** Deletes conntrack entries that lead to a task that has left, or past the first task of a published UDP port. */
export class FlowFollower {
  readonly #logger: Logger;
  /** As of the last state that the kernel follows. */
  #targets: FlowTargets = new Map();
  /** Empty at startup: after a reboot, flows may be older than the rules. */
  #udpPorts: ReadonlySet<number> = new Set();
  /** A state whose rules the kernel has rejected so far. */
  #postponed: ClusterNetworkState | undefined;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Sets the state that the kernel holds at startup, or after the node has left its cluster. */
  begin(state: ClusterNetworkState | undefined): void {
    this.#targets = state === undefined ? new Map() : flowTargets(state);
    this.#udpPorts = new Set();
    this.#postponed = undefined;
  }

  /**
   * Deletes the stale entries once the rules of `state` are applied. Before that, the next packet would recreate them.
   * Rejects when `applied` does; the deletion then waits for {@link resume}.
   */
  async follow(state: ClusterNetworkState, applied: Promise<void>): Promise<void> {
    this.#postponed = undefined;
    try {
      await applied;
    } catch (error) {
      this.#postponed = state;
      throw error;
    }
    await this.#deleteStale(state);
  }

  /** Performs a postponed deletion. Call it when the kernel has accepted the rules. */
  async resume(): Promise<void> {
    const state = this.#postponed;
    this.#postponed = undefined;
    if (state !== undefined) {
      await this.#deleteStale(state);
    }
  }

  async #deleteStale(state: ClusterNetworkState): Promise<void> {
    const targets = flowTargets(state);
    const stale = staleBetween(this.#targets, targets);
    this.#targets = targets;
    const udpPorts = servedUdpPorts(state);
    const opened = new Set([...udpPorts].filter((port) => !this.#udpPorts.has(port)));
    this.#udpPorts = udpPorts;
    if (stale.left.size + stale.gone.size + opened.size === 0) {
      return;
    }
    try {
      const addresses = opened.size === 0 ? new Set<string>() : hostAddresses();
      const count = await cutFlows((flow) => isStale(flow, stale) || isUntranslated(flow, opened, addresses));
      this.#logger.debug({ count }, 'deleted stale conntrack entries');
    } catch (err) {
      this.#logger.warn({ err }, 'failed to delete stale conntrack entries');
    }
  }
}

function hostAddresses(): ReadonlySet<string> {
  return new Set(
    Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address)),
  );
}
