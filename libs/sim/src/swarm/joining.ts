import type { Prng } from '@skep/kernel';

import type { EventQueue } from '../core/event-queue.ts';
import { drawLatencyMs } from '../raft/sim-network.ts';
import type { SimHost } from './sim-host.ts';
import { addressOf } from './sim-manager.ts';

const RETRY_MS = 500;
const TIMEOUT_MS = 3_000;

/** The network that carries join requests. */
export interface JoinNetwork {
  readonly queue: EventQueue;
  readonly random: Prng;
  readonly latencyMs: readonly [number, number];
  readonly hosts: readonly SimHost[];
  isCut(from: number, to: number): boolean;
}

/**
 * Sends join requests from a manager with an empty disk to random managers until one succeeds. A lost request or
 * response causes a timeout and may leave a member without a process, which the next attempt replaces.
 */
export function requestJoin(network: JoinNetwork, host: SimHost, onJoined: (raftId: number) => void): void {
  const { process } = host.manager;
  const retry = (afterMs: number): void => {
    process.after(afterMs, () => {
      requestJoin(network, host, onJoined);
    });
  };
  const target = network.random.pick(network.hosts);
  if (target === host || !target.manager.isEnabled) {
    retry(RETRY_MS);
    return;
  }
  let isSettled = false;
  const respond = (run: () => void): void => {
    transmit(network, target.number, host.number, () => {
      process.whenAwake(() => {
        if (!isSettled) {
          isSettled = true;
          run();
        }
      }, life);
    });
  };
  const { life } = process;
  transmit(network, host.number, target.number, () => {
    const { plane } = target.manager;
    target.manager.process.whenAwake(() => {
      plane?.addManager({ nodeId: host.nodeId, addr: addressOf(host.number) }).then(
        (raftId) => {
          respond(() => {
            onJoined(raftId);
          });
        },
        () => {
          respond(() => {
            retry(RETRY_MS);
          });
        },
      );
    });
  });
  process.after(TIMEOUT_MS, () => {
    if (!isSettled) {
      isSettled = true;
      requestJoin(network, host, onJoined);
    }
  });
}

/** Calls `run` when a message arrives, unless a partition drops it. */
function transmit(network: JoinNetwork, from: number, to: number, run: () => void): void {
  network.queue.after(drawLatencyMs(network.random, network.latencyMs), () => {
    if (!network.isCut(from, to)) {
      run();
    }
  });
}
