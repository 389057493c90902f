import type { Logger } from 'pino';

import type { RotationChannel } from './rotation-channel.ts';
import { hasSession } from './silent-peers.ts';
import { formatPeers, type TunnelPeer } from './tunnel-plan.ts';
import type { DeviceState } from './wg-config.ts';

/** Peers rotate one at a time, so each attempt starts at a random time within this many milliseconds per peer. */
const SPREAD_MS = 500;
const RETRY_MS = 2000;
/** Attempts start on a tick, and a collision aligns the ticks of two nodes. The jitter must therefore span several ticks. */
const RETRY_JITTER_MS = 4000;

interface KeyRotatorPorts {
  readonly channel: Pick<RotationChannel, 'hasJustSwitched' | 'isPeerRotating' | 'whenReady'>;
  readonly logger: Pick<Logger, 'warn'>;
  readonly isDue: () => boolean;
  readonly peers: () => readonly TunnelPeer[];
  readonly observe: () => Promise<DeviceState>;
  /** Replaces the key and announces it to the peers. */
  readonly switchKey: () => Promise<void>;
}

/** Rotates the key of a tunnel once every peer that has a session is ready to follow. The others get it from the leader. */
export class KeyRotator {
  readonly #ports: KeyRotatorPorts;
  /** Set while a rotation is due: the time of the next attempt, and the peers that the last one waited for. */
  #attempt: { readonly atMs: number; readonly waitsFor: string } | undefined;

  constructor(ports: KeyRotatorPorts) {
    this.#ports = ports;
  }

  async rotateIfDue(): Promise<void> {
    const { channel, logger, isDue, peers, observe, switchKey } = this.#ports;
    if (!isDue()) {
      this.#attempt = undefined;
      return;
    }
    const draw = Math.random();
    const spreadMs = draw * peers().length * SPREAD_MS;
    const attempt = (this.#attempt ??= { atMs: performance.now() + spreadMs, waitsFor: '' });
    if (performance.now() < attempt.atMs) {
      return;
    }
    const state = await observe();
    if (channel.isPeerRotating) {
      return;
    }
    const connected = peers().filter(
      (peer) => hasSession(peer, state, Date.now()) || channel.hasJustSwitched(peer.address),
    );
    const pending = await channel.whenReady(
      connected.map(({ address }) => address),
      switchKey,
    );
    const waitsFor = formatPeers(connected.filter(({ address }) => pending.has(address)));
    if (waitsFor !== '' && waitsFor !== attempt.waitsFor) {
      logger.warn({ peers: waitsFor }, 'the WireGuard key rotation waits for swarmd on peers');
    }
    this.#attempt = { atMs: performance.now() + RETRY_MS + draw * RETRY_JITTER_MS + spreadMs, waitsFor };
  }
}
