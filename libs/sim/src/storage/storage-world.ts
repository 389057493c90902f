import { ControllerLoop } from '@skep/controlplane';
import {
  InventoryController,
  TransferController,
  withoutDrills,
  type TransferPorts,
} from '@skep/controlplane/parts';
import { Prng } from '@skep/kernel';
import { isDataDirectory, isTransferActive, type Task, type Volume, type VolumeTransfer } from '@skep/model';
import { VolumeIndex, overlappingTransfer, UNIDENTIFIED_DATA, problemOf } from '@skep/orchestrator';
import { useVolume } from '@skep/orchestrator/features/volumes/volume';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { AnytimeDataIsKept, type Writer } from '../checkers/anytime-data-is-kept.ts';
import { isStackVolume } from '../checkers/anytime-stack-is-consistent.ts';
import type { Plant } from '../core/plants.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { SwarmWorld, ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { DrillExtension } from './drill-extension.ts';
import { SimBackups } from './sim-backups.ts';
import { SimDisks } from './sim-disks.ts';
import { StackMoveExtension, isMovingVolume } from './stack-move-extension.ts';
import { StackRestoreExtension } from './stack-restore-extension.ts';
import { StateRestores } from './state-restores.ts';
import type { StorageParts } from './storage-parts.ts';
import type { StorageScenario } from './storage-scenario.ts';
import { DIRECTORY, POOL, StorageWorkload, pickAt } from './storage-workload.ts';

const WRITE_MS = 400;
const REMEDY_MS = 5_000;
const CLEANUPS_PER_MINUTE = 6;
const BACKUPS_PER_MINUTE = 8;

export function storageExtensions(scenario: StorageScenario): Extensions {
  let created: StorageExtension | undefined;
  const storage = (context: ExtensionContext): StorageExtension =>
    (created ??= new StorageExtension(context, scenario));
  const restores: Extensions = {
    drills: (context) => storage(context).drills,
    'stack restores': (context) => new StackRestoreExtension(context, storage(context).parts),
  };
  const moves: Extensions = {
    'stack moves': (context) => new StackMoveExtension(context, storage(context).parts),
  };
  return {
    'storage world': storage,
    ...(scenario.restoresStacks && restores),
    ...(scenario.movesStacks && moves),
  };
}

/** Omits plain bind mounts, and the volumes of the stacks, which have their own checkers. */
const volumesOf = ({ volumes }: SimContainer): string[] =>
  volumes.filter((name) =>
    isDataDirectory(name) ? name === DIRECTORY : !isStackVolume(name) && !isMovingVolume(name),
  );

/** Services with volumes. It runs the real scheduler rules and leader controllers on simulated disks. */
class StorageExtension implements WorldExtension {
  readonly parts: StorageParts;
  readonly drills: DrillExtension;
  readonly #scenario: StorageScenario;
  readonly #world: SwarmWorld;
  readonly #random: Prng;
  readonly #plant: Plant | undefined;
  readonly #workload: StorageWorkload;
  readonly #backups: SimBackups;
  readonly #disks: SimDisks;
  readonly #checker = new AnytimeDataIsKept();
  /** The latest committed version of every task and transfer. */
  readonly #tasks = new Map<string, Task>();
  readonly #transfers = new Map<string, VolumeTransfer>();
  readonly #restores = new StateRestores();
  readonly #dispatchers = new Map<string, ManagerParts['dispatcher']>();
  /** The records whose data ID the last restored state did not know. */
  #unidentified: ReadonlySet<string> = new Set();
  #copies: readonly Volume[] = [];
  /** Their copies cannot be removed. */
  #holding: readonly VolumeTransfer[] = [];
  #restoreCount = 0;

