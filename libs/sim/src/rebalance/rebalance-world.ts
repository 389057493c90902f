import { ControllerLoop } from '@skep/controlplane';
import { RebalanceController } from '@skep/controlplane/rebalance';
import type { Prng } from '@skep/kernel';
import { compareTaskStates, type Mount, type Task } from '@skep/model';
import type { RebalanceRun, RebalanceSettings } from '@skep/model/rebalance';
import { rebalanceStateOf } from '@skep/orchestrator';
import { updateNode } from '@skep/orchestrator/admin/nodes/node';
import { Violation, desiredStateOf, isKept, isWanted } from '@skep/orchestrator/checkers';
import { cancelRebalance, startRebalance } from '@skep/orchestrator/features/rebalance/rebalance';
import { createService } from '@skep/orchestrator/features/services/service';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { FastTime } from '../core/fast-time.ts';
import type { Plant } from '../core/plants.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { SwarmWorld, ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { plantedPorts } from './rebalance-plants.ts';

/** A run is shorter than an hour, so the hourly budget applies to all of it. */
const SETTINGS: RebalanceSettings = { isAutomatic: true, maxConcurrent: 2, maxPerHour: 3, stableMs: 1000 };
const TYPO = 'typo';
const CONSTRAINTS = [`node.labels.tier != ${TYPO}`];
const DATA: Mount = { type: 'bind', source: '/srv', target: '/data' };

/** A swarm scenario with frequent failovers. */
export function drawRebalanceScenario(random: Prng): SwarmScenario {
  return {
    ...drawSwarmScenario(random.fork('swarm')),
    managers: 3,
    hosts: 3 + random.nextInt(2),
    safetyMs: 60_000 + random.nextInt(20_000),
    transferPerMinute: 2 + random.nextInt(4),
    roleChangesPerMinute: 0,
  };
}

export const REBALANCE_EXTENSIONS: Extensions = {
  'rebalance users': (context) => new RebalanceExtension(context),
};

/** Runs the automatic mode, while users drain and mislabel nodes briefly, and start and cancel rebalances. */
class RebalanceExtension implements WorldExtension {
  readonly #world: SwarmWorld;
  readonly figures = { movesStarted: 0, automaticMoves: 0, movesCompleted: 0, excludedStops: 0 };
  readonly #random: Prng;
  readonly #plant: Plant | undefined;
  /** The run after the latest committed entry. */
  #run: RebalanceRun | undefined;

  constructor({ world, random, plant }: ExtensionContext) {
    this.#world = world;
    this.#random = random;
    this.#plant = plant;
  }

  setUp(tx: WriteTx): void {
    for (const [name, mounts, order] of [
      ['www', [], 'start-first'],
      ['worker', [], 'stop-first'],
      ['store', [DATA], 'stop-first'],
    ] as const) {
      const task = {
        container: { image: 'good:1', mounts: [...mounts] },
        placement: { constraints: CONSTRAINTS },
      };
      const mode = { type: 'replicated', replicas: 4 } as const;
      createService(tx, { name, mode, task, update: { monitorNs: 1e9, order } }, { newId: () => name });
    }
    for (const { id } of tx.list('cluster')) {
      tx.patch('cluster', id, { rebalance: { settings: SETTINGS, startedAtMs: [], failures: [] } });
    }
  }

