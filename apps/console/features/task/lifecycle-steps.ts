import { isEnded } from '@skep/reasons';

import type { TaskRow } from '../../live/rows.ts';

/** The lifecycle steps that the console shows. */
export const STEPS = ['new', 'pending', 'assigned', 'preparing', 'starting', 'running'] as const;
export type Step = (typeof STEPS)[number];

type State = TaskRow['status']['state'];

const STEP_OF: Readonly<Partial<Record<State, Step>>> = {
  new: 'new',
  pending: 'pending',
  assigned: 'assigned',
  accepted: 'assigned',
  preparing: 'preparing',
  ready: 'starting',
  starting: 'starting',
  running: 'running',
};

/** The failed step, by the prefix of the reason code. */
const FAILED_AT: Readonly<Record<string, Step>> = {
  sched: 'pending',
  image: 'preparing',
  start: 'starting',
};

export interface TaskLifecycle {
  /** The current step, or the last one before the task ended. */
  readonly step: Step;
  /** Time from creation until the task ran, or until it ended without running. */
  readonly untilRunningMs: number | undefined;
  /** Run time so far. */
  readonly runningMs: number | undefined;
}

/**
 * Returns a task's step and durations. Managers record creation, start and end on one clock, but not the steps in
 * between.
 */
export function lifecycleOf(task: TaskRow, nowMs: number): TaskLifecycle {
  const { createdAtMs, startedAtMs, endedAtMs } = task;
  const hasEnded = isEnded(task);
  return {
    step: STEP_OF[task.status.state] ?? lastStepOf(task),
    untilRunningMs: between(createdAtMs, startedAtMs ?? (hasEnded ? endedAtMs : undefined)),
    runningMs: between(startedAtMs, hasEnded ? endedAtMs : nowMs),
  };
}

function between(fromMs: number | undefined, toMs: number | undefined): number | undefined {
  return fromMs === undefined || toMs === undefined ? undefined : Math.max(0, toMs - fromMs);
}

/** Returns the last step that an ended task reached. */
function lastStepOf({ startedAtMs, status, nodeId }: TaskRow): Step {
  if (startedAtMs !== undefined || status.state === 'complete') {
    return 'running';
  }
  const [kind = ''] = status.reason?.code.split('.') ?? [];
  const failedStep = FAILED_AT[kind];
  if (failedStep !== undefined) {
    return failedStep;
  }
  if (status.container?.containerId !== undefined) {
    return 'starting';
  }
  return nodeId === undefined ? 'pending' : 'preparing';
}
