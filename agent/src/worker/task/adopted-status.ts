import { compareTaskStates, type TaskStatus } from '@skep/model';

import type { ContainerSummary } from '../../engine/api/container-api.ts';
import { observe } from './observe-container.ts';

/** Advances the status to match an existing container, because the managers' status may be stale. */
export function adoptedStatus(status: TaskStatus, container: ContainerSummary | undefined): TaskStatus {
  if (container === undefined) {
    return status;
  }
  const state = observe(container).kind === 'created' ? 'ready' : 'starting';
  return compareTaskStates(status.state, state) >= 0 ? status : { ...status, state };
}