  constructor(context: ExtensionContext, scenario: StorageScenario) {
    const { world, random, plant } = context;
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
    this.#disks = new SimDisks(context, scenario, (copy) => {
      this.#checker.onDeleted(copy, this.#disks.copies(copy.name));
    });
    this.#backups = new SimBackups({
      world,
      random: root.fork('backups'),
      scenario,
      plant,
      sessions: this.#disks.sessions,
      diskOf: (nodeId) => this.#disks.of(nodeId),
    });
    this.parts = { disks: this.#disks, backups: this.#backups, env: this.#workload.env };
    this.drills = new DrillExtension(context, this.parts);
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
      const disk = this.#disks.of(this.#random.pick(world.hosts).nodeId);
      disk.isDiskFull = true;
      world.queue.after(this.#random.nextInt(15_000), () => (disk.isDiskFull = false));
    });
    schedulePoisson(schedule, this.#scenario.stateRestoresPerMinute, () => {
      world.guard(world.requests.command(this.#restores.command(this.#random.nextFloat())));
    });
    schedulePoisson(schedule, CLEANUPS_PER_MINUTE, () => this.#removeStaleCopy());
    schedulePoisson(schedule, BACKUPS_PER_MINUTE, () => this.#backups.runNow());
  }

  get figures(): Record<string, number> {
    const completed = [...this.#transfers.values()].filter(({ phase }) => phase === 'completed');
    const moves = completed.filter(({ backup }) => backup === undefined).length;
    return {
      ...this.#backups.figures,
      writes: this.#checker.writeCount,
      moves,
      // The combined world counts its own kind of state restore.
      ...(this.#restoreCount > 0 && { stateRestores: this.#restoreCount }),
      restores: completed.length - moves,
    };
  }

  duties(manager: ManagerParts): Duties {
    const { ports, dispatcher } = manager;
    this.#dispatchers.set(manager.nodeId, dispatcher);
    const drills = this.drills.runnerOf(manager);
    const volumePorts: TransferPorts = {
      ...ports,
      reports: withoutDrills(dispatcher.volumes, drills.activeIds),
      request: (nodeId, request) => this.#disks.request(manager, nodeId, request),
      stage: (request) => this.#backups.stage(manager, request),
    };
    const inventoryPorts = { ...volumePorts, connectedNodeIds: () => dispatcher.connectedNodeIds() };
    const leader = [
      new ControllerLoop(ports, (term) => new InventoryController(inventoryPorts, term)),
      new ControllerLoop(ports, (term) => new TransferController(volumePorts, term)),
      this.#backups.newLoop(manager, drills),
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
    this.#disks.sessions.report(nodeId);
  }

  onContainer(host: number, container: SimContainer): void {
    const nodeId = this.#world.hosts[host - 1]?.nodeId ?? '';
    const writer = this.#writerOf(container);
    for (const name of volumesOf(container)) {
      if (container.state === 'exited') {
        this.#checker.onEnded(writer, name);
        continue;
      }
      const copy = this.#disks.of(nodeId).open(name);
      if (container.state === 'running') {
        this.#checker.onStarted(writer, copy, this.#disks.copies(name));
        this.#disks.of(nodeId).advance(name);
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
        this.#onStateRestored(tx);
      }
    }
    if (events.some(({ kind }) => kind === 'volumeTransfer' || kind === 'stackMove')) {
      this.#holding = new VolumeIndex(tx).activeTransfers();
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
    const [nodeId] = [...this.#disks.all].find(([, disk]) => disk.report.transferIds.length > 0) ?? [];
    return nodeId === undefined
      ? undefined
      : { property: 'finally_stagingIsGone', text: `${nodeId} still has the files of a transfer` };
  }

  /** The manager of a restored cluster has no reports yet. */
  #onStateRestored(tx: ReadTx): void {
    this.#unidentified = new Set(
      tx
        .list('volume')
        .filter(({ expectedDataId }) => expectedDataId === '')
        .map(({ id }) => id),
    );
    this.#restoreCount += 1;
    this.#dispatchers.forEach(({ volumes }) => volumes.clear());
    this.#world.hosts.forEach(({ nodeId }) => this.#disks.sessions.report(nodeId));
  }

  /** A user selects a copy only where Skep cannot know it: a restore interrupted its move, or predates its first report. */
  #selectCopy(tx: WriteTx): void {
    const index = new VolumeIndex(tx);
    for (const record of tx.list('volume').filter((copy) => problemOf(index, copy) === 'superseded')) {
      const { name, users = [] } = record;
      // A service also waits for the data of a removed one.
      const mounting = index.servicesOf(name).map(({ spec }) => spec.name);
      const bound = users.filter(({ service }) => tx.byName('service', service) !== undefined);
      for (const user of bound.length > 0 ? bound : mounting.map((service) => ({ service, slot: 1 }))) {
        const writer = { slot: `${user.service}.${String(user.slot)}`, hasOwnCopy: user.service === POOL };
        const complete = this.#disks.copies(name).filter((copy) => this.#checker.isComplete(writer, copy));
        const current = complete.find(({ lineage }) => lineage.stale === undefined);
        const node = (current ?? complete[0] ?? this.#world.hosts[0])?.nodeId ?? '';
        if (current === undefined || this.#isUntraceable(record, current.lineage.dataId)) {
          useVolume(tx, { ...user, volume: name, node, allowEmpty: complete.length === 0 });
        }
      }
    }
  }

  /** After the restore, the node can report the placeholder of a later transfer. That does not lead to the data either. */
  #isUntraceable({ id, expectedDataId, observed }: Volume, dataId: string): boolean {
    return (
      expectedDataId === '' ||
      expectedDataId === UNIDENTIFIED_DATA ||
      (this.#unidentified.has(id) && observed?.lineage?.dataId !== dataId)
    );
  }

  #activeTransfers(): VolumeTransfer[] {
    return [...this.#transfers.values()].filter(isTransferActive);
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
    for (const name of volumesOf(container)) {
      this.#disks.of(nodeId).append(name, this.#checker.acknowledge(this.#writerOf(container), name));
    }
  }

  /** A user trusts `swarm volume ls`, and removes a copy that it shows as stale. */
  #removeStaleCopy(): void {
    const stale = this.#copies.filter(({ name, nodeId, stale: why }) => {
      const involved = { volumes: [{ name, sourceName: name }], fromNodeId: nodeId };
      return why !== undefined && overlappingTransfer(this.#holding, involved) === undefined;
    });
    const copy = pickAt(stale, this.#random.nextFloat());
    const isUp = this.#world.hosts.some(({ nodeId, agent }) => nodeId === copy?.nodeId && agent.isConnected);
    // A restored state can be wrong about it, and `swarm doctor` suggests no removal while the current copy is missing.
    const hasSuccessor = ({ name, nodeId }: Volume): boolean =>
      this.#restoreCount === 0 ||
      (this.#disks.of(nodeId).volumes.get(name)?.lineage.stale !== undefined &&
        this.#disks
          .copies(name)
          .some(
            ({ lineage }) =>
              lineage.stale === undefined &&
              lineage.dataId === this.#disks.of(nodeId).volumes.get(name)?.lineage.dataId,
          ));
    if (copy !== undefined && isUp && hasSuccessor(copy) && !this.#disks.of(copy.nodeId).isInUse(copy.name)) {
      this.#disks.of(copy.nodeId).remove(copy.name);
    }
  }
}
