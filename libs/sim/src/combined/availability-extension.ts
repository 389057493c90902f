import {
  isStatusStale,
  AT_MOST_ONCE_LABEL,
  type Task,
  type FailoverOverrides,
  type Mount,
  type ServiceSpec,
} from '@skep/model';
import { failOverNodes } from '@skep/orchestrator/admin/nodes/node-failover';
import { desiredStateOf, isLost, isWanted } from '@skep/orchestrator/checkers';
import { restartService, createService } from '@skep/orchestrator/features/services/service';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { AnytimeAtMostOneRuns } from '../checkers/anytime-at-most-one-runs.ts';
import { checkFailover } from '../checkers/anytime-failover-is-needed.ts';
import { AnytimeHealthyTaskStays } from '../checkers/anytime-healthy-task-stays.ts';
import { findStaleStatus } from '../checkers/finally-nothing-leaked.ts';
import type { Plant } from '../core/plants.ts';
import { schedulePoisson } from '../core/poisson.ts';
import { EXCLUSIVE_JOB } from '../schedules/schedules-world.ts';
import { enginesOf, type Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import { takeoverDuty } from '../swarm/sim-takeover.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import type { CombinedScenario } from './combined-scenario.ts';
import { Interruptions } from './interruptions.ts';

const AT_MOST_ONCE_SERVICES = ['singleton', 'writer'];

const ONE = { type: 'replicated', replicas: 1 } as const;
const TASK = { container: { image: 'good:1' }, restart: { delayNs: 3e8 } };
const NFS: Mount = {
  type: 'volume',
  source: 'nfs',
  target: '/data',
  volume: { driver: { name: 'local', options: { type: 'nfs', o: 'addr=nas.example', device: ':/data' } } },
};

/** Planted bugs: the leader acts on other settings than the checkers expect. */
const PLANTED_SETTINGS: Readonly<Partial<Record<Plant, FailoverOverrides>>> = {
  preferReplacement: { adoptionWindowMs: 0 },
  ignorePeers: { disconnectTimeoutMs: 0 },
  skipHold: { holdTimeoutMs: 0 },
  replaceSingleWriter: { networkVolumes: true },
};

const POWER_CHECKS_PER_MINUTE = 6;
const RESTARTS_PER_MINUTE = 1;

/** Interrupts the cluster, and checks that its reaction does no more harm than the fault. */
export class AvailabilityExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #scenario: CombinedScenario;
  readonly #interruptions: Interruptions;
  readonly #stops: AnytimeHealthyTaskStays;
  readonly #atMostOne = new AnytimeAtMostOneRuns([...AT_MOST_ONCE_SERVICES, EXCLUSIVE_JOB]);
  readonly #figures = {
    lostTasks: 0,
    adoptedTasks: 0,
    disconnectedNodes: 0,
    heldNodes: 0,
    poweredOffNodes: 0,
    stateRestores: 0,
    handovers: 0,
  };

  constructor(context: ExtensionContext, scenario: CombinedScenario) {
    this.#context = context;
    this.#scenario = scenario;
    this.#interruptions = new Interruptions(context.world, context.random.fork('interruptions'), scenario);
    this.#stops = new AnytimeHealthyTaskStays(scenario.failover.adoptionWindowMs > scenario.safetyMs);
  }

  setUp(tx: WriteTx): void {
    const { plant } = this.#context;
    tx.patch('cluster', 'cluster', {
      failover: { ...this.#scenario.failover, ...(plant && PLANTED_SETTINGS[plant]) },
    });
  }

  start(): void {
    const { world, random } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    const { nodeId } = random.pick(world.hosts);
    const deploy = (tx: WriteTx): void => {
      if (tx.get('service', 'pinned') === undefined) {
        createSteadyServices(tx, nodeId);
      }
    };
    // The nodes register first, so that the tasks are spread.
    world.queue.after(1_500, () =>
      world.requests.retryUntilAcknowledged(deploy, () => this.#interruptions.start()),
    );
    schedulePoisson(schedule, POWER_CHECKS_PER_MINUTE, () =>
      world.guard(world.requests.command((tx) => this.#confirmPowerOff(tx))),
    );
    schedulePoisson(schedule, RESTARTS_PER_MINUTE, () => {
      const service = random.pick(AT_MOST_ONCE_SERVICES);
      world.guard(world.requests.command((tx) => restartService(tx, { service })));
    });
    if (this.#scenario.hasRestore) {
      world.queue.after(10_000 + random.nextInt(25_000), () => this.#backUpAndRestore());
    }
  }

  /** The operator confirms only what is true. */
  #confirmPowerOff(tx: WriteTx): void {
    const nodes = this.#context.world.hosts.flatMap(({ nodeId, agent }) =>
      agent.isPoweredOff ? nodeId : [],
    );
    if (nodes.length > 0) {
      failOverNodes(tx, { nodes, poweredOff: true });
    }
  }

  #backUpAndRestore(): void {
    const { world, random } = this.#context;
    const backup = world.anyLeader()?.snapshot();
    if (backup !== undefined) {
      world.queue.after(5_000 + random.nextInt(25_000), () => {
        this.#figures.stateRestores += 1;
        this.#stops.onRestored(world.restore(backup));
      });
    }
  }

  duties(manager: ManagerParts): Duties {
    return { follower: [takeoverDuty(this.#context, manager, () => (this.#figures.handovers += 1))] };
  }

  loopTx(tx: WriteTx): WriteTx {
    this.#stops.onPass(tx);
    return plantedLoopTx(this.#context.plant, tx);
  }

  onContainer(_host: number, container: SimContainer): void {
    this.#stops.onContainer(container);
    // A restored leader does not know the tasks that are newer than the backup, so it cannot wait for them.
    if (this.#figures.stateRestores === 0) {
      this.#atMostOne.onContainer(container);
    }
  }

  onStopping(container: SimContainer): void {
    this.#stops.onStopping(container);
  }

  onApplied(tx: ReadTx, applied: AppliedEntry): void {
    this.#stops.onApplied(tx, applied);
    for (const event of applied.events) {
      if (event.kind === 'task' && event.old !== undefined && event.new !== undefined) {
        this.#onTask(event.old, event.new);
      } else if (event.kind === 'node' && event.old !== undefined && event.new !== undefined) {
        const [before, after] = [event.old.status, event.new.status];
        this.#figures.disconnectedNodes += Number(
          after.state === 'disconnected' && before.state !== after.state,
        );
        this.#figures.heldNodes += Number(after.isHeld === true && before.isHeld !== true);
        this.#figures.poweredOffNodes += Number(after.isPoweredOff === true && before.isPoweredOff !== true);
      }
    }
  }

  #onTask(before: Task, task: Task): void {
    this.#figures.adoptedTasks += Number(isLost(before) && desiredStateOf(task) === 'running');
    if (
      desiredStateOf(before) !== 'running' ||
      isWanted(task) ||
      !(isLost(task) || isStatusStale(task.status))
    ) {
      return;
    }
    this.#figures.lostTasks += 1;
    const { world } = this.#context;
    const fault = this.#interruptions.singleFault;
    // A task that was not reported as running gets no traffic, so it is replaced even on a reachable node.
    const isServing = task.status.state === 'running' && this.#stops.isHealthy(task.id);
    if (fault !== undefined && world.leader !== undefined && isServing) {
      const host = world.hostOf(task.nodeId ?? '').number;
      const sinceFaultMs = world.queue.nowMs - fault.startedMs;
      checkFailover(
        { task, host, leader: world.leader.number, partition: fault.partition, sinceFaultMs },
        this.#scenario,
      );
    }
  }

  problem(): Problem | undefined {
    const { leader, hosts } = this.#context.world;
    const tx = leader?.manager.plane?.replica.store.view();
    const text = tx && findStaleStatus(tx, enginesOf(hosts));
    return text === undefined ? undefined : { property: 'eventually_viewMatchesEngines', text };
  }

  get figures(): Record<string, number> {
    return { ...this.#figures, ...this.#interruptions.figures, ...this.#stops.figures };
  }
}

/** Planted bug: the tasks of a node that is down are stopped for good. */
function plantedLoopTx(plant: Plant | undefined, tx: WriteTx): WriteTx {
  const patch: WriteTx['patch'] = (kind, id, fields, options) => {
    const isLoss = 'lostAtMs' in fields && fields.lostAtMs !== undefined;
    return tx.patch(
      kind,
      id,
      isLoss ? { ...fields, lostAtMs: undefined, desiredState: 'shutdown' } : fields,
      options,
    );
  };
  return plant === 'stopLostTasks' ? withOverrides(tx, { patch }) : tx;
}

/** Creates one service for each kind of failover. No user changes them, so few stops of their tasks are justified. */
function createSteadyServices(tx: WriteTx, pinnedNodeId: string): void {
  const specs: readonly ServiceSpec[] = [
    {
      name: 'spread',
      mode: { type: 'replicated', replicas: 4 },
      task: { ...TASK, container: { image: 'slow:1' } },
    },
    {
      name: 'pinned',
      mode: ONE,
      task: { ...TASK, placement: { constraints: [`node.id==${pinnedNodeId}`] } },
    },
    { name: 'monitor', mode: { type: 'global' }, task: TASK },
    { name: 'singleton', labels: { [AT_MOST_ONCE_LABEL]: 'true' }, mode: ONE, task: TASK },
    { name: 'writer', mode: ONE, task: { ...TASK, container: { image: 'good:1', mounts: [NFS] } } },
  ];
  for (const each of specs) {
    createService(tx, each, { newId: () => each.name });
  }
}
