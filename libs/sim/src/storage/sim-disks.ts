import { Prng } from '@skep/kernel';
import type { HostResponse, VolumeSetRequest } from '@skep/wire';

import type { Copy } from '../checkers/anytime-data-is-kept.ts';
import type { ManagerParts } from '../swarm/manager-extension.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import { HostSets } from './host-sets.ts';
import { HostVolumes, type DiskRequest, type SimVolume } from './host-volumes.ts';
import type { StorageScenario } from './storage-scenario.ts';
import { VolumeSessions } from './volume-sessions.ts';

/** How long a node holds a request that follows a pass. */
const PULL_WAIT_MS = 200;

const isSetRequest = (request: DiskRequest | VolumeSetRequest): request is VolumeSetRequest =>
  ['inspectSets', 'configureSet', 'syncSet', 'promoteSet'].includes(request.ask);

/** The volumes of all hosts, and the leader's access to them. */
export class SimDisks {
  readonly all: ReadonlyMap<string, HostVolumes>;
  readonly sessions: VolumeSessions;
  readonly #sets: ReadonlyMap<string, HostSets>;
  /** Until when no standby receives snapshots from a node. */
  readonly #stalls = new Map<string, number>();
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
    this.#sets = new Map(
      world.hosts.map((host) => [host.nodeId, this.#newSets(host, root.fork(`sets ${host.nodeId}`))]),
    );
  }

  /** Every list of writes in a volume, a snapshot or a diverged copy. */
  allWrites(): (readonly number[])[] {
    const volumes = [...this.all.values()].flatMap((disk) => [...disk.volumes.values()]);
    return [
      ...volumes.map(({ writes }) => writes),
      ...[...this.#sets.values()].flatMap((sets) => sets.savedWrites),
    ];
  }

  pullSnapshots(): void {
    for (const { nodeId, agent } of this.#context.world.hosts) {
      if (agent.process.isUp && !agent.process.isPaused) {
        this.#sets.get(nodeId)?.pullAll();
      }
    }
  }

  stallReplication(nodeId: string, durationMs: number): void {
    this.#stalls.set(nodeId, this.#context.world.queue.nowMs + durationMs);
  }

  #newSets(host: SimHost, random: Prng): HostSets {
    const { plant, world } = this.#context;
    const isStalled = (nodeId: string): boolean => world.queue.nowMs < (this.#stalls.get(nodeId) ?? 0);
    return new HostSets({
      nodeId: host.nodeId,
      disk: this.of(host.nodeId),
      plant,
      nowMs: () => world.queue.nowMs,
      afterTransfer: (run) => host.agent.process.post(1 + random.nextInt(this.#scenario.passMsMax), run),
      reach: (nodeId) =>
        this.#reaches(host, nodeId) && !isStalled(nodeId) ? this.#sets.get(nodeId) : undefined,
      onChanged: () => this.sessions.report(host.nodeId),
    });
  }

  #reaches(host: SimHost, nodeId: string): boolean {
    const { network, hosts } = this.#context.world;
    const other = hosts.find((each) => each.nodeId === nodeId);
    return (
      other?.agent.process.isUp === true &&
      !other.agent.process.isPaused &&
      network.areConnected(host.number, other.number)
    );
  }

  copies(name: string): SimVolume[] {
    return [...this.all.values()].flatMap(({ volumes }) => volumes.get(name) ?? []);
  }

  #newDisk(host: SimHost, random: Prng, onDeleted: (copy: Copy) => void): HostVolumes {
    return new HostVolumes({
      host,
      random,
      passMsMax: this.#scenario.passMsMax,
      plant: this.#context.plant,
      hasLineage: this.#context.plant !== 'forgetLineage',
      reach: (nodeId) => (this.#reaches(host, nodeId) ? this.of(nodeId) : undefined),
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

  request<R extends DiskRequest | VolumeSetRequest>(
    manager: ManagerParts,
    nodeId: string,
    request: R,
  ): Promise<HostResponse<R['ask']>> {
    return this.sessions.call(manager, {
      nodeId,
      workMs: request.ask === 'pullVolume' || request.ask === 'syncSet' ? PULL_WAIT_MS : 0,
      effect: () => {
        this.#context.world.trace.record(this.#context.world.queue.nowMs, nodeId, request.ask);
        return (
          isSetRequest(request) ? this.#sets.get(nodeId)?.handle(request) : this.of(nodeId).handle(request)
        ) as HostResponse<R['ask']>;
      },
    });
  }
}
