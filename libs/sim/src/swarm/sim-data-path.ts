import { decodeProbe, nodeMac, type Probe, type ProbeLink } from '@skep/agent/worker';
import type { Prng } from '@skep/kernel';

import { drawLatencyMs } from '../raft/sim-network.ts';
import type { SimHost } from './sim-host.ts';
import type { WorldContext } from './world-context.ts';

const MTU = 1450;
const MAC_BYTES = 6;

/** The overlay network between the hosts. It carries only the agents' probes and pings. */
export class SimDataPath {
  readonly #world: WorldContext;
  readonly #random: Prng;
  /** The latest probe socket of each host, by MAC address in hex. */
  readonly #sockets = new Map<string, { readonly host: number; readonly received: Probe[] }>();

  constructor(world: WorldContext, random: Prng) {
    this.#world = world;
    this.#random = random;
  }

  /** Opens the socket of a new agent process. */
  open({ number, address }: SimHost): ProbeLink {
    const received: Probe[] = [];
    this.#sockets.set(nodeMac(address).replaceAll(':', ''), { host: number, received });
    return {
      attach: () => MTU,
      send: (frame) => this.#send(number, frame),
      receive: () => received.splice(0),
      close: () => undefined,
    };
  }

  #send(from: number, frame: Buffer): void {
    const { queue, network, scenario } = this.#world;
    const target = this.#sockets.get(frame.toString('hex', 0, MAC_BYTES));
    const probe = decodeProbe(frame);
    if (target !== undefined && probe !== undefined && !network.isDataPathCut(from, target.host)) {
      queue.after(drawLatencyMs(this.#random, scenario.latencyMs), () => target.received.push(probe));
    }
  }
}
