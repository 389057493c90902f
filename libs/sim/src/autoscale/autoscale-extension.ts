import { ControllerLoop } from '@skep/controlplane';
import { AutoscaleController, type AutoscalePorts } from '@skep/controlplane/autoscale';
import { isDeepEqual } from '@skep/kernel';
import {
  isEstablished,
  isServingTask,
  isUpdatePaused,
  isUpdateUnfinished,
  isUpdating,
  rollbackTarget,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';
import { createService, rollbackService, updateService } from '@skep/orchestrator/features/services/service';
import type { ReadTx, WriteTx } from '@skep/store';

import { FastTime } from '../core/fast-time.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { plantedPorts } from './autoscale-plants.ts';
import { REPORT_MS, SimReports, type Load } from './sim-load.ts';

/** Nodes report twice per simulated second. */
const SPEED = 20;
const SERVICE_ID = 'scaled';
const [MIN, MAX] = [1, 4];
const DOWN_WINDOW_MS = 40_000;
/** The load of the liveness phase, in CPUs. The target is one CPU per task. */
const FINAL_CPUS = 2;

const PLAIN: ServiceSpec = {
  name: SERVICE_ID,
  mode: { type: 'replicated', replicas: MIN },
  task: { container: { image: 'good:1' } },
  update: { failureAction: 'rollback', monitorNs: 2e9, parallelism: 0 },
  rollback: { monitorNs: 1e9, parallelism: 0 },
};
const SPEC: ServiceSpec = {
  ...PLAIN,
  labels: {
    'skep.autoscale.max': String(MAX),
    'skep.autoscale.cpu': '1',
    'skep.autoscale.up-window': '10s',
    'skep.autoscale.down-window': `${String(DOWN_WINDOW_MS)}ms`,
  },
};

const countOf = ({ spec: { mode } }: Service): number => (mode.type === 'replicated' ? mode.replicas : 0);

/**
 * Runs the autoscaler for one service whose load changes, while nodes stop reporting and users redeploy and roll back.
 * Only the autoscaler may change the count, and it must follow the load in the end.
 */
export class AutoscaleExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #time: FastTime;
  readonly #load: Load = { serviceId: SERVICE_ID, cpus: MAX, silentNodeIds: new Set() };
  readonly figures = { scaleUps: 0, scaleDowns: 0, autoscaledRedeploys: 0 };
  /** The service after the latest committed entry. */
  #service: Service | undefined;
  #decidedMs = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
    this.#time = new FastTime(context.world.queue, SPEED);
  }

  setUp(tx: WriteTx): void {
    createService(tx, { ...SPEC, mode: { type: 'replicated', replicas: 3 } }, { newId: () => SERVICE_ID });
  }

  start(): void {
    const { world, random, plant } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    const load = this.#load;
    schedulePoisson(schedule, 10, () => {
      load.cpus = random.pick([0.2, 0.2, 1.5, 9, 9]);
    });
    schedulePoisson(schedule, 5, () => {
      const { nodeId } = random.pick(world.hosts);
      load.silentNodeIds.add(nodeId);
      world.queue.after(1000 + random.nextInt(12_000), () => load.silentNodeIds.delete(nodeId));
    });
    schedulePoisson(schedule, 3, () => {
      const task = {
        container: { image: random.pick(['good:1', 'good:2', 'good:3', 'good:4@sha256:0-nostart']) },
      };
      // Planted fault: the count in the file is taken for a manual scale.
      const input = {
        service: SERVICE_ID,
        spec: { ...SPEC, task },
        isScale: plant === 'redeployResetsCount',
      };
      const isRollback = random.chance(0.25);
      world.guard(world.requests.command((tx) => (isRollback ? rollBack(tx) : updateService(tx, input))));
    });
  }

  duties(manager: ManagerParts): Duties {
    const time = this.#time.ports(manager.ports);
    const reports = new SimReports(manager, time, this.#load);
    const checked: AutoscalePorts = {
      ...manager.ports,
      ...time,
      usage: () => reports.usage,
      update: (context, fn) => {
        const { from, to } =
          (typeof context.events === 'function' ? [] : context.events)?.[0]?.attributes ?? {};
        if (to !== undefined) {
          this.#context.world.check(() => manager.ports.view(checkNoRollout));
        }
        if (Number(to) < Number(from)) {
          this.#context.world.check(() =>
            checkScaleDown(reports, time.clock.monotonicMs(), this.#sinceDecisionMs(manager)),
          );
        }
        return manager.ports.update(context, fn);
      },
    };
    const ports = plantedPorts(this.#context.plant, checked);
    return { leader: [reports, new ControllerLoop(ports, (term) => new AutoscaleController(ports, term))] };
  }

  /** The time since the last decision was committed, on the autoscaler's clock. */
  #sinceDecisionMs({ ports }: ManagerParts): number {
    const last = ports.view((tx) => tx.get('service', SERVICE_ID)?.lastAutoscale);
    return last === undefined || !isDeepEqual(last, this.#service?.lastAutoscale)
      ? Infinity
      : (this.#context.world.queue.nowMs - this.#decidedMs) * SPEED;
  }

  onApplied(tx: ReadTx): void {
    const before = this.#service;
    const after = tx.get('service', SERVICE_ID);
    this.#service = after;
    if (before === undefined || after === undefined) {
      return;
    }
    const text = `the count changed from ${String(countOf(before))} to ${String(countOf(after))}`;
    if (!isDeepEqual(before.lastAutoscale, after.lastAutoscale)) {
      this.#context.world.trace.record(this.#context.world.queue.nowMs, text);
      checkDecision(before, after, text);
      this.#decidedMs = this.#context.world.queue.nowMs;
      this.figures[countOf(after) > countOf(before) ? 'scaleUps' : 'scaleDowns'] += 1;
    } else if (countOf(before) !== countOf(after)) {
      throw new Violation('anytime_redeployKeepsCount', `${text} without a decision`);
    } else if (before.specVersion !== after.specVersion && countOf(after) > MIN) {
      this.figures.autoscaledRedeploys += 1;
    }
  }

  problem(): Problem | undefined {
    this.#load.cpus = FINAL_CPUS;
    if (isPaused(this.#service)) {
      const { world } = this.#context;
      world.guard(world.requests.command(redeployIfPaused));
    }
    const count = this.#service && countOf(this.#service);
    return count === FINAL_CPUS
      ? undefined
      : {
          property: 'eventually_countMatchesLoad',
          text: `the autoscaled service has ${String(count)} replicas`,
        };
  }
}

/** Checks a scale-down at the time of the decision, against what this leader can know. */
function checkScaleDown(reports: SimReports, nowMs: number, sinceDecisionMs: number): void {
  const task = reports.unreportedTask(3 * REPORT_MS);
  if (task !== undefined) {
    const text = `scaled down without a report from ${task.nodeId ?? ''}, which runs ${task.id}`;
    throw new Violation('anytime_noScaleDownWithoutMetrics', text);
  }
  // The slack covers the drift of the clocks.
  const observedMs = Math.min(nowMs - reports.electedMs, sinceDecisionMs);
  if (observedMs < 0.9 * DOWN_WINDOW_MS) {
    const text = `scaled down ${observedMs.toFixed(0)} ms after an election or a decision`;
    throw new Violation('anytime_downWindowIsRespected', text);
  }
}

/** Only a last good revision scales during an update: before the first new task serves, and while the update is paused. */
function checkNoRollout(tx: ReadTx): void {
  const service = tx.get('service', SERVICE_ID);
  const hasNewTask = tx
    .tasksByService(SERVICE_ID)
    .some((task) => task.specVersion === service?.specVersion && isServingTask(task));
  if (service !== undefined && isUpdating(service) && hasNewTask) {
    throw new Violation(
      'anytime_autoscaleWaitsForUpdate',
      'the count changed while tasks were being replaced',
    );
  }
}

/** A rollback returns to the good revision, so that is then the current one. */
const hasGoodRevision = (service: Service): boolean =>
  service.lastGood !== undefined || isEstablished(service);

function checkDecision(before: Service, after: Service, text: string): void {
  if (isUpdateUnfinished(before) && !hasGoodRevision(before)) {
    throw new Violation(
      'anytime_autoscaleWaitsForUpdate',
      `${text} during an update without a good revision`,
    );
  }
  if (before.specVersion !== after.specVersion || !isDeepEqual(before.previousSpec, after.previousSpec)) {
    throw new Violation('anytime_autoscaleKeepsRollback', `${text}, and the rollback target changed with it`);
  }
  if (countOf(after) < MIN || countOf(after) > MAX) {
    throw new Violation('anytime_countIsInRange', text);
  }
}

const isPaused = (service: Service | undefined): boolean =>
  service !== undefined && isUpdatePaused(service) && !hasGoodRevision(service);

/** Without a good revision, a paused update holds the count until a user ends it. */
function redeployIfPaused(tx: WriteTx): void {
  const service = tx.get('service', SERVICE_ID);
  if (isPaused(service)) {
    const task = { ...SPEC.task, forceUpdate: service?.specVersion ?? 0 };
    updateService(tx, { service: SERVICE_ID, spec: { ...SPEC, task } });
  }
}

/** A user rolls back, unless that would restore an image that does not start. */
function rollBack(tx: WriteTx): unknown {
  const service = tx.get('service', SERVICE_ID);
  const image = service && rollbackTarget(service)?.spec.task.container.image;
  return image === undefined || image.includes('@')
    ? undefined
    : rollbackService(tx, { service: SERVICE_ID });
}
