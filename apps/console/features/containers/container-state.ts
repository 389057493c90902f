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

/** Whether the container is an earlier attempt of a task. A crash loop leaves several of them. */
export function isExitedTask({ task, state }: Pick<ContainerView, 'task' | 'state'>): boolean {
  return task !== undefined && (state === 'exited' || state === 'dead');
}

/**
 * Chooses between the list with exited task containers (`all`) and the list without them (`current`). `count` is the
 * number of rows that the user can show or hide. If only exited containers match the filter, they are always shown.
 */
export function chooseList<L extends { readonly shown: readonly Pick<ContainerView, 'task' | 'state'>[] }>(
  all: L,
  current: L,
  showsExited: boolean,
): { readonly list: L; readonly count: number } {
  const count = all.shown.filter(isExitedTask).length;
  return count > 0 && current.shown.length === 0
    ? { list: all, count: 0 }
    : { list: showsExited ? all : current, count };
}

export function kindOf({
  task,
  compose,
}: Pick<ContainerView, 'task' | 'compose'>): 'task' | 'compose' | 'standalone' {
  return task === undefined ? (compose === undefined ? 'standalone' : 'compose') : 'task';
}

/** Splits the name of a task's container into the task name and the ID suffix. Other names have no suffix. */
export function splitName({ name, task }: Pick<ContainerView, 'name' | 'task'>): readonly [string, string] {
  const suffix = task !== undefined && name.endsWith(`.${task.id}`) ? `.${task.id}` : '';
  return [name.slice(0, name.length - suffix.length), suffix];
}

/** Returns the title of a terminal in the container: `db@worker-2`. */
export function shellNameOf({ name, node }: Pick<ContainerView, 'name' | 'node'>): string {
  return `${name}@${node}`;
}
