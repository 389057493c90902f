import { Prng } from '@skep/kernel';
import type { HostResponse } from '@skep/wire';

import type { Copy } from '../checkers/anytime-data-is-kept.ts';
import type { ManagerParts } from '../swarm/manager-extension.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import { HostVolumes, type DiskRequest, type SimVolume } from './host-volumes.ts';
import type { StorageScenario } from './storage-scenario.ts';
import { VolumeSessions } from './volume-sessions.ts';

/** How long a node holds a request that follows a pass. */
const PULL_WAIT_MS = 200;

/** The volumes of all hosts, and the leader's access to them. */
export class SimDisks {
  readonly all: ReadonlyMap<string, HostVolumes>;
  readonly sessions: VolumeSessions;
  readonly #context: ExtensionContext;
  readonly #scenario: StorageScenario;

  constructor(context: ExtensionContext, scenario: StorageScenario, onDeleted: (copy: Copy) => void) {
    const { world } = context;
    const root = new Prng(world.seed);
    this.#context = context;
    this.#scenario = scenario;
    this.sessions = new VolumeSessions({
      world,
      random: root.fork('volume sessions'),
      scenario,
      reportOf: (nodeId) => this.of(nodeId).report,
    });
    this.all = new Map(
      world.hosts.map((host) => [
        host.nodeId,
        this.#newDisk(host, root.fork(`disk ${host.nodeId}`), onDeleted),
      ]),
    );
  }

  copies(name: string): SimVolume[] {
    return [...this.all.values()].flatMap(({ volumes }) => volumes.get(name) ?? []);
  }

  #newDisk(host: SimHost, random: Prng, onDeleted: (copy: Copy) => void): HostVolumes {
    const { network, hosts } = this.#context.world;
    return new HostVolumes({
      host,
      random,
      passMsMax: this.#scenario.passMsMax,
      plant: this.#context.plant,
      hasLineage:
        this.#context.plant !== 'forgetLineage' && this.#scenario.olderHosts?.includes(host.number) !== true,
      reach: (nodeId) => {
        const other = hosts.find((each) => each.nodeId === nodeId);
        const isReachable =
          other?.agent.process.isUp === true &&
          !other.agent.process.isPaused &&
          network.areConnected(host.number, other.number);
        return isReachable ? this.of(nodeId) : undefined;
      },
      onChanged: () => this.sessions.report(host.nodeId),
      onDeleted,
    });
  }

  of(nodeId: string): HostVolumes {
    const disk = this.all.get(nodeId);
    if (disk === undefined) {
      throw new Error(`${nodeId} is not a host`);
    }
    return disk;
  }

  request<R extends DiskRequest>(
    manager: ManagerParts,
    nodeId: string,
    request: R,
  ): Promise<HostResponse<R['ask']>> {
    return this.sessions.call(manager, {
      nodeId,
      workMs: request.ask === 'pullVolume' ? PULL_WAIT_MS : 0,
      effect: () => {
        this.#context.world.trace.record(this.#context.world.queue.nowMs, nodeId, request.ask);
        return this.of(nodeId).handle(request) as HostResponse<R['ask']>;
      },
    });
  }
}
