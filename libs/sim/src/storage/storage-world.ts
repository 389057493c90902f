import { ControllerLoop } from '@skep/controlplane';
import { InventoryController, TransferController, type TransferPorts } from '@skep/controlplane/parts';
import { Prng } from '@skep/kernel';
import {
  SESSION_LEVEL_LABEL,
  isTransferActive,
  levelOf,
  type NodeDescription,
  type Task,
  type Volume,
  type VolumeTransfer,
} from '@skep/model';
import { VolumeIndex, overlappingTransfer, problemOf } from '@skep/orchestrator';
import { useVolume } from '@skep/orchestrator/control/volumes/volume';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';
import type { HostResponse, VolumeRequest } from '@skep/wire';

import { AnytimeDataIsKept, type Writer } from '../checkers/anytime-data-is-kept.ts';
import type { Plant } from '../core/plants.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { SwarmWorld, ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { HostVolumes, type SimVolume } from './host-volumes.ts';
import { SimBackups } from './sim-backups.ts';
import { StateRestores } from './state-restores.ts';
import type { StorageScenario } from './storage-scenario.ts';
import { POOL, StorageWorkload, pickAt } from './storage-workload.ts';
import { VolumeSessions } from './volume-sessions.ts';

const WRITE_MS = 400;
const REMEDY_MS = 5_000;
/** How long a node holds a request that follows a pass. */
const PULL_WAIT_MS = 200;
const CLEANUPS_PER_MINUTE = 6;
const BACKUPS_PER_MINUTE = 8;

export function storageExtensions(scenario: StorageScenario): Extensions {
  return { 'storage world': (context) => new StorageExtension(context, scenario) };
}

/** Services with volumes. It runs the real scheduler rules and leader controllers on simulated disks. */
class StorageExtension implements WorldExtension {
  readonly #scenario: StorageScenario;
  readonly #world: SwarmWorld;
  readonly #random: Prng;
  readonly #plant: Plant | undefined;
  readonly #workload: StorageWorkload;
  readonly #sessions: VolumeSessions;
  readonly #backups: SimBackups;
  readonly #disks: ReadonlyMap<string, HostVolumes>;
  readonly #checker = new AnytimeDataIsKept();
  /** The latest committed version of every task and transfer. */
  readonly #tasks = new Map<string, Task>();
  readonly #transfers = new Map<string, VolumeTransfer>();
  readonly #restores = new StateRestores();
  readonly #dispatchers = new Map<string, ManagerParts['dispatcher']>();
  #copies: readonly Volume[] = [];
  #restoreCount = 0;

