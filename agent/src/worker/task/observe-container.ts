import type { ContainerSummary, ExitStatus } from '../../engine/api/container-api.ts';
import type { ObservedContainer } from './task-machine.ts';

/** Converts an engine listing to the input of the state machine. */
export function observe(summary: ContainerSummary): ObservedContainer {
  const { id, state } = summary;
  switch (state.status) {
    case 'created':
      // A failed start is not retried, even if the error is the only record of it.
      return state.error === '' ? { kind: 'created', id } : exited(summary);
    case 'running':
    case 'paused':
    case 'restarting':
      return {
        kind: 'running',
        id,
        pid: state.pid,
        health: state.health?.status ?? 'none',
      };
    case 'removing':
    case 'exited':
    case 'dead':
      return exited(summary);
  }
}

export function exited({
  id,
  state,
}: {
  id: string;
  state: Omit<ExitStatus, 'finishedAtMs'>;
}): ObservedContainer {
  const { exitCode, isOomKilled, hasSurvivedOom = false, error } = state;
  return { kind: 'exited', id, exitCode, isOomKilled: isOomKilled && !hasSurvivedOom, error };
}
