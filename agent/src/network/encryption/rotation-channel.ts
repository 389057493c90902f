import type { Socket } from 'node:dgram';

import { resolvesWithin } from '@skep/io/timers';
import { isWireGuardKey } from '@skep/model/network-encryption';

const PREPARE_ATTEMPTS = 5;
const PREPARE_TIMEOUT_MS = 100;
const ACK_TIMEOUT_MS = 500;
/** Time for a few handshake attempts with a peer's new key, which are 5 seconds apart. */
const HANDSHAKE_MS = 12_000;
/** How long a peer's message defers this node's own rotation: until the peer has switched, and until the handshake. */
const DEFER_MS = { prepare: 1000, switch: 250 } as const;

/** A peer's announcement that it replaces its public key now. */
export interface KeySwitch {
  readonly address: string;
  readonly from: string;
  readonly to: string;
}

interface ChannelHandlers {
  readonly isPeer: (address: string) => boolean;
  readonly onSwitch: (change: KeySwitch) => void;
}

/**
 * Coordinates key rotations with the peers, without the managers. The messages travel inside the tunnel, so WireGuard
 * authenticates their source address. A node sends `prepare`, waits for `ready` from every peer, and sends `switch`,
 * which the peers acknowledge.
 *
 * Two peers must not switch at once, because each would miss the other's message. A node therefore sends no `ready`
 * during its own rotation, and starts none during that of a peer.
 */
export class RotationChannel {
  readonly #handlers: ChannelHandlers;
  readonly #deferredUntilMs = new Map<string, number>();
  readonly #switchedAtMs = new Map<string, number>();
  #socket: Socket | undefined;
  #port = 0;
  /** Set during this node's rotation. */
  #onReady: ((address: string) => void) | undefined;
  #onAck: (() => void) | undefined;

  constructor(handlers: ChannelHandlers) {
    this.#handlers = handlers;
  }

  get isPeerRotating(): boolean {
    const nowMs = performance.now();
    return [...this.#deferredUntilMs.values()].some((untilMs) => untilMs > nowMs);
  }

  /** Whether a peer has switched so recently that it may have no session yet. */
  hasJustSwitched(address: string): boolean {
    return performance.now() - (this.#switchedAtMs.get(address) ?? -Infinity) < HANDSHAKE_MS;
  }

  /** Does nothing if the channel is open. */
  open(port: number, openSocket: () => Socket): void {
    this.#port = port;
    this.#socket ??= openSocket()
      .on('message', (message, { address }) => {
        this.#receive(message.toString('latin1'), address);
      })
      // An error loses a message, which the protocol tolerates.
      .on('error', () => undefined)
      .unref();
  }

  close(): void {
    this.#socket?.close();
    this.#socket = undefined;
    this.#deferredUntilMs.clear();
    this.#switchedAtMs.clear();
  }

  /** Runs `switchKey` if the peers at all these addresses are ready. Otherwise returns those that are not. */
  async whenReady(
    addresses: readonly string[],
    switchKey: () => Promise<void>,
  ): Promise<ReadonlySet<string>> {
    const pending = new Set(addresses);
    const allReady = Promise.withResolvers<undefined>();
    this.#onReady = (address) => {
      if (pending.delete(address) && pending.size === 0) {
        allReady.resolve(undefined);
      }
    };
    try {
      for (let attempt = 0; attempt < PREPARE_ATTEMPTS && pending.size > 0; attempt += 1) {
        await this.#send([...pending], 'prepare');
        await resolvesWithin(allReady.promise, PREPARE_TIMEOUT_MS);
      }
      if (pending.size === 0) {
        await switchKey();
      }
      return pending;
    } finally {
      this.#onReady = undefined;
    }
  }

  /** Sends `switch` twice, because the old key cannot send a retry later. */
  announce(addresses: readonly string[], from: string, to: string): Promise<void> {
    return this.#send([...addresses, ...addresses], `switch ${from} ${to}`);
  }

  /**
   * Announces a switch, and waits for the first acknowledgement. On a busy host, a sent message can still be queued in
   * wireguard-go, which would drop it with the old key. Waiting for all peers would cut off those that follow first.
   */
  async announceAndFlush(addresses: readonly string[], from: string, to: string): Promise<void> {
    const acknowledged = Promise.withResolvers<undefined>();
    this.#onAck = () => {
      acknowledged.resolve(undefined);
    };
    await this.announce(addresses, from, to);
    await resolvesWithin(acknowledged.promise, ACK_TIMEOUT_MS);
    this.#onAck = undefined;
  }

  #receive(message: string, address: string): void {
    if (!this.#handlers.isPeer(address)) {
      return;
    }
    const [verb, from = '', to = ''] = message.split(' ');
    if (verb === 'switch' && isWireGuardKey(to)) {
      this.#deferredUntilMs.set(address, performance.now() + DEFER_MS.switch);
      this.#switchedAtMs.set(address, performance.now());
      void this.#send([address], 'ack');
      this.#handlers.onSwitch({ address, from, to });
    } else if (verb === 'ack') {
      this.#onAck?.();
    } else if (verb === 'ready') {
      this.#onReady?.(address);
    } else if (verb === 'prepare' && this.#onReady === undefined) {
      this.#deferredUntilMs.set(address, performance.now() + DEFER_MS.prepare);
      void this.#send([address], 'ready');
    }
  }

  async #send(addresses: readonly string[], message: string): Promise<void> {
    const socket = this.#socket;
    if (socket !== undefined) {
      await Promise.all(
        addresses.map(
          (address) => new Promise((resolve) => socket.send(message, this.#port, address, resolve)),
        ),
      );
    }
  }
}