  start(): void {
    const world = this.#world;
    const random = this.#random;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    const send = (command: Command): void => {
      if (world.isSafetyPhase) {
        world.guard(world.requests.command(command));
      }
    };
    schedulePoisson(schedule, 6, () => {
      const { nodeId } = random.pick(world.hosts);
      send(setAvailability(nodeId, 'drain'));
      world.queue.after(2000, () => send(setAvailability(nodeId, 'active')));
    });
    schedulePoisson(schedule, 3, () => {
      const nodeIds = (random.chance(0.3) ? world.hosts : [random.pick(world.hosts)]).map(
        ({ nodeId }) => nodeId,
      );
      send(setTier(nodeIds, TYPO));
      world.queue.after(10_000, () => world.guard(world.requests.command(setTier(nodeIds, 'web'))));
    });
    schedulePoisson(schedule, 6, () => {
      const id = `run-${String(world.queue.nowMs)}`;
      send(random.chance(0.3) ? cancelRebalance : (tx) => startRebalance(tx, {}, { newId: () => id }));
    });
  }

  /** Only the intervals are shortened. The controller compares wall-clock times with those in the store. */
  duties(parts: ManagerParts): Duties {
    const { clock } = parts.ports;
    const fast = new FastTime(this.#world.queue, 10).ports(parts.ports).clock;
    const ports = plantedPorts(this.#plant, {
      ...parts.ports,
      clock: { nowMs: () => clock.nowMs(), monotonicMs: () => fast.monotonicMs() },
    });
    return { leader: [new ControllerLoop(parts.ports, (term) => new RebalanceController(ports, term))] };
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    const { run } = rebalanceStateOf(tx);
    for (const event of events) {
      if (event.kind === 'task' && event.new !== undefined) {
        if (event.old === undefined) {
          this.#checkStart(tx, event.new, run);
        } else if (
          desiredStateOf(event.old) === 'running' &&
          event.new.desiredState === 'shutdown' &&
          !isKept(event.new)
        ) {
          this.#checkStop(tx, event.new);
          this.#checkExclusion(tx, event.new);
        }
      }
    }
    this.#run = run;
  }

  #checkStart(tx: ReadTx, { id }: Task, run: RebalanceRun | undefined): void {
    const movedId = run?.moves.find(({ newTaskId }) => newTaskId === id)?.taskId;
    if (movedId === undefined) {
      return;
    }
    this.figures.movesStarted += 1;
    this.figures.automaticMoves += Number(run?.isAutomatic === true);
    if ((tx.get('task', movedId)?.spec.container.mounts ?? []).length > 0) {
      throw new Violation('anytime_dataBoundTaskStays', `task ${id} replaces ${movedId}, which has data`);
    }
    const inFlight =
      run?.moves.filter(({ state }) => state === 'starting' || state === 'stopping').length ?? 0;
    if (inFlight > SETTINGS.maxConcurrent || this.figures.automaticMoves > SETTINGS.maxPerHour) {
      const text = `${String(inFlight)} moves in flight, ${String(this.figures.automaticMoves)} automatic moves`;
      throw new Violation('anytime_moveBudgetHolds', text);
    }
  }

  /** Ignores tasks that have failed or were evicted, and the services that the workload updates. */
  #checkStop(tx: ReadTx, { id, serviceId, slot, status }: Task): void {
    const isMoving =
      this.#run?.moves.some(({ taskId, state }) => taskId === id && state === 'starting') === true;
    if (
      !isMoving ||
      !['www', 'worker'].includes(serviceId) ||
      status.state !== 'running' ||
      status.reason !== undefined
    ) {
      return;
    }
    this.figures.movesCompleted += 1;
    if (!hasReplacement(tx, serviceId, slot)) {
      throw new Violation(
        'anytime_movingSlotHasRunningTask',
        `task ${id} stops before its replacement is ready`,
      );
    }
  }

  #checkExclusion(tx: ReadTx, { id, serviceId, slot, status, spec }: Task): void {
    const isOwn = spec.placement?.constraints?.[0] === CONSTRAINTS[0];
    if (!isOwn || status.state !== 'running' || status.reason?.code !== 'sched.constraint') {
      return;
    }
    this.figures.excludedStops += 1;
    if (!hasReplacement(tx, serviceId, slot)) {
      throw new Violation('anytime_excludedTaskStays', `task ${id} stops before its replacement is ready`);
    }
  }

  problem(): Problem | undefined {
    return this.#run?.state === 'running'
      ? { property: 'eventually_rebalanceEnds', text: `rebalance ${this.#run.id} is still running` }
      : undefined;
  }
}

/** Whether a task of a slot has started, or with stop-first is prepared. It may have failed since the decision. */
function hasReplacement(tx: ReadTx, serviceId: string, slot: number): boolean {
  const state = tx.get('service', serviceId)?.spec.update?.order === 'start-first' ? 'running' : 'ready';
  return tx
    .tasksBySlot(serviceId, slot)
    .some((task) => isWanted(task) && compareTaskStates(task.status.state, state) >= 0);
}

function setTier(nodeIds: readonly string[], tier: string): Command {
  return (tx) =>
    nodeIds
      .flatMap((id) => tx.get('node', id) ?? [])
      .map(({ id, spec }) =>
        updateNode(tx, { node: id, spec: { ...spec, labels: { ...spec.labels, tier } } }),
      );
}

function setAvailability(node: string, availability: 'active' | 'drain'): Command {
  return (tx) => {
    const found = tx.get('node', node);
    return found && updateNode(tx, { node, spec: { ...found.spec, availability } });
  };
}
