import { ControllerLoop } from '@skep/controlplane';
import {
  InventoryController,
  ReplicationController,
  TransferController,
  type TransferPorts,
} from '@skep/controlplane/parts';
import type { Prng } from '@skep/kernel';
import { isTransferActive, type VolumeSet, type VolumeTransfer } from '@skep/model';
import { expiryDelayMs, isNodeReachable, type SetReports } from '@skep/orchestrator';
import { Violation } from '@skep/orchestrator/checkers';
import { beginRecovery } from '@skep/orchestrator/features/volumes/volume';
import { Store, encodeEntry, toEntry, type AppliedEntry, type ReadTx, type WriteTx } from '@skep/store';

import { AnytimeAtMostOneRuns } from '../checkers/anytime-at-most-one-runs.ts';
import { AnytimeLossIsReported } from '../checkers/anytime-loss-is-reported.ts';
import { schedulePoisson } from '../core/poisson.ts';
import {
  FATAL_FAULTS,
  HARMLESS_FAULTS,
  LeaseFaults,
  OUTAGE_MS,
  TARGETED_FAULTS,
} from '../leases/lease-faults.ts';
import { drawLeaseScenario, type LeaseScenario } from '../leases/leases-world.ts';
import { SimDisks } from '../storage/sim-disks.ts';
import { drawStorageScenario, type StorageScenario } from '../storage/storage-scenario.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { DATABASES, ReplicationWorkload } from './replication-workload.ts';

export type ReplicationScenario = StorageScenario & LeaseScenario;

const WRITE_MS = 400;
const PULL_MS = 3_000;
const REMEDY_MS = 10_000;
const FAILOVER_MS_MAX = 30_000;
const CALM_INTERVAL_MS = OUTAGE_MS + 25_000;
/** Covers the drift of the leader's clock, and the delay until it notices that a node is lost. */
const LOSS_SLACK_MS = 5_000;

export function drawReplicationScenario(random: Prng): ReplicationScenario {
  const lease = drawLeaseScenario(random.fork('leases'));
  const calm = {
    passMsMax: 500,
    reportMsMax: 20,
    lostResponseShare: 0,
    fullDiskPerMinute: 0,
    hasRestore: false,
  };
  return { ...drawStorageScenario(random), ...lease, safetyMs: 200_000, ...(lease.isCalm && calm) };
}

export const replicationExtensions = (scenario: ReplicationScenario): Extensions => ({
  replication: (context) => new ReplicationExtension(context, scenario),
});

