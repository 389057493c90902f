import { isDeepStrictEqual } from 'node:util';

import { defined, errorMessage, poll, type Timers } from '@skep/kernel';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import type { AgentMessage, DataPathResult } from '@skep/wire';
import type { Logger } from 'pino';

import { isEncryptedLink, usablePeers } from '../state/active-overlays.ts';
import { DEFAULT_NAMING, nodeMac, tunnelVxlanName, vxlanName } from '../state/naming.ts';
import type { ClusterTopology } from '../state/state.ts';
import { PeerPings } from './peer-pings.ts';
import { HEARD, SMALL_BYTES, encodeProbe } from './probe-frame.ts';
import { ProbeRounds } from './probe-rounds.ts';
import type { ProbeLink } from './probe-socket.ts';

export const PROBE_TICK_MS = 2_000;
/** The leader ignores failures of peers that do not probe. That can change, so failures are reported again. */
const REPEAT_ROUNDS = 2;

interface ProbePorts {
  readonly link: ProbeLink;
  /** For the peers with an encrypted link, if the ingress network is plain. */
  readonly tunnelLink?: ProbeLink;
  readonly timers: Timers;
  /** A number in [0, 1). */
  readonly random: () => number;
  readonly log: Logger;
}

/** Probes the path to the other nodes through the VXLAN device of the ingress network, and reports changes to the leader. */
export class DataPathProbe {
  readonly pings: PeerPings;
  readonly #ports: ProbePorts;
  #cluster: Pick<ClusterTopology, 'self' | 'peers'> | undefined;
  #target: { readonly device: string; readonly addr: string; readonly rounds: ProbeRounds } | undefined;
  /** The second device of the ingress network, and the addresses of the peers behind it. */
  #tunnel:
    | { readonly device: string; readonly peers: ReadonlySet<string>; mtu?: number | undefined }
    | undefined;
  #send: ((report: AgentMessage) => void) | undefined;
  #reported: { readonly result: DataPathResult | undefined; ageTicks: number } | undefined;
  #stop: (() => void) | undefined;
  #hasWarned = false;

  constructor(ports: ProbePorts) {
    this.#ports = ports;
    this.pings = new PeerPings({
      timers: ports.timers,
      poll: () => this.#guard(() => this.#receive()),
      send: (nodeId, kind) => this.#guard(() => this.#sendPing(nodeId, kind)),
      report: (nodeIds) => this.#send?.({ t: 'peersAlive', nodeIds }),
    });
  }

  /** Starts probing, or updates the peers. Nodes that are not ready are left out: they are reported as down. */
  follow(cluster: ClusterTopology): void {
    const { nodeId, dataPathAddr: addr } = cluster.self;
    const ingress = cluster.networks.find(({ isIngress }) => isIngress);
    const device = ingress && vxlanName(DEFAULT_NAMING, ingress.vni);
    if (device === undefined) {
      this.#target = undefined;
    } else if (this.#target?.device !== device || this.#target.addr !== addr) {
      const offset = Math.floor(this.#ports.random() * cluster.peers.length);
      this.#target = { device, addr, rounds: new ProbeRounds(nodeId, offset) };
    }
    this.#cluster = { self: cluster.self, peers: usablePeers(cluster) };
    const tunnelled = this.#cluster.peers.filter((peer) => isEncryptedLink(cluster, peer));
    this.#tunnel =
      ingress === undefined || isEncryptedNetwork(ingress.driverOpts) || tunnelled.length === 0
        ? undefined
        : {
            device: tunnelVxlanName(DEFAULT_NAMING, ingress.vni),
            peers: new Set(tunnelled.map((peer) => peer.addr)),
          };
    this.#target?.rounds.setPeers(this.#cluster.peers.filter(({ isReady }) => isReady));
    if (this.#stop === undefined) {
      this.#stop = poll(this.#ports.timers, PROBE_TICK_MS, () => this.#guard(() => this.#tick()));
      this.pings.listen();
    }
  }

  stop(): void {
    this.#stop?.();
    // Ignores a `follow` that is still queued.
    this.#stop = () => undefined;
    this.pings.stop();
    this.#ports.link.close();
    this.#ports.tunnelLink?.close();
  }

  connected(send: (report: AgentMessage) => void): void {
    this.#send = send;
    this.#reported = undefined;
    this.pings.setSession(true);
  }

  disconnected(): void {
    this.#send = undefined;
    this.pings.setSession(false);
  }

  /** Reads the queued frames. Returns the MTU of the device, or undefined if there is none. */
  #receive(): number | undefined {
    const { link, tunnelLink } = this.#ports;
    const mtu = this.#target && link.attach(this.#target.device);
    const frames = mtu === undefined ? [] : link.receive();
    if (this.#tunnel !== undefined && tunnelLink !== undefined) {
      this.#tunnel.mtu = tunnelLink.attach(this.#tunnel.device);
      frames.push(...tunnelLink.receive());
    }
    frames.filter(({ kind }) => kind === undefined).forEach((probe) => this.#target?.rounds.receive(probe));
    this.pings.receive(frames);
    return mtu;
  }

  #linkTo(addr: string): ProbeLink | undefined {
    return this.#tunnel?.peers.has(addr) === true ? this.#ports.tunnelLink : this.#ports.link;
  }

  #sendPing(peerId: string, kind: 'ping' | 'pong'): void {
    const peer = this.#cluster?.peers.find(({ nodeId }) => nodeId === peerId);
    if (this.#cluster !== undefined && peer !== undefined) {
      const { nodeId, dataPathAddr } = this.#cluster.self;
      const frame = { kind, nodeId, bytes: SMALL_BYTES, mtu: 0, heard: HEARD.nothing };
      this.#linkTo(peer.addr)?.send(
        encodeProbe(frame, { from: nodeMac(dataPathAddr), to: nodeMac(peer.addr) }),
      );
    }
  }

  #tick(): void {
    const mtu = this.#receive();
    if (this.#target === undefined || mtu === undefined) {
      this.#report(undefined, 0);
      return;
    }
    const { rounds } = this.#target;
    const from = nodeMac(this.#target.addr);
    const tunnel = this.#tunnel;
    const tunnelMtuOf = (addr: string): number | undefined =>
      tunnel?.peers.has(addr) === true ? tunnel.mtu : undefined;
    for (const { addr, probe } of rounds.tick(mtu, tunnelMtuOf)) {
      this.#linkTo(addr)?.send(encodeProbe(probe, { from, to: nodeMac(addr) }));
    }
    // After a restart, the leader keeps the previous result until there is a new one.
    const result = rounds.result();
    if (result !== undefined) {
      this.#report(result, REPEAT_ROUNDS * rounds.roundTicks);
    }
  }

  #guard(action: () => unknown): void {
    try {
      action();
    } catch (error) {
      this.#ports.log[this.#hasWarned ? 'debug' : 'warn'](
        { err: errorMessage(error) },
        'cannot probe the data path',
      );
      this.#hasWarned = true;
      this.#report(undefined, 0);
    }
  }

  #report(result: DataPathResult | undefined, repeatTicks: number): void {
    const last = this.#reported;
    if (last !== undefined && isDeepStrictEqual(last.result, result)) {
      last.ageTicks += 1;
      const hasFailures = result !== undefined && result.silent.length + result.limited.length > 0;
      if (!hasFailures || last.ageTicks < repeatTicks) {
        return;
      }
    }
    this.#reported = { result, ageTicks: 0 };
    this.#send?.(defined({ t: 'dataPath', result }));
  }
}
