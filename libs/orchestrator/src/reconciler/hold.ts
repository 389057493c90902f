import { isLastGoodTask } from './task-fitness.ts';
import { wakeAt, type Hold, type ReconcileInput, type TaskPlan } from './task-plan.ts';

/** How often a service polls what it waits for. */
const POLL_MS = 500;

/** Changes a plan so that it creates and prepares tasks, but starts only those of the last good revision. */
export function holdBack(plan: TaskPlan, { reason }: Hold, { service, tasks, nowMs }: ReconcileInput): void {
  const created = plan.create.map((task) =>
    task.isLastGood === true ? task : { ...task, desiredState: 'ready' as const, reason },
  );
  const held = tasks.filter((task) => task.desiredState === 'ready' && !isLastGoodTask(service, task));
  const heldIds = new Set(held.map(({ id }) => id));
  plan.create.splice(0, plan.create.length, ...created);
  plan.start.splice(0, plan.start.length, ...plan.start.filter((id) => !heldIds.has(id)));
  for (const { id, status } of held) {
    if (status.state === 'ready' && status.reason === undefined) {
      plan.explain.push({ taskId: id, reason });
    }
  }
  wakeAt(plan, nowMs + POLL_MS);
}