/** Replicated databases with automatic failover. It runs the real leader controllers and leases on simulated disks. */
class ReplicationExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #scenario: ReplicationScenario;
  readonly #disks: SimDisks;
  readonly #faults: LeaseFaults;
  readonly #workload: ReplicationWorkload;
  readonly #atMostOne = new AnytimeAtMostOneRuns(DATABASES.map(({ name }) => name));
  readonly #checker = new AnytimeLossIsReported();
  readonly #loops = new Map<string, ControllerLoop<ReplicationController>>();
  /** The last container of each database that has started. */
  readonly #writers = new Map<string, { readonly host: SimHost; readonly container: SimContainer }>();
  readonly #counts = { convert: 0, switchover: 0, failover: 0, timedFailovers: 0, stateRestores: 0 };
  #sets: readonly VolumeSet[] = [];
  #transfers: readonly VolumeTransfer[] = [];

  constructor(context: ExtensionContext, scenario: ReplicationScenario) {
    const { world, random } = context;
    const reports = (): SetReports =>
      this.#loops.get(world.leader?.nodeId ?? '')?.current?.reports ?? new Map();
    this.#context = context;
    this.#scenario = scenario;
    this.#disks = new SimDisks(context, scenario, () => undefined);
    this.#faults = new LeaseFaults(world, random.fork('faults'));
    this.#workload = new ReplicationWorkload(
      random.fork('users'),
      world.hosts.map(({ nodeId }) => nodeId),
      reports,
    );
  }

  get figures(): Record<string, number> {
    const { convert: conversions, switchover: switchovers, failover: failovers, ...others } = this.#counts;
    return { ...this.#checker.figures, conversions, switchovers, failovers, ...others };
  }

  start(): void {
    const { world, random } = this.#context;
    world.hosts.forEach(({ agent }) => agent.process.setClockRate(1 + random.pick([-0.1, 0.1])));
    world.requests.retryUntilAcknowledged(this.#workload.create, () => undefined);
    world.queue.every(WRITE_MS, () => {
      world.hosts.forEach(({ nodeId, agent }) =>
        agent.engine.running.forEach((each) => this.#write(nodeId, each)),
      );
    });
    world.queue.every(PULL_MS, () => {
      this.#disks.pullSnapshots();
      this.#checker.onDisksChanged(this.#disks.allWrites());
    });
    world.queue.every(REMEDY_MS, () => {
      if (!world.isSafetyPhase) {
        world.guard(world.requests.command(this.#workload.remedy));
      }
    });
    if (this.#scenario.isCalm) {
      world.queue.after(20_000, () => this.#timeFailover());
      world.queue.after(20_000 + CALM_INTERVAL_MS, () => this.#timeFailover());
      world.queue.after(10_000 + 2 * CALM_INTERVAL_MS, () => this.#failWhileLagging());
    } else {
      this.#scheduleChaos();
    }
  }

  duties(manager: ManagerParts): Duties {
    const { ports: base, dispatcher } = manager;
    // Planted bug: the volume controllers do not see the tasks of the old primary.
    const blind = (tx: WriteTx): WriteTx =>
      withOverrides(tx, {
        tasksByNode: (id) => (isNodeReachable(tx.get('node', id)) ? tx.tasksByNode(id) : []),
      });
    const unfenced: Partial<TransferPorts> = {
      view: (fn) => base.view((tx) => fn(blind(tx as WriteTx))),
      update: (context, fn) => base.update(context, (tx) => fn(blind(tx))),
    };
    const ports: TransferPorts = {
      ...base,
      ...(this.#context.plant === 'promoteWithoutFence' && unfenced),
      reports: dispatcher.volumes,
      request: (nodeId, request) => this.#disks.request(manager, nodeId, request),
      stage: () => Promise.reject(new Error('this world has no backups')),
    };
    const inventoryPorts = { ...ports, ...base, connectedNodeIds: () => dispatcher.connectedNodeIds() };
    const replication = new ControllerLoop(ports, (term) => new ReplicationController(ports, term));
    this.#loops.set(manager.nodeId, replication);
    dispatcher.leaseRequests.add(({ session }) => this.#faults.requested(session.nodeId));
    const leader = [
      new ControllerLoop(ports, (term) => new InventoryController(inventoryPorts, term)),
      new ControllerLoop(ports, (term) => new TransferController(ports, term)),
      replication,
    ];
    return { leader };
  }

  onSession(nodeId: string): void {
    this.#disks.sessions.report(nodeId);
    this.#faults.sessionOpened(nodeId);
  }

  onContainer(number: number, container: SimContainer): void {
    const host = this.#context.world.hosts[number - 1];
    this.#atMostOne.onContainer(container);
    if (host === undefined || container.state === 'exited') {
      return;
    }
    const disk = this.#disks.of(host.nodeId);
    const copies = container.volumes.map((name) => disk.open(name).writes);
    if (container.state === 'running') {
      this.#checker.onStarted(serviceOf(container), host.nodeId, copies);
      this.#writers.set(serviceOf(container), { host, container });
      container.volumes.forEach((name) => disk.advance(name));
      this.#write(host.nodeId, container);
    }
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (
        event.kind === 'volumeTransfer' &&
        event.new?.phase === 'completed' &&
        event.old?.phase !== 'completed'
      ) {
        this.#onCompleted(event.new);
      }
    }
    this.#sets = tx.list('volumeSet');
    this.#transfers = tx.list('volumeTransfer');
  }

  problem(): Problem | undefined {
    const active = this.#transfers.find(isTransferActive);
    if (active !== undefined) {
      return { property: 'eventually_transfersEnd', text: `${active.id} is in the phase ${active.phase}` };
    }
    const isProtected = ({ standbys, standbysWanted, problems }: VolumeSet): boolean =>
      standbys.length === standbysWanted && standbys.every(({ state }) => state === 'current') && !problems;
    const stray = this.#sets.find((set) => !isProtected(set) || set.standbysWanted === 0);
    if (stray !== undefined || this.#sets.length !== DATABASES.length) {
      return { property: 'eventually_standbysAreCurrent', text: JSON.stringify(stray ?? this.#sets) };
    }
    const down = DATABASES.find(({ name }) => this.#writers.get(name)?.container.state !== 'running');
    return down && { property: 'eventually_servicesConverge', text: `${down.name} does not run` };
  }

  #onCompleted({ set, volumes }: VolumeTransfer): void {
    const database = DATABASES.find((each) => volumes.some(({ name }) => name === each.volumes[0]));
    if (set !== undefined) {
      this.#counts[set.kind] += 1;
    }
    if (set?.kind === 'failover' && database !== undefined) {
      const lossMsMax =
        set.isAutomatic === true ? database.maxLagMs + expiryDelayMs('normal') + LOSS_SLACK_MS : Infinity;
      this.#checker.onFailover({ service: database.name, stateAtMs: set.stateAtMs ?? 0, lossMsMax });
    }
  }

  #scheduleChaos(): void {
    const { world, random } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    const victim = (): SimHost =>
      this.#writers.get(random.pick(DATABASES).name)?.host ?? random.pick(world.hosts);
    const faults = [...HARMLESS_FAULTS, ...FATAL_FAULTS, ...FATAL_FAULTS, ...TARGETED_FAULTS];
    schedulePoisson(schedule, 1.5, () => this.#faults.inject(random.pick(faults), victim()));
    schedulePoisson(schedule, 10, () => world.guard(world.requests.command(this.#workload.next())));
    schedulePoisson(schedule, 0.6, () => this.#failWhileLagging());
    schedulePoisson(schedule, this.#scenario.fullDiskPerMinute, () => {
      const disk = this.#disks.of(random.pick(world.hosts).nodeId);
      disk.isDiskFull = true;
      world.queue.after(random.nextInt(15_000), () => (disk.isDiskFull = false));
    });
    if (this.#scenario.hasRestore) {
      world.queue.after(20_000 + random.nextInt(80_000), () => this.#backUpAndRestore());
    }
  }

  /** The standbys fall behind, and then the primary is cut off. */
  #failWhileLagging(): void {
    const { world, random } = this.#context;
    const host = this.#writers.get('db')?.host ?? random.pick(world.hosts);
    const stallMs = random.nextInt(45_000);
    this.#disks.stallReplication(host.nodeId, stallMs + OUTAGE_MS);
    world.queue.after(stallMs, () => world.isSafetyPhase && this.#faults.inject('partition', host));
  }

  /** The operator starts all nodes before the restore, as the manual demands. */
  #backUpAndRestore(): void {
    const { world, random } = this.#context;
    const backup = world.anyLeader()?.snapshot();
    const restore = (): void => {
      const isQuiet =
        world.hosts.every(({ agent }) => agent.isConnected) && !this.#transfers.some(isTransferActive);
      if (backup === undefined || !world.isSafetyPhase) {
        return;
      }
      if (isQuiet) {
        this.#counts.stateRestores += 1;
        world.restore(withRecovery(backup));
      } else {
        world.queue.after(1_000, restore);
      }
    };
    world.queue.after(random.nextInt(90_000), restore);
  }

  #timeFailover(): void {
    const { world, random } = this.#context;
    const before = this.#writers.get('db');
    const fault = random.pick(FATAL_FAULTS);
    this.#faults.inject(fault, before?.host ?? random.pick(world.hosts));
    world.queue.after(FAILOVER_MS_MAX, () => {
      const after = this.#writers.get('db');
      this.#counts.timedFailovers += 1;
      if (after?.host === before?.host || after?.container.state !== 'running') {
        throw new Violation(
          'anytime_failoverIsTimely',
          `db does not run on a standby 30 s after the fault ${fault}`,
        );
      }
    });
  }

  #write(nodeId: string, container: SimContainer): void {
    const write = this.#checker.acknowledge(serviceOf(container), this.#context.world.queue.nowMs);
    container.volumes.forEach((name) => this.#disks.of(nodeId).append(name, write));
  }
}

const serviceOf = ({ labels }: SimContainer): string => labels['com.docker.swarm.service.name'] ?? '';

function withRecovery(backup: Uint8Array): Uint8Array {
  const store = new Store();
  store.restore(backup);
  const planned = store.plan(beginRecovery, { nowMs: store.view().cluster()?.updatedAtMs ?? 0 });
  store.apply(encodeEntry(toEntry(planned, { newId: () => 'recovery' })), store.logIndex + 1);
  return store.snapshot();
}
