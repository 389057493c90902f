import { runsInProgress, type Node, type Task } from '@skep/model';
import { completionsOf } from '@skep/model/job-completions';

import { isAlive, isNodeReachable, isActive, slotsByNode, slotsByNumber, type Slot } from '../tasks/slot.ts';
import { fillNodes } from './reconcile-global.ts';
import { reconcileSlot, type SlotResult } from './reconcile-slot.ts';
import { startReadyTasks } from './start-ready.ts';
import { emptyPlan, wakeAt, type ReconcileInput, type TaskPlan } from './task-plan.ts';

interface Run {
  readonly tasks: readonly Task[];
  /** Tasks of earlier runs that are still stopping. The current run waits for them. */
  readonly stopping: readonly Task[];
}

/** Selects the tasks of the current run. Those of earlier runs are stopped and kept as history, with their logs. */
function currentRun(input: ReconcileInput, plan: TaskPlan): Run {
  const iteration = input.service.jobIteration ?? 0;
  const [tasks, stopping]: [Task[], Task[]] = [[], []];
  for (const task of input.tasks) {
    if ((task.jobIteration ?? 0) === iteration) {
      tasks.push(task);
      continue;
    }
    if (isActive(task)) {
      plan.stop.push({ taskId: task.id, desiredState: 'shutdown' });
    }
    if (isAlive(task) && task.nodeId !== undefined && isNodeReachable(input.node(task.nodeId))) {
      stopping.push(task);
    }
  }
  return { tasks, stopping };
}

function reconcileJobSlot(slot: Slot, run: Run, input: ReconcileInput, plan: TaskPlan): SlotResult {
  const result = reconcileSlot(slot, input, plan);
  const facts = { ...result.facts, stopping: [...result.facts.stopping, ...run.stopping] };
  startReadyTasks(facts, input, plan);
  return result;
}

function afterEarlierRuns(plan: TaskPlan, { stopping }: Run): TaskPlan {
  return stopping.length === 0
    ? plan
    : { ...plan, create: plan.create.map((task) => ({ ...task, desiredState: 'ready' })) };
}

const hasCompleted = (slot: Slot): boolean => slot.tasks.some((task) => task.status.state === 'complete');

/**
 * Reconciles a replicated job: `totalCompletions` slots that each complete once, at most `maxConcurrent` at a time. The
 * restart policy replaces a failed task in its slot. A slot that has exhausted its attempts is not refilled.
 */
export function reconcileReplicatedJob(input: ReconcileInput): TaskPlan {
  const plan = emptyPlan();
  const { mode } = input.service.spec;
  if (mode.type !== 'replicated-job') {
    return plan;
  }
  const taken = new Set<number>();
  const stopping = new Set<number>();
  let active = 0;
  const run = currentRun(input, plan);
  for (const slot of slotsByNumber(run.tasks)) {
    const result = reconcileJobSlot(slot, run, input, plan);
    if (result.isOccupied || hasCompleted(slot)) {
      taken.add(slot.slot);
    }
    if (result.facts.stopping.length > 0) {
      stopping.add(slot.slot);
    }
    if (result.created.length + result.facts.current.length + result.facts.outdated.length > 0) {
      active += 1;
    }
  }
  const capacity = Math.min(mode.maxConcurrent - active, completionsOf(input.service.spec) - taken.size);
  let slot = 0;
  for (let created = 0; created < Math.min(capacity, input.createMax); created += 1) {
    do {
      slot += 1;
    } while (taken.has(slot));
    taken.add(slot);
    plan.create.push({ slot, desiredState: stopping.has(slot) ? 'ready' : 'running' });
  }
  if (capacity > input.createMax) {
    plan.hasMore = true;
  }
  return afterEarlierRuns(plan, run);
}

/** Reconciles a global job: one completed task on each eligible node. */
export function reconcileGlobalJob(input: ReconcileInput & { readonly nodes: readonly Node[] }): TaskPlan {
  const plan = emptyPlan();
  const filled = new Set<string>();
  const run = currentRun(input, plan);
  const slots = slotsByNode(run.tasks);
  for (const slot of slots) {
    const result = reconcileJobSlot(slot, run, input, plan);
    if (result.isOccupied || hasCompleted(slot)) {
      filled.add(slot.key);
    }
  }
  fillNodes(input, { plan, slots, filled });
  return afterEarlierRuns(plan, run);
}

type JobInput = ReconcileInput & { readonly nodes: () => readonly Node[] };

/** Reconciles one run of a scheduled job as a separate job. Tasks of other runs in the input are stopped. */
export function reconcileRun(input: JobInput, jobIteration: number): TaskPlan {
  const run = { ...input, service: { ...input.service, jobIteration } };
  const plan =
    input.service.spec.mode.type === 'global-job'
      ? reconcileGlobalJob({ ...run, nodes: input.nodes() })
      : reconcileReplicatedJob(run);
  // The store allows one active task per slot, spec version and generation, and concurrent runs share their slots.
  const fields = jobIteration === 0 ? { jobIteration } : { jobIteration, generation: jobIteration };
  return { ...plan, create: plan.create.map((task) => ({ ...task, ...fields })) };
}

/** Reconciles a scheduled job. Only the runs in progress have tasks, so a node that joins between runs gets none. */
export function reconcileScheduledJob(input: JobInput): TaskPlan {
  const plan = emptyPlan();
  const numbers = runsInProgress(input.service.schedule).map(({ number }) => number);
  const ended = input.tasks.filter(({ jobIteration = 0 }) => !numbers.includes(jobIteration));
  if (numbers.length === 0) {
    ended.filter(isActive).forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  }
  for (const number of numbers.toReversed()) {
    const tasks = [...ended, ...input.tasks.filter(({ jobIteration }) => jobIteration === number)];
    const createMax = Math.max(0, input.createMax - plan.create.length);
    const run = reconcileRun({ ...input, tasks, createMax }, number);
    plan.create.push(...run.create);
    plan.stop.push(...run.stop);
    plan.start.push(...run.start);
    plan.explain.push(...run.explain);
    plan.events.push(...run.events);
    if (run.wakeAtMs !== undefined) {
      wakeAt(plan, run.wakeAtMs);
    }
    if (run.hasMore === true) {
      plan.hasMore = true;
    }
  }
  return plan;
}
