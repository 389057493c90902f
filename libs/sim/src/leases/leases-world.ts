import type { LeasePorts } from '@skep/controlplane/parts';
import type { Prng } from '@skep/kernel';
import { sidecarNetwork, type Mount, type ServiceSpec } from '@skep/model';
import { FAILOVER_LABEL, hasLeaseExpired } from '@skep/model/task-lease';
import { Violation } from '@skep/orchestrator/checkers';
import { createService, restartService } from '@skep/orchestrator/features/services/service';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { AnytimeAtMostOneRuns } from '../checkers/anytime-at-most-one-runs.ts';
import { AnytimeExpiredTaskHasStopped } from '../checkers/anytime-expired-task-has-stopped.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { SimProcess } from '../core/sim-process.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { FATAL_FAULTS, HARMLESS_FAULTS, LeaseFaults, OUTAGE_MS, TARGETED_FAULTS } from './lease-faults.ts';
import { StalledExpiry } from './stalled-expiry.ts';

export interface LeaseScenario extends SwarmScenario {
  /** One fault at a time, so that the reaction to each can be checked. Otherwise faults overlap. */
  readonly isCalm: boolean;
  readonly hasRestore: boolean;
}

interface Writer {
  readonly host: SimHost;
  readonly container: SimContainer;
}

const WRITER = 'writer';
const SERVICES = [WRITER, 'singleton', 'shipper'];
const NFS: Mount = {
  type: 'volume',
  source: 'nfs',
  target: '/data',
  volume: { driver: { name: 'local', options: { type: 'nfs', o: 'addr=nas.example', device: ':/data' } } },
};

/** The largest deviation of a clock that the leases allow. */
const DRIFT_SHARE = 0.1;
const FAILOVER_MS_MAX = 30_000;
const CALM_INTERVAL_MS = OUTAGE_MS + 15_000;

const NO_FAULTS = {
  lossShare: 0,
  reorderShare: 0,
  managerCrashPerMinute: 0,
  agentCrashPerMinute: 0,
  powerLossPerMinute: 0,
  absencePerMinute: 0,
  partitionPerMinute: 0,
  pausePerMinute: 0,
  transferPerMinute: 0,
  oomPerMinute: 0,
  pullFailureShare: 0,
  startFailureShare: 0,
  slowDiskShare: 0,
  engineMs: [1, 100],
} as const;

export function drawLeaseScenario(random: Prng): LeaseScenario {
  const drawn = drawSwarmScenario(random);
  const isCalm = random.chance(0.5);
  return {
    ...drawn,
    ...(isCalm ? NO_FAULTS : {}),
    managers: 3,
    hosts: 5,
    safetyMs: isCalm ? 6 * CALM_INTERVAL_MS : 150_000,
    roleChangesPerMinute: 0,
    flipShare: 0,
    isCalm,
    hasRestore: random.chance(0.3),
  };
}

export const leaseExtensions = (scenario: LeaseScenario): Extensions => ({
  leases: (context) => new LeaseExtension(context, scenario),
});

/** Runs services with automatic failover, and cuts their nodes off in every way. No user confirms a power-off. */
class LeaseExtension implements WorldExtension {
  readonly figures = { expiredLeases: 0, fencedTasks: 0, timedFailovers: 0, keptLeases: 0, stateRestores: 0 };
  readonly #context: ExtensionContext;
  readonly #scenario: LeaseScenario;
  readonly #faults: LeaseFaults;
  readonly #stall: StalledExpiry;
  readonly #atMostOne = new AnytimeAtMostOneRuns(SERVICES);
  readonly #expired = new AnytimeExpiredTaskHasStopped();
  #writer: Writer | undefined;

  constructor(context: ExtensionContext, scenario: LeaseScenario) {
    this.#context = context;
    this.#scenario = scenario;
    this.#faults = new LeaseFaults(context.world, context.random.fork('faults'));
    this.#stall = new StalledExpiry(context.world);
  }

  start(): void {
    const { world, random } = this.#context;
    for (const { agent } of world.hosts) {
      agent.process.setClockRate(1 + random.pick([-DRIFT_SHARE, DRIFT_SHARE]));
    }
    world.requests.retryUntilAcknowledged(createServices, () => undefined);
    if (this.#scenario.isCalm) {
      this.#scheduleSingleFaults();
      return;
    }
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    const faults = [...HARMLESS_FAULTS, ...FATAL_FAULTS, ...TARGETED_FAULTS];
    schedulePoisson(schedule, 3, () =>
      this.#faults.inject(random.pick(faults), this.#writer?.host ?? random.pick(world.hosts)),
    );
    schedulePoisson(schedule, 2, () => this.#restart(random.pick(SERVICES)));
    if (this.#scenario.hasRestore) {
      world.queue.after(20_000 + random.nextInt(80_000), () => this.#backUpAndRestore());
    }
  }

  #scheduleSingleFaults(): void {
    const { safetyMs, hasRestore } = this.#scenario;
    for (let atMs = 10_000; atMs < safetyMs; atMs += CALM_INTERVAL_MS) {
      const injectLast = (): void => (hasRestore ? this.#backUpAndRestore() : this.#stallExpiry());
      const isLast = atMs + CALM_INTERVAL_MS >= safetyMs;
      this.#context.world.queue.after(atMs, isLast ? injectLast : () => this.#injectSingle());
    }
  }

  #runningWriter(): Writer {
    if (this.#writer?.container.state !== 'running') {
      throw new Violation('anytime_failoverIsTimely', 'the writer does not run after a fault has ended');
    }
    return this.#writer;
  }

  #stallExpiry(): void {
    this.#runningWriter();
    this.#stall.inject(this.#context.random.chance(0.5));
    this.#restart(WRITER);
  }

