// The console imports this module, so it must load neither zod nor the settings registry.
import type { Task } from './task.ts';

export const READINESS_COMMAND_LABEL = 'skep.readiness.command';

/** Whether a task passes its readiness check, or has none. A task without a result does not pass. */
export function passesReadiness({
  labels,
  oneOff,
  status,
}: Pick<Task, 'labels' | 'oneOff' | 'status'>): boolean {
  return (
    status.readiness === 'ready' || oneOff !== undefined || (labels?.[READINESS_COMMAND_LABEL] ?? '') === ''
  );
}

/**
 * Whether a shell, a port forward or a copy can reach a task's container. A task stays `starting` until its checks pass,
 * which is when a user needs that most.
 */
export function isTaskEnterable({ status }: Pick<Task, 'status'>): boolean {
  return (
    status.state === 'running' || (status.state === 'starting' && status.container?.containerId !== undefined)
  );
}

/** Whether a running task is neither ready nor a standby. */
export function isFailingReadiness({ status }: Pick<Task, 'status'>): boolean {
  return status.readiness === 'failing';
}
