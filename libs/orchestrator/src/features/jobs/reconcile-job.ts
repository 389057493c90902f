import type { Node, Task } from '@skep/model';
import { completionsOf } from '@skep/model/job-completions';
import { runsInProgress } from '@skep/model/schedule-labels';

import { judgeRevision } from '../../core/rollout/judge-revision.ts';
import { vacantNodes } from '../../core/rollout/reconcile-global.ts';
import { emptySlot } from '../../core/rollout/reconcile-replicated.ts';
import { fillSlot, planSlot } from '../../core/slots/plan-slot.ts';
import { isOccupied } from '../../core/slots/seats.ts';
import { emptyPlan, type ReconcileInput, type TaskPlan } from '../../core/slots/task-plan.ts';
import {
  isActive,
  isAlive,
  isNodeReachable,
  slotsByNode,
  slotsByNumber,
  type Slot,
} from '../../core/tasks/slot.ts';

type JobInput = ReconcileInput & { readonly nodes: () => readonly Node[] };

/**
 * Reconciles a job. Tasks of runs that are over are stopped and kept as history, with their logs. A scheduled job has tasks
 * only for its runs in progress, so a node that joins between runs gets none.
 */
export function reconcileJob(input: JobInput): TaskPlan {
  const plan = emptyPlan();
  const { service, tasks, node } = input;
  const ruling = judgeRevision(tasks, input);
  if (ruling !== undefined) {
    return { ...plan, ruling };
  }
  const runs =
    service.schedule === undefined
      ? [service.jobIteration ?? 0]
      : runsInProgress(service.schedule).map(({ number }) => number);
  const earlier = tasks.filter(({ jobIteration = 0 }) => !runs.includes(jobIteration));
  earlier.filter(isActive).forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  const stopping = earlier.filter((task) => isAlive(task) && isNodeReachable(node(task.nodeId ?? '')));
  runs.toReversed().forEach((number) => planRun(input, { number, stopping }, plan));
  return plan;
}

const hasCompleted = (slot: Slot): boolean => slot.tasks.some((task) => task.status.state === 'complete');

/**
 * Plans one run, whose tasks wait for the `stopping` ones of earlier runs. Each slot completes once. The restart policy replaces
 * a failed task in its slot, and a slot that has exhausted its attempts is not refilled.
 */
export function planRun(
  input: JobInput,
  { number: jobIteration, stopping }: { readonly number: number; readonly stopping: readonly Task[] },
  plan: TaskPlan,
): void {
  const { spec } = input.service;
  const tasks = input.tasks.filter((task) => (task.jobIteration ?? 0) === jobIteration);
  const inRun = (slot: Slot): Slot => ({ ...slot, jobIteration, predecessors: stopping });
  const slots = (spec.mode.type === 'global-job' ? slotsByNode(tasks) : slotsByNumber(tasks)).map(inRun);
  const running = slots.filter((slot) => planSlot(slot, input, plan)).length;
  const taken = new Set(
    slots.filter((slot) => isOccupied(slot, input) || hasCompleted(slot)).map(({ key }) => key),
  );
  const createMax = Math.max(0, input.createMax - plan.create.length);
  const vacant =
    spec.mode.type === 'replicated-job'
      ? freeSlots(
          slots,
          taken,
          Math.min(spec.mode.maxConcurrent - running, completionsOf(spec) - taken.size, createMax + 1),
        )
      : vacantNodes({ ...input, nodes: input.nodes() }, slots, ({ key }) => taken.has(key));
  vacant.slice(0, createMax).forEach((slot) => fillSlot(inRun(slot), input, plan));
  plan.hasMore ||= vacant.length > createMax;
}

function freeSlots(slots: readonly Slot[], taken: ReadonlySet<string>, count: number): Slot[] {
  const byNumber = new Map(slots.map((slot) => [slot.slot, slot]));
  const free: Slot[] = [];
  for (let number = 1; free.length < count; number += 1) {
    if (!taken.has(String(number))) {
      free.push(byNumber.get(number) ?? emptySlot(number));
    }
  }
  return free;
}
