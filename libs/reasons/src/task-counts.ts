import type { Task } from '@skep/model';
import { completionsOf } from '@skep/model/job-completions';
import { shownDesiredState } from '@skep/model/lost-task';
import { isRunSkipped, isSuspended } from '@skep/model/service-revisions';

import { taskFacts, type NodeLookup, type ServiceFacts } from './facts.ts';
import { desiredCount, type ServiceSummary } from './service-state.ts';
import { isCompleted, mayComplete } from './slot-health.ts';
import { slotsOf } from './slots.ts';
import { isActive } from './view-state.ts';

interface TaskCounts {
  readonly running: number;
  readonly desired: number;
  readonly completed?: number | undefined;
}

/**
 * Returns the task counts of the API, like Docker's ServiceStatus. `running` counts tasks instead of slots, so it
 * exceeds `desired` while a start-first update runs both versions. Tasks on a node that is down do not count.
 */
export function countTasks(service: ServiceFacts, tasks: readonly Task[], nodeOf: NodeLookup): TaskCounts {
  const { mode } = service.spec;
  const running = tasks.filter(({ status, nodeId = '' }) => {
    const node = status.state === 'running' ? nodeOf(nodeId) : undefined;
    return node !== undefined && node.status.state !== 'down';
  }).length;
  if (isSuspended(service)) {
    return { running, desired: 0 };
  }
  if (isRunSkipped(service)) {
    const completed = desiredCount(service, []);
    return { running, desired: completed, completed };
  }
  if (mode.type === 'replicated' || mode.type === 'global') {
    const desired =
      mode.type === 'replicated' ? mode.replicas : slotsOf(tasks.map(taskFacts).filter(isActive)).length;
    const completed = mayComplete(service) ? slotsOf(tasks.map(taskFacts)).filter(isCompleted).length : 0;
    return completed === 0 ? { running, desired } : { running, desired, completed };
  }
  const desired =
    mode.type === 'replicated-job' && service.schedule === undefined
      ? Math.min(mode.maxConcurrent, mode.totalCompletions)
      : tasks.filter((task) => shownDesiredState(task) === 'running').length;
  const completed = tasks.filter(
    ({ status, jobIteration }) => status.state === 'complete' && jobIteration === service.jobIteration,
  ).length;
  return { running, desired, completed };
}

type SlotCounts = Pick<ServiceSummary, 'healthy' | 'desired'>;

/** Returns the counts to show for a service, or for the services of a stack. */
export function countSlots(summaries: readonly SlotCounts[]): SlotCounts {
  return {
    healthy: summaries.reduce((sum, { healthy }) => sum + healthy, 0),
    desired: summaries.reduce((sum, { desired }) => sum + desired, 0),
  };
}

/** How many tasks should run now. Completed tasks of jobs and one-shot services are not missing. */
export function expectedTasks(
  { spec }: Pick<ServiceFacts, 'spec'>,
  { desired, completed = 0 }: TaskCounts,
): number {
  const total = spec.mode.type === 'replicated-job' ? completionsOf(spec) : desired;
  return spec.mode.type.startsWith('global') ? desired : Math.max(0, Math.min(desired, total - completed));
}
