import type { WireEndpoint } from '@skep/wire';

import type { LocalContainer } from './state.ts';

/** Returns the endpoints of local tasks that wait for their first passed health check. */
export function startingEndpoints(
  containers: readonly LocalContainer[],
  endpoints: readonly WireEndpoint[],
): WireEndpoint[] {
  const taskIds = new Set(containers.filter(({ isStarting }) => isStarting).map(({ taskId }) => taskId));
  return taskIds.size === 0
    ? []
    : endpoints.filter(({ taskId, isServing }) => !isServing && taskIds.has(taskId));
}
