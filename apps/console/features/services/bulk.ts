import type { Plan, PlanAction } from '@skep/contract';

/** Merges plans by concatenating their actions and summing their impact. */
export function mergePlans(plans: readonly Plan[]): Plan {
  const sum = (of: (impact: Plan['impact']) => number) =>
    plans.reduce((total, { impact }) => total + of(impact), 0);
  return {
    planId: '',
    baseRev: Math.max(0, ...plans.map(({ baseRev }) => baseRev)),
    actions: plans.flatMap(({ actions }) => actions),
    warnings: plans.flatMap(({ warnings }) => warnings),
    blockers: plans.flatMap(({ blockers }) => blockers),
    impact: {
      tasksStarted: sum(({ tasksStarted }) => tasksStarted),
      tasksRestarted: sum(({ tasksRestarted }) => tasksRestarted),
      tasksStopped: sum(({ tasksStopped }) => tasksStopped),
    },
  };
}

/** Builds the plan of a restart or removal locally, because it depends only on the task counts. */
export function bulkPlan(
  verb: 'restart' | 'remove',
  services: readonly { readonly name: string; readonly tasks: number }[],
): Plan {
  const none = { tasksStarted: 0, tasksRestarted: 0, tasksStopped: 0 };
  return mergePlans(
    services.map(({ name, tasks }) => {
      const impact =
        verb === 'restart' ? { ...none, tasksRestarted: tasks } : { ...none, tasksStopped: tasks };
      const action: PlanAction = {
        kind: 'service',
        op: verb === 'restart' ? 'update' : 'remove',
        name,
        changes: [],
        ...impact,
      };
      return { planId: '', baseRev: 0, actions: [action], warnings: [], blockers: [], impact };
    }),
  );
}

export interface Failure<T> {
  readonly item: T;
  readonly error: unknown;
}

/** Runs an action on each item in sequence. It continues after a failure and returns all failures. */
export async function runForEach<T>(
  items: readonly T[],
  run: (item: T) => Promise<void>,
): Promise<readonly Failure<T>[]> {
  const failures: Failure<T>[] = [];
  for (const item of items) {
    try {
      await run(item);
    } catch (error: unknown) {
      failures.push({ item, error });
    }
  }
  return failures;
}