  constructor({ world, random, plant }: ExtensionContext, scenario: StorageScenario) {
    const root = new Prng(world.seed);
    this.#scenario = scenario;
    this.#random = random;
    this.#plant = plant;
    this.#world = world;
    this.#workload = new StorageWorkload(
      root.fork('storage users'),
      world.hosts.map(({ nodeId }) => nodeId),
      plant,
    );
    this.#sessions = new VolumeSessions({
      world,
      random: root.fork('volume sessions'),
      scenario,
      reportOf: (nodeId) => this.#disk(nodeId).report,
    });
    this.#backups = new SimBackups({
      world,
      random: root.fork('backups'),
      scenario,
      plant,
      sessions: this.#sessions,
      diskOf: (nodeId) => this.#disk(nodeId),
    });
    this.#disks = new Map(
      world.hosts.map((host) => [host.nodeId, this.#newDisk(host, root.fork(`disk ${host.nodeId}`))]),
    );
  }

  start(): void {
    const world = this.#world;
    const schedule = { queue: world.queue, random: this.#random, isOn: () => world.isSafetyPhase };
    world.queue.every(WRITE_MS, () => {
      world.hosts.forEach(({ nodeId, agent }) =>
        agent.engine.running.forEach((each) => this.#write(nodeId, each)),
      );
    });
    world.queue.every(REMEDY_MS, () => {
      if (!world.isSafetyPhase) {
        world.guard(world.requests.command(this.#workload.remedy));
        world.guard(world.requests.command((tx) => this.#selectCopy(tx)));
      }
    });
    schedulePoisson(schedule, this.#scenario.fullDiskPerMinute, () => {
      const disk = this.#disk(this.#random.pick(world.hosts).nodeId);
      disk.isDiskFull = true;
      world.queue.after(this.#random.nextInt(15_000), () => (disk.isDiskFull = false));
    });
    schedulePoisson(schedule, this.#scenario.stateRestoresPerMinute, () => {
      world.guard(world.requests.command(this.#restores.command(this.#random.nextFloat())));
    });
    schedulePoisson(schedule, CLEANUPS_PER_MINUTE, () => this.#removeStaleCopy());
    schedulePoisson(schedule, BACKUPS_PER_MINUTE, () => this.#backups.runNow());
  }

  figures(): Record<string, number> {
    const completed = [...this.#transfers.values()].filter(({ phase }) => phase === 'completed');
    const moves = completed.filter(({ backup }) => backup === undefined).length;
    return {
      ...this.#backups.figures,
      writes: this.#checker.writeCount,
      moves,
      stateRestores: this.#restoreCount,
      restores: completed.length - moves,
    };
  }

  engineOf(): Partial<NodeDescription['engine']> {
    return { labels: { [SESSION_LEVEL_LABEL]: String(levelOf('copyLineage')) } };
  }

  setUp(tx: WriteTx): void {
    tx.patch('cluster', 'cluster', { volumeFailover: false });
  }

  duties(manager: ManagerParts): Duties {
    const { ports, dispatcher } = manager;
    this.#dispatchers.set(manager.nodeId, dispatcher);
    const volumePorts: TransferPorts = {
      ...ports,
      reports: dispatcher.volumes,
      request: (nodeId, request) => this.#request(manager, nodeId, request),
      stage: (request) => this.#backups.stage(manager, request),
    };
    const inventoryPorts = { ...volumePorts, connectedNodeIds: () => dispatcher.connectedNodeIds() };
    const leader = [
      new ControllerLoop(ports, (term) => new InventoryController(inventoryPorts, term)),
      new ControllerLoop(ports, (term) => new TransferController(volumePorts, term)),
      this.#backups.newLoop(manager),
    ];
    return { leader };
  }

  loopTx(tx: WriteTx): WriteTx {
    // Planted bug: the scheduler does not see the locations of volumes.
    const list: WriteTx['list'] = (kind) => (kind === 'volume' ? [] : tx.list(kind));
    return this.#plant === 'forgetVolumes' ? withOverrides(tx, { list }) : tx;
  }

  nextCommand(): Command {
    return this.#workload.next(this.#backups.copies);
  }

  onSession(nodeId: string): void {
    this.#sessions.report(nodeId);
  }

  onContainer(host: number, container: SimContainer): void {
    const nodeId = this.#world.hosts[host - 1]?.nodeId ?? '';
    const writer = this.#writerOf(container);
    for (const name of container.volumes) {
      if (container.state === 'exited') {
        this.#checker.onEnded(writer, name);
        continue;
      }
      const copy = this.#disk(nodeId).open(name);
      if (container.state === 'running') {
        this.#checker.onStarted(writer, copy, this.#copiesOnDisks(name));
        this.#disk(nodeId).advance(name);
      }
    }
    if (container.state !== 'created') {
      // A program also writes as it starts and as it stops.
      this.#write(nodeId, container);
    }
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      this.#backups.onEvent(event);
      if (event.kind === 'task' && event.new !== undefined) {
        this.#tasks.set(event.id, event.new);
      } else if (event.kind === 'volumeTransfer' && event.new !== undefined) {
        this.#transfers.set(event.id, event.new);
      } else if (
        event.kind === 'cluster' &&
        event.new?.recovery &&
        event.new.recovery.sinceMs !== event.old?.recovery?.sinceMs
      ) {
        this.#onStateRestored();
      }
    }
    if (events.some(({ kind }) => kind === 'volume')) {
      this.#copies = tx.list('volume');
      this.#restores.save(tx);
    }
  }

  problem(): Problem | undefined {
    const [active] = this.#activeTransfers();
    if (active !== undefined) {
      const text = `transfer ${active.id} is in the phase ${active.phase} (${active.error ?? 'no error'})`;
      return { property: 'eventually_transfersEnd', text };
    }
    const [nodeId] = [...this.#disks].find(([, disk]) => disk.report.transferIds.length > 0) ?? [];
    return nodeId === undefined
      ? undefined
      : { property: 'finally_stagingIsGone', text: `${nodeId} still has the files of a transfer` };
  }

  /** The manager of a restored cluster has no reports yet. */
  #onStateRestored(): void {
    this.#restoreCount += 1;
    this.#dispatchers.forEach(({ volumes }) => volumes.clear());
    this.#world.hosts.forEach(({ nodeId }) => this.#sessions.report(nodeId));
  }

  /** A user selects a copy only where Skep cannot know it: a restore interrupted its move, or predates its first report. */
  #selectCopy(tx: WriteTx): void {
    const index = new VolumeIndex(tx);
    for (const { name, users = [], expectedDataId } of tx
      .list('volume')
      .filter((copy) => problemOf(index, copy) === 'superseded')) {
      for (const user of users.filter(({ service }) => tx.byName('service', service) !== undefined)) {
        const writer = { slot: `${user.service}.${String(user.slot)}`, hasOwnCopy: user.service === POOL };
        const complete = this.#copiesOnDisks(name).filter((copy) => this.#checker.isComplete(writer, copy));
        const current = complete.find(({ lineage }) => lineage.stale === undefined);
        const node = (current ?? complete[0] ?? this.#world.hosts[0])?.nodeId ?? '';
        if (current === undefined || expectedDataId === '') {
          useVolume(tx, { ...user, volume: name, node, allowEmpty: complete.length === 0 });
        }
      }
    }
  }

  #copiesOnDisks(name: string): SimVolume[] {
    return [...this.#disks.values()].flatMap(({ volumes }) => volumes.get(name) ?? []);
  }

  #activeTransfers(): VolumeTransfer[] {
    return [...this.#transfers.values()].filter(isTransferActive);
  }

  #newDisk(host: SimHost, random: Prng): HostVolumes {
    const { network, hosts } = this.#world;
    return new HostVolumes({
      host,
      random,
      passMsMax: this.#scenario.passMsMax,
      plant: this.#plant,
      reach: (nodeId) => {
        const other = hosts.find((each) => each.nodeId === nodeId);
        const isReachable =
          other?.agent.process.isUp === true &&
          !other.agent.process.isPaused &&
          network.areConnected(host.number, other.number);
        return isReachable ? this.#disk(nodeId) : undefined;
      },
      onChanged: () => this.#sessions.report(host.nodeId),
      onDeleted: (copy) => {
        this.#checker.onDeleted(copy, this.#copiesOnDisks(copy.name));
      },
    });
  }

  #disk(nodeId: string): HostVolumes {
    const disk = this.#disks.get(nodeId);
    if (disk === undefined) {
      throw new Error(`${nodeId} is not a host`);
    }
    return disk;
  }

  #request<R extends VolumeRequest>(
    manager: ManagerParts,
    nodeId: string,
    request: R,
  ): Promise<HostResponse<R['ask']>> {
    return this.#sessions.call(manager, {
      nodeId,
      workMs: request.ask === 'pullVolume' ? PULL_WAIT_MS : 0,
      effect: () => {
        this.#world.trace.record(this.#world.queue.nowMs, nodeId, request.ask);
        return this.#disk(nodeId).handle(request) as HostResponse<R['ask']>;
      },
    });
  }

  #writerOf({ taskId }: SimContainer): Writer {
    const { serviceName = '', slot = 0, oneOff } = this.#tasks.get(taskId) ?? {};
    return {
      taskId,
      slot: `${serviceName}.${String(slot)}`,
      hasOwnCopy: serviceName === POOL,
      isOneOff: oneOff !== undefined,
    };
  }

  #write(nodeId: string, container: SimContainer): void {
    for (const name of container.volumes) {
      this.#disk(nodeId).append(name, this.#checker.acknowledge(this.#writerOf(container), name));
    }
  }

  /** A user trusts `swarm volume ls`, and removes a copy that it shows as stale. */
  #removeStaleCopy(): void {
    const stale = this.#copies.filter(({ name, nodeId, stale: why }) => {
      const involved = { volumes: [{ name, sourceName: name }], fromNodeId: nodeId };
      return why !== undefined && overlappingTransfer(this.#activeTransfers(), involved) === undefined;
    });
    const copy = pickAt(stale, this.#random.nextFloat());
    const isUp = this.#world.hosts.some(({ nodeId, agent }) => nodeId === copy?.nodeId && agent.isConnected);
    // A restored state can be wrong about it, and `swarm doctor` suggests no removal while the current copy is missing.
    const hasSuccessor = ({ name, nodeId }: Volume): boolean =>
      this.#restoreCount === 0 ||
      (this.#disk(nodeId).volumes.get(name)?.lineage.stale !== undefined &&
        this.#copiesOnDisks(name).some(
          ({ lineage }) =>
            lineage.stale === undefined &&
            lineage.dataId === this.#disk(nodeId).volumes.get(name)?.lineage.dataId,
        ));
    if (copy !== undefined && isUp && hasSuccessor(copy) && !this.#disk(copy.nodeId).isInUse(copy.name)) {
      this.#disk(copy.nodeId).remove(copy.name);
    }
  }
}
