import type { DataPathResult, WirePeer } from '@skep/wire';

import { VXLAN_OVERHEAD_BYTES } from '../plan/plan.ts';
import { HEARD, SMALL_BYTES, type Probe } from './probe-frame.ts';

/** Bounds the work of a tick, whatever the size of the cluster. */
export const PEERS_PER_TICK = 16;
/** A peer fails after so many rounds without a probe, plus some ticks for scheduling delays. */
const MISSED_ROUNDS = 4;
const SLACK_TICKS = 2;
/** Common underlay MTUs. They are tried only on a path that loses full-size probes, to find a size that works. */
const UNDERLAY_MTUS = [
  8950, 1500, 1492, 1480, 1460, 1450, 1420, 1400, 1380, 1350, 1300, 1280, 1200, 1000, 626,
];

interface PeerState {
  readonly addr: string;
  /** The tick at which probing of this peer began. */
  readonly since: number;
  /** The last tick at which a probe arrived, by size. */
  readonly arrivals: Map<number, number>;
  /** MTU of the peer's VXLAN device. */
  mtu: number;
  /** The last tick at which a full-size probe arrived, or since which one is expected. */
  fullSizeAt: number;
  /** What the peer receives from this node. */
  heard: number;
}

/**
 * Decides which probes to send, and evaluates those that arrive. Every node sends to all its peers in turn, and judges
 * only what it receives, so a failure names its direction. Time is counted in ticks: a stalled process blames no peer.
 */
export class ProbeRounds {
  readonly #nodeId: string;
  #peers = new Map<string, PeerState>();
  #ticks = 0;
  #cursor: number;
  #hasResult = false;

  /** `offset` spreads the nodes over the peer list, so that they do not all send to the same peer at once. */
  constructor(nodeId: string, offset: number) {
    this.#nodeId = nodeId;
    this.#cursor = offset;
  }

  /** Ticks that it takes to send to every peer once. */
  get roundTicks(): number {
    return Math.max(1, Math.ceil(this.#peers.size / PEERS_PER_TICK));
  }

  get #timeoutTicks(): number {
    return MISSED_ROUNDS * this.roundTicks + SLACK_TICKS;
  }

  /** Two more rounds let the peer try smaller sizes. */
  get #mtuTimeoutTicks(): number {
    return this.#timeoutTicks + 2 * this.roundTicks + 1;
  }

  /** A peer with a new address starts again. */
  setPeers(peers: readonly Pick<WirePeer, 'nodeId' | 'addr'>[]): void {
    this.#peers = new Map(
      peers.map(({ nodeId, addr }): [string, PeerState] => {
        const existing = this.#peers.get(nodeId);
        return existing?.addr === addr
          ? [nodeId, existing]
          : [
              nodeId,
              { addr, since: this.#ticks, arrivals: new Map(), mtu: 0, fullSizeAt: 0, heard: HEARD.nothing },
            ];
      }),
    );
  }

  receive({ nodeId, bytes, mtu, heard }: Probe): void {
    const peer = this.#peers.get(nodeId);
    if (peer === undefined) {
      return;
    }
    if (peer.mtu !== mtu) {
      peer.arrivals.clear();
    }
    if (bytes === mtu || this.#heardFrom(peer) === HEARD.nothing) {
      peer.fullSizeAt = this.#ticks;
    }
    peer.mtu = mtu;
    peer.heard = heard;
    if (bytes === mtu || bytes === SMALL_BYTES || UNDERLAY_MTUS.includes(bytes + VXLAN_OVERHEAD_BYTES)) {
      peer.arrivals.set(bytes, this.#ticks);
    }
  }

  /** Advances the time, and returns the probes to send. `tunnelMtuOf` has the MTU for a peer behind another device. */
  tick(
    deviceMtu: number,
    tunnelMtuOf?: (addr: string) => number | undefined,
  ): { readonly addr: string; readonly probe: Probe }[] {
    this.#ticks += 1;
    const peers = [...this.#peers.values()];
    const start = this.#cursor % Math.max(1, peers.length);
    const due = [...peers.slice(start), ...peers.slice(0, start)].slice(0, PEERS_PER_TICK);
    this.#cursor = start + due.length;
    return due.flatMap((peer) => {
      const mtu = tunnelMtuOf?.(peer.addr) ?? deviceMtu;
      const ladder = UNDERLAY_MTUS.map((each) => each - VXLAN_OVERHEAD_BYTES).filter((bytes) => bytes < mtu);
      const heard = this.#heardFrom(peer);
      const sizes = [SMALL_BYTES, mtu, ...(peer.heard === HEARD.smallOnly ? ladder : [])];
      return sizes.map((bytes) => ({ addr: peer.addr, probe: { nodeId: this.#nodeId, bytes, mtu, heard } }));
    });
  }

  /** Undefined until every peer has confirmed both directions or timed out. */
  result(): DataPathResult | undefined {
    const peers = [...this.#peers];
    this.#hasResult ||= peers.every(
      ([, peer]) =>
        (peer.heard === HEARD.all && this.#heardFrom(peer) === HEARD.all) ||
        this.#ticks - peer.since > this.#mtuTimeoutTicks + this.roundTicks + SLACK_TICKS,
    );
    if (!this.#hasResult) {
      return undefined;
    }
    const isSilent = (peer: PeerState): boolean =>
      this.#heardFrom(peer) === HEARD.nothing && !this.#isRecent(peer.since);
    const isLimited = (peer: PeerState): boolean =>
      this.#heardFrom(peer) === HEARD.smallOnly && this.#ticks - peer.fullSizeAt > this.#mtuTimeoutTicks;
    return {
      silent: peers.filter(([, peer]) => isSilent(peer)).map(([nodeId]) => nodeId),
      limited: peers
        .filter(([, peer]) => isLimited(peer))
        .map(([nodeId, peer]) => ({
          nodeId,
          lostBytes: peer.mtu + VXLAN_OVERHEAD_BYTES,
          passedBytes: Math.max(...this.#recentSizes(peer)) + VXLAN_OVERHEAD_BYTES,
        })),
    };
  }

  #isRecent(tick: number | undefined): boolean {
    return tick !== undefined && this.#ticks - tick <= this.#timeoutTicks;
  }

  #recentSizes({ arrivals }: PeerState): number[] {
    return [...arrivals].filter(([, tick]) => this.#isRecent(tick)).map(([bytes]) => bytes);
  }

  #heardFrom(peer: PeerState): number {
    if (this.#isRecent(peer.arrivals.get(peer.mtu))) {
      return HEARD.all;
    }
    return this.#isRecent(peer.arrivals.get(SMALL_BYTES)) ? HEARD.smallOnly : HEARD.nothing;
  }
}
