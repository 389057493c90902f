import { defined, type Prng } from '@skep/kernel';
import type { Service, ServiceSpec, Task } from '@skep/model';
import { SCHEDULE_LABELS, runsInProgress } from '@skep/model/schedule-labels';
import { Violation } from '@skep/orchestrator/checkers';
import {
  cancelRun,
  resumeSchedule,
  runNow,
  suspendSchedule,
} from '@skep/orchestrator/features/schedules/schedule';
import { createService, restartService, updateService } from '@skep/orchestrator/features/services/service';
import type { AppliedEntry, Kind, ReadTx, WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Command } from '../swarm/requests.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { SwarmWorld, ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import { NO_REPAIR_LABEL } from '../swarm/workload.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const CRONS = ['*/5 * * * * *', '*/10 * * * * *'] as const;
const ONCE = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;

function jobSpec(name: string, concurrency: string, image: string, mode: ServiceSpec['mode']): ServiceSpec {
  const labels = {
    [SCHEDULE_LABELS.cron]: CRONS[0],
    [SCHEDULE_LABELS.concurrency]: concurrency,
    [SCHEDULE_LABELS.deadline]: '5s',
    [SCHEDULE_LABELS.timeout]: '15s',
  };
  return { name, labels, mode, task: { container: { image }, restart: { delayNs: 1e8, maxAttempts: 1 } } };
}

/** The replicated job that forbids overlap. */
export const EXCLUSIVE_JOB = 'failing';

/** No job allows concurrent runs, so `anytime_slotRunsOne` also checks that runs do not overlap. */
const JOBS = [
  jobSpec('replacing', 'replace', 'done:1', { ...ONCE, totalCompletions: 0 }),
  jobSpec(EXCLUSIVE_JOB, 'forbid', 'crash:1', ONCE),
  jobSpec('everywhere', 'forbid', 'done:1', { type: 'global-job' }),
];

/** A job without a schedule or a limit. The cluster converges only if it gives up. */
const UNLIMITED_JOB: ServiceSpec = {
  name: 'unlimited',
  labels: { [NO_REPAIR_LABEL]: 'true' },
  mode: ONCE,
  task: { container: { image: 'crash:1' }, restart: { delayNs: 1e8 } },
};
const DEFAULT_RETRIES = 3;

/** A swarm scenario with frequent failovers and clock jumps. */
export function drawSchedulesScenario(random: Prng): SwarmScenario {
  return {
    ...drawSwarmScenario(random.fork('swarm')),
    managers: random.pick([1, 3, 3, 3]),
    hosts: 3,
    commandsPerMinute: 5 + random.nextInt(20),
    transferPerMinute: 2 + random.nextInt(8),
    clockJumpPerMinute: 4 + random.nextInt(12),
    roleChangesPerMinute: 0,
  };
}

export const SCHEDULE_EXTENSIONS: Extensions = {
  'schedules workload': (context) => new SchedulesExtension(context),
};

/** Users run, cancel, suspend, resume and update scheduled jobs. */
class SchedulesExtension implements WorldExtension {
  readonly #world: SwarmWorld;
  readonly figures = { scheduledRuns: 0, missedRuns: 0, skippedRuns: 0 };
  readonly #random: Prng;
  readonly #plant: Plant | undefined;
  /** The latest tick that each job has handled. */
  readonly #lastTicks = new Map<string, number>();
  /** The runs whose start is committed, as `job/number`. */
  readonly #started = new Set<string>();
  /** The jobs that are suspended, or have started a scheduled run since the faults stopped. */
  readonly #settled = new Set<string>();

  constructor({ world, random, plant }: ExtensionContext) {
    this.#world = world;
    this.#random = random;
    this.#plant = plant;
  }

