import { defined } from '@skep/kernel';
import {
  isLostTask,
  slotOrNodeOf,
  type JobRun,
  type JobRunTask,
  type Node,
  type Service,
  type Task,
} from '@skep/model';
import { completionsOf } from '@skep/model/job-completions';

import { emptyPlan } from '../../core/slots/task-plan.ts';
import { byNewest, isActive, isAlive, isNodeReachable } from '../../core/tasks/slot.ts';
import { planRun } from '../jobs/reconcile-job.ts';

/** Limits the size of a run, which is stored in the service. */
const RUN_TASKS_MAX = 20;
const ERROR_LENGTH_MAX = 200;

export interface RunFacts {
  readonly service: Service;
  /** All tasks of the service. */
  readonly tasks: readonly Task[];
  readonly node: (id: string) => Node | undefined;
  readonly nodes: () => readonly Node[];
  readonly nowMs: number;
}

const tasksOfRun = (tasks: readonly Task[], { number }: JobRun): Task[] =>
  tasks.filter(({ jobIteration }) => jobIteration === number).sort(byNewest);

const isComplete = ({ status }: Task): boolean => status.state === 'complete';

/** Returns the run with its tasks. If there are too many, those that did not complete take precedence. */
export function withTasks(run: JobRun, all: readonly Task[]): JobRun {
  const tasks = tasksOfRun(all, run);
  const listed = tasks
    .toSorted((a, b) => Number(isComplete(a)) - Number(isComplete(b)))
    .slice(0, RUN_TASKS_MAX)
    .sort(byNewest)
    .map(({ id, slot, nodeId, status }) =>
      defined<JobRunTask>({
        id,
        slot,
        nodeId,
        state: status.state,
        exitCode: isAlive({ status }) ? undefined : status.container?.exitCode,
      }),
    );
  return { ...run, tasks: listed, taskCount: tasks.length };
}

/** Returns the outcome of a run, or undefined while it has a task or the reconciler would create one. */
export function outcomeOf(run: JobRun, facts: RunFacts): Pick<JobRun, 'state' | 'error'> | undefined {
  const tasks = tasksOfRun(facts.tasks, run);
  const isPending = (task: Task): boolean =>
    isActive(task) || isLostTask(task) || (isAlive(task) && isNodeReachable(facts.node(task.nodeId ?? '')));
  const plan = emptyPlan();
  planRun({ ...facts, tasks, createMax: 1 }, { number: run.number, stopping: [] }, plan);
  if (tasks.some(isPending) || plan.create.length > 0) {
    return undefined;
  }
  const { spec } = facts.service;
  const completed = new Set(tasks.filter(isComplete).map(slotOrNodeOf));
  const failed = tasks.find((task) => !completed.has(slotOrNodeOf(task)));
  const isSuccess =
    spec.mode.type === 'replicated-job'
      ? completed.size >= completionsOf(spec)
      : completed.size > 0 && failed === undefined;
  return isSuccess
    ? { state: 'succeeded' }
    : { state: 'failed', error: errorOf(failed).slice(0, ERROR_LENGTH_MAX) };
}

function errorOf(task: Task | undefined): string {
  if (task === undefined) {
    return 'no node is eligible';
  }
  return task.status.err ?? (isAlive(task) ? 'the node of a task is down' : 'a task was stopped');
}
