import { isServingTask } from '../services/task-state.ts';
import { settingValue } from '../settings/labels.ts';
import { READINESS_COMMAND_LABEL, passesReadiness } from './task-readiness.ts';
import type { Task } from './task.ts';

type Labelled = Pick<Task, 'labels' | 'oneOff'>;

export { READINESS_COMMAND_LABEL, isFailingReadiness, passesReadiness } from './task-readiness.ts';

export const READINESS_LABELS = [
  READINESS_COMMAND_LABEL,
  'skep.readiness.interval',
  'skep.readiness.timeout',
  'skep.readiness.retries',
  'skep.readiness.standby-exit-code',
] as const;

/** A command that decides whether a task gets traffic. Unlike a health check, it never stops the task. */
export interface ReadinessCheck {
  readonly command: readonly string[];
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** The consecutive failures after which a task is not ready. One success makes it ready. */
  readonly retries: number;
  /** The exit code of a task that works as intended, and must get no traffic. */
  readonly standbyExitCode: number | undefined;
}

/** Returns the check of a spec, or of a task, which keeps the labels that it was created with. */
export function readinessCheckOf({ labels, oneOff }: Labelled): ReadinessCheck | undefined {
  if (labels?.[READINESS_COMMAND_LABEL] === undefined || oneOff !== undefined) {
    return undefined;
  }
  const command = settingValue(labels, READINESS_COMMAND_LABEL);
  return (
    command && {
      command,
      intervalMs: settingValue(labels, 'skep.readiness.interval'),
      timeoutMs: settingValue(labels, 'skep.readiness.timeout'),
      retries: settingValue(labels, 'skep.readiness.retries'),
      standbyExitCode: settingValue(labels, 'skep.readiness.standby-exit-code'),
    }
  );
}

export function haveSameReadinessCheck(a: Labelled, b: Labelled): boolean {
  return READINESS_LABELS.every((label) => a.labels?.[label] === b.labels?.[label]);
}

/** Whether load balancing includes a task. */
export function isReadyTask(task: Labelled & Pick<Task, 'status' | 'desiredState' | 'lostAtMs'>): boolean {
  return isServingTask(task) && passesReadiness(task);
}