  nextCommand(): Command {
    const spec = this.#random.pick(JOBS);
    const labels = { ...spec.labels, [SCHEDULE_LABELS.cron]: this.#random.pick(CRONS) };
    const change = this.#random.pick<(tx: WriteTx, job: Service) => unknown>([
      (tx, job) => runNow(tx, job, 'user'),
      (tx, job) => suspendSchedule(tx, job, 'user'),
      (tx, job) => cancelRun(tx, job),
      resumeSchedule,
      resumeSchedule,
      (tx, { id }) => restartService(tx, { service: id }),
      (tx, job) => updateService(tx, { service: job.id, spec: { ...job.spec, labels } }),
    ]);
    return (tx) => {
      const job = tx.get('service', spec.name);
      if (job === undefined) {
        [...JOBS, UNLIMITED_JOB].forEach((each) => createService(tx, each, { newId: () => each.name }));
      } else {
        change(tx, job);
      }
    };
  }

  /** Planted bugs: the leader records a wrong next tick, or acts on a run that it has not recorded. */
  loopTx(tx: WriteTx): WriteTx {
    if (this.#plant === 'startUnrecordedRun') {
      const get = (kind: Kind, id: string): unknown =>
        withUnrecordedRun(kind === 'service' ? tx.get(kind, id) : undefined) ?? tx.get(kind, id);
      return withOverrides(tx, { get } as Partial<WriteTx>);
    }
    if (this.#plant !== 'forgetTick' && this.#plant !== 'dropNextTick') {
      return tx;
    }
    const update = (kind: Kind, service: Service): unknown => {
      const nextTickMs =
        this.#plant === 'forgetTick' ? tx.get('service', service.id)?.schedule?.nextTickMs : undefined;
      return tx.update(
        kind,
        service.schedule === undefined
          ? service
          : { ...service, schedule: defined({ ...service.schedule, nextTickMs }) },
      );
    };
    return withOverrides(tx, { update } as Partial<WriteTx>);
  }

  onApplied(_tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind === 'service' && event.new !== undefined) {
        checkSuccess(event.new);
        this.#onService(event.new, event.old?.schedule?.runCount ?? 0);
      }
      const task = event.kind === 'task' && event.op === 'create' ? event.new : undefined;
      checkRetries(task);
      if (
        task !== undefined &&
        JOBS.some(({ name }) => name === task.serviceId) &&
        !this.#started.has(`${task.serviceId}/${String(task.jobIteration)}`)
      ) {
        throw new Violation(
          'anytime_runIsRecordedFirst',
          `task ${task.id} belongs to no run of ${task.serviceName}`,
        );
      }
    }
  }

  #onService({ id, schedule }: Service, runCountBefore: number): void {
    const added = schedule?.runs.filter(({ number }) => number > runCountBefore) ?? [];
    for (const { number, state, tickMs, lastTickMs } of added.toReversed()) {
      if (state === 'running') {
        this.#started.add(`${id}/${String(number)}`);
      }
      if (tickMs === undefined) {
        continue;
      }
      if (tickMs <= (this.#lastTicks.get(id) ?? 0)) {
        throw new Violation(
          'anytime_oneRunPerTick',
          `${id} handled the tick ${String(tickMs)} again, as run ${String(number)}`,
        );
      }
      this.#lastTicks.set(id, lastTickMs ?? tickMs);
      this.figures[
        state === 'running' ? 'scheduledRuns' : state === 'missed' ? 'missedRuns' : 'skippedRuns'
      ] += 1;
      if (state === 'running' && !this.#world.isSafetyPhase) {
        this.#settled.add(id);
      }
    }
    if (schedule?.suspended !== undefined) {
      this.#settled.add(id);
    } else if (this.#world.isSafetyPhase) {
      this.#settled.delete(id);
    }
  }

  problem(): Problem | undefined {
    const stalled = [...this.#lastTicks.keys()].find((id) => !this.#settled.has(id));
    return stalled === undefined
      ? undefined
      : { property: 'eventually_schedulesContinue', text: `${stalled} starts no run` };
  }
}

function checkRetries(task: Task | undefined): void {
  if (task?.serviceId === UNLIMITED_JOB.name && (task.restarts?.count ?? 0) > DEFAULT_RETRIES) {
    throw new Violation('anytime_jobRetriesAreLimited', `task ${task.id} exceeds the default retries`);
  }
}

function checkSuccess({ id, schedule }: Service): void {
  if (schedule?.runs.some(({ state, taskCount }) => state === 'succeeded' && taskCount === 0) === true) {
    throw new Violation('anytime_successHasTask', `a run of ${id} succeeded without a task`);
  }
}

function withUnrecordedRun(service: Service | undefined): Service | undefined {
  if (service?.schedule === undefined || runsInProgress(service.schedule).length > 0) {
    return service;
  }
  const run = {
    number: service.schedule.runCount + 1,
    trigger: 'manual',
    state: 'running',
    startedAtMs: service.updatedAtMs,
  } as const;
  return { ...service, schedule: { ...service.schedule, runs: [run] } };
}
