import { isDeepStrictEqual } from 'node:util';

import { defined, errorMessage, every, type Timers } from '@skep/kernel';
import { sessionSupports } from '@skep/model';
import { type DataPathReport, type DataPathResult } from '@skep/wire';
import type { Logger } from 'pino';

import { usablePeers } from '../state/active-overlays.ts';
import { DEFAULT_NAMING, nodeMac, vxlanName } from '../state/naming.ts';
import type { ClusterNetworkState } from '../state/state.ts';
import { encodeProbe } from './probe-frame.ts';
import { ProbeRounds } from './probe-rounds.ts';
import type { ProbeLink } from './probe-socket.ts';

export const PROBE_TICK_MS = 2_000;
/** The leader ignores failures of peers that do not probe. That can change, so failures are reported again. */
const REPEAT_ROUNDS = 2;

interface ProbePorts {
  readonly link: ProbeLink;
  readonly timers: Timers;
  /** A number in [0, 1). */
  readonly random: () => number;
  readonly log: Logger;
}

/** Probes the path to the other nodes through the VXLAN device of the ingress network, and reports changes to the leader. */
export class DataPathProbe {
  readonly #ports: ProbePorts;
  #target: { readonly device: string; readonly addr: string; readonly rounds: ProbeRounds } | undefined;
  #send: ((report: DataPathReport) => void) | undefined;
  #reported: { readonly result: DataPathResult | undefined; ageTicks: number } | undefined;
  #stop: (() => void) | undefined;
  #hasWarned = false;

  constructor(ports: ProbePorts) {
    this.#ports = ports;
  }

  /** Starts probing, or updates the peers. Nodes that are not ready are left out: they are reported as down. */
  follow(cluster: ClusterNetworkState): void {
    const { nodeId, dataPathAddr: addr } = cluster.self;
    const ingress = cluster.networks.find(({ isIngress }) => isIngress);
    const device = ingress && vxlanName(DEFAULT_NAMING, ingress.vni);
    if (device === undefined) {
      this.#target = undefined;
    } else if (this.#target?.device !== device || this.#target.addr !== addr) {
      const offset = Math.floor(this.#ports.random() * cluster.peers.length);
      this.#target = { device, addr, rounds: new ProbeRounds(nodeId, offset) };
    }
    this.#target?.rounds.setPeers(usablePeers(cluster).filter(({ isReady }) => isReady));
    this.#stop ??= every(this.#ports.timers, PROBE_TICK_MS, () => {
      this.#tick();
    });
  }

  stop(): void {
    this.#stop?.();
    // Ignores a `follow` that is still queued.
    this.#stop = () => undefined;
    this.#ports.link.close();
  }

  /** A session with a manager of this session level has opened. */
  connected(level: number, send: (report: DataPathReport) => void): void {
    this.#send = sessionSupports(level, 'dataPathProbes') ? send : undefined;
    this.#reported = undefined;
  }

  disconnected(): void {
    this.#send = undefined;
  }

  #tick(): void {
    const { link, log } = this.#ports;
    const target = this.#target;
    try {
      const mtu = target && link.attach(target.device);
      if (target === undefined || mtu === undefined) {
        this.#report(undefined, 0);
        return;
      }
      const { rounds } = target;
      for (const probe of link.receive()) {
        rounds.receive(probe);
      }
      const from = nodeMac(target.addr);
      for (const { addr, probe } of rounds.tick(mtu)) {
        link.send(encodeProbe(probe, { from, to: nodeMac(addr) }));
      }
      // After a restart, the leader keeps the previous result until there is a new one.
      const result = rounds.result();
      if (result !== undefined) {
        this.#report(result, REPEAT_ROUNDS * rounds.roundTicks);
      }
    } catch (error) {
      log[this.#hasWarned ? 'debug' : 'warn']({ err: errorMessage(error) }, 'cannot probe the data path');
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
