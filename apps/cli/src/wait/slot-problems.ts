import type { TaskView } from '@skep/contract';
import { hasExited, isTerminalState, slotOrNodeOf, type CrashLoop, type Task } from '@skep/model';
import { loopOf, slotsOf, taskFacts } from '@skep/reasons';

export interface SlotLoop {
  /** The task that shows the cause, and whose logs may explain it. */
  readonly task: Task;
  readonly loop: CrashLoop;
}

/** Formats the manager's explanation of a task: `web.1: No node satisfies ...`. */
export function describeTask(task: TaskView): string {
  return `${slotName(task)}: ${task.why?.headline ?? task.status.err ?? task.status.state}`;
}

/** Groups tasks by slot, newest first. */
function groupBySlot(tasks: readonly Task[]): Task[][] {
  const newestFirst = tasks.toSorted((a, b) => b.createdAtMs - a.createdAtMs);
  const slots = Map.groupBy(newestFirst, (task) => `${task.serviceId}/${slotOrNodeOf(task)}`);
  return [...slots.values()];
}

export function slotName({ serviceName, slot }: Task): string {
  return slot > 0 ? `${serviceName}.${String(slot)}` : serviceName;
}

/** Returns the slots in a crash loop, regardless of exit code, worst first. */
export function findCrashLoops(tasks: readonly Task[], nowMs: number): SlotLoop[] {
  const byId = new Map(tasks.map((task) => [task.id, task]));
  return [...Map.groupBy(tasks.map(taskFacts), ({ serviceId }) => serviceId).values()]
    .flatMap(slotsOf)
    .flatMap((slot) => {
      const found = loopOf(slot, nowMs);
      const task = byId.get(found?.task.id ?? '');
      return found === undefined || task === undefined ? [] : [{ task, loop: found.loop }];
    })
    .sort((a, b) => b.loop.count - a.loop.count);
}

/** Returns the last task of each slot that will not be restarted. */
export function findExhaustedSlots(tasks: readonly Task[]): Task[] {
  return groupBySlot(tasks).flatMap((slotTasks) => {
    const [newest] = slotTasks;
    const isExhausted =
      newest?.desiredState === 'shutdown' &&
      hasExited(newest) &&
      slotTasks.every((task) => isTerminalState(task.status.state));
    return isExhausted ? newest : [];
  });
}

/** Returns the first waiting or failed task that has a reason. */
export function findStalledTask(tasks: readonly Task[]): Task | undefined {
  for (const [newest, previous] of groupBySlot(tasks)) {
    const hasReason = newest?.status.err !== undefined || newest?.status.reason !== undefined;
    if ((newest?.status.state === 'pending' || newest?.status.state === 'starting') && hasReason) {
      return newest;
    }
    const failed = [newest, previous].find(
      (task) => task !== undefined && (task.status.state === 'failed' || task.status.state === 'rejected'),
    );
    if (failed !== undefined && newest?.status.state !== 'running') {
      return failed;
    }
  }
  return undefined;
}