  #injectSingle(): void {
    const { world, random } = this.#context;
    const before = this.#runningWriter();
    const faults = random.pick([HARMLESS_FAULTS, FATAL_FAULTS, TARGETED_FAULTS, TARGETED_FAULTS]);
    const fault = random.pick<(typeof faults)[number]>(faults);
    this.#faults.inject(fault, before.host);
    if (faults === HARMLESS_FAULTS) {
      world.queue.after(CALM_INTERVAL_MS - 1_000, () => {
        this.figures.keptLeases += 1;
        if (world.isSafetyPhase && before.container.state !== 'running') {
          throw new Violation('anytime_leaseSurvives', `the writer has stopped after the fault ${fault}`);
        }
      });
    } else if (faults === FATAL_FAULTS) {
      world.queue.after(FAILOVER_MS_MAX, () => {
        this.figures.timedFailovers += 1;
        if (this.#writer === before || this.#writer?.container.state !== 'running') {
          throw new Violation('anytime_failoverIsTimely', `no new writer runs 30 s after the fault ${fault}`);
        }
      });
    }
  }

  #restart(service: string): void {
    const { world } = this.#context;
    world.guard(world.requests.command((tx) => restartService(tx, { service })));
  }

  /** The restored leader does not know the writer, whose node is cut off. */
  #backUpAndRestore(): void {
    const { world } = this.#context;
    const backup = world.anyLeader()?.snapshot();
    if (backup === undefined || this.#writer === undefined) {
      return;
    }
    this.#faults.inject('partition', this.#writer.host);
    world.queue.after(OUTAGE_MS + 3_000, () => {
      this.figures.stateRestores += 1;
      this.#faults.isolate(this.#writer === undefined ? [] : [this.#writer.host], OUTAGE_MS);
      this.#expired.onRestored();
      world.restore(backup);
    });
  }

  duties({ dispatcher }: ManagerParts): Duties {
    dispatcher.leaseRequests.add(({ session }) => this.#faults.requested(session.nodeId));
    return {};
  }

  leasePorts(ports: LeasePorts, process: SimProcess): LeasePorts {
    return this.#stall.wrap(ports, process);
  }

  onSession(nodeId: string): void {
    this.#faults.sessionOpened(nodeId);
  }

  onContainer(number: number, container: SimContainer): void {
    this.#atMostOne.onContainer(container);
    this.#expired.onContainer(container);
    const host = this.#context.world.hosts[number - 1];
    const isWriter = container.labels['com.docker.swarm.service.name'] === WRITER;
    if (isWriter && host !== undefined && container.state === 'running') {
      this.#writer = { host, container };
    }
  }

  onApplied(_tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind !== 'task' || event.old === undefined || event.new === undefined) {
        continue;
      }
      if (hasLeaseExpired(event.new) && !hasLeaseExpired(event.old)) {
        this.#expired.onExpired(event.id);
        this.figures[event.new.status.state === 'orphaned' ? 'expiredLeases' : 'fencedTasks'] += 1;
      }
    }
  }

  problem(): Problem | undefined {
    return this.#writer?.container.state === 'running'
      ? undefined
      : { property: 'eventually_servicesConverge', text: 'the writer does not run' };
  }
}

/** A single writer with a sidecar, and a service without volumes. */
function createServices(tx: WriteTx): void {
  const common = {
    mode: { type: 'replicated', replicas: 1 },
    labels: { [FAILOVER_LABEL]: 'automatic' },
  } as const;
  const task = { container: { image: 'good:1' }, restart: { delayNs: 3e8 } };
  const specs: readonly ServiceSpec[] = [
    { ...common, name: WRITER, task: { ...task, container: { image: 'good:1', mounts: [NFS] } } },
    { ...common, name: 'singleton', task },
    { mode: common.mode, name: 'shipper', task: { ...task, networks: [{ target: sidecarNetwork(WRITER) }] } },
  ];
  for (const spec of specs.filter(({ name }) => tx.get('service', name) === undefined)) {
    createService(tx, spec, { newId: () => spec.name });
  }
}
