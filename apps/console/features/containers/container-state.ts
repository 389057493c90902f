import type { ContainerView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

/** Exit codes after SIGINT, SIGKILL and SIGTERM. */
const SIGNAL_EXIT_CODES: readonly number[] = [130, 137, 143];

/** Returns a container's display state. A container that was stopped on purpose is not an error. */
export function containerState(
  container: Pick<ContainerView, 'state' | 'health' | 'exitCode' | 'isOomKilled' | 'error'>,
): ViewState {
  const { state, health, exitCode, isOomKilled, error } = container;
  switch (state) {
    case 'running':
      if (health === 'unhealthy') {
        return { family: 'bad', glyph: 'attention', label: 'container.unhealthy' };
      }
      return health === 'starting'
        ? { family: 'go', glyph: 'starting', label: 'container.checking' }
        : { family: 'ok', glyph: 'running', label: 'container.running' };
    case 'restarting':
      return { family: 'warn', glyph: 'updating', label: 'container.restarting' };
    case 'paused':
      return { family: 'warn', glyph: 'paused', label: 'container.paused' };
    case 'removing':
      return { family: 'off', glyph: 'stopped', label: 'container.removing' };
    case 'created':
      return error === undefined
        ? { family: 'wait', glyph: 'pending', label: 'container.created' }
        : { family: 'bad', glyph: 'rejected', label: 'container.startFailed' };
    case 'exited':
    case 'dead':
      if (isOomKilled) {
        return { family: 'bad', glyph: 'failed', label: 'container.outOfMemory' };
      }
      if (exitCode === 0) {
        return { family: 'off', glyph: 'complete', label: 'container.completed' };
      }
      return SIGNAL_EXIT_CODES.includes(exitCode)
        ? { family: 'off', glyph: 'stopped', label: 'container.stopped' }
        : { family: 'bad', glyph: 'failed', label: 'container.failed', params: { code: exitCode } };
  }
}

/** Whether the container can be stopped. */
export function isUp({ state }: Pick<ContainerView, 'state'>): boolean {
  return state === 'running' || state === 'paused' || state === 'restarting';
}

export function kindOf({
  task,
  compose,
}: Pick<ContainerView, 'task' | 'compose'>): 'task' | 'compose' | 'standalone' {
  return task === undefined ? (compose === undefined ? 'standalone' : 'compose') : 'task';
}

/** Returns the title of a terminal in the container: `db@worker-2`. */
export function shellNameOf({ name, node }: Pick<ContainerView, 'name' | 'node'>): string {
  return `${name}@${node}`;
}
