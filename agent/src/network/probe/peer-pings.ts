import { every, type Timers } from '@skep/kernel';

import type { Probe } from './probe-frame.ts';

const POLL_MS = 100;
/** How many polls follow a ping, in either direction. */
const POLLS_AFTER_PING = 30;

interface PingPorts {
  readonly timers: Timers;
  /** Reads the socket, and passes its frames to {@link PeerPings.receive}. */
  readonly poll: () => void;
  readonly send: (nodeId: string, kind: 'ping' | 'pong') => void;
  readonly report: (nodeIds: string[]) => void;
}

/**
 * Pings the peers whose heartbeats the leader misses, and responds to the pings of others. The socket cannot signal a
 * frame, so it is polled, but only while a ping or a response is likely.
 */
export class PeerPings {
  readonly #ports: PingPorts;
  readonly #awaited = new Set<string>();
  #hasSession = false;
  #pollsLeft = 0;
  #stopPolling: (() => void) | undefined;
  #isStopped = false;

  constructor(ports: PingPorts) {
    this.#ports = ports;
  }

  ping(nodeIds: readonly string[]): void {
    // A queued response to a ping of long ago proves nothing.
    this.#ports.poll();
    for (const nodeId of nodeIds) {
      this.#awaited.add(nodeId);
      this.#ports.send(nodeId, 'ping');
    }
    this.listen();
  }

  receive(frames: readonly Probe[]): void {
    const senders = (wanted: Probe['kind']): string[] => [
      ...new Set(frames.filter(({ kind }) => kind === wanted).map(({ nodeId }) => nodeId)),
    ];
    for (const nodeId of senders('ping')) {
      this.#ports.send(nodeId, 'pong');
      this.listen();
    }
    const alive = senders('pong').filter((nodeId) => this.#awaited.delete(nodeId));
    if (alive.length > 0) {
      this.#ports.report(alive);
    }
  }

  /** A node without a session listens all the time. */
  setSession(hasSession: boolean): void {
    this.#hasSession = hasSession;
    if (!hasSession) {
      this.listen();
    }
  }

  listen(): void {
    this.#pollsLeft = POLLS_AFTER_PING;
    if (!this.#isStopped) {
      this.#stopPolling ??= every(this.#ports.timers, POLL_MS, () => this.#poll());
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopPolling?.();
  }

  #poll(): void {
    this.#pollsLeft -= 1;
    this.#ports.poll();
    if (this.#pollsLeft <= 0 && this.#hasSession) {
      this.#awaited.clear();
      this.#stopPolling?.();
      this.#stopPolling = undefined;
    }
  }
}
