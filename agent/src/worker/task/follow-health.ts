import type { ContainerApi, HealthState } from '../../engine/api/container-api.ts';
import type { EngineApi } from '../../engine/api/engine-api.ts';
import { TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import type { Health } from './task-machine.ts';

/** Subscribes to the health changes of task containers. Returns a function that unsubscribes. */
export function followHealth(
  { events }: Pick<EngineApi, 'events'>,
  onChange: (taskId: string, health: Health) => void,
): () => void {
  return events.subscribe(({ kind, action, attributes }) => {
    if (kind !== 'container' || !action.startsWith('health_status: ')) {
      return;
    }
    const health = action.slice('health_status: '.length);
    if (health === 'healthy' || health === 'unhealthy' || health === 'starting') {
      onChange(attributes[TASK_ID_LABEL] ?? '', health);
    }
  });
}

/** Returns undefined if the container is gone or has no health check. */
export async function readHealth(
  containers: Pick<ContainerApi, 'inspect'>,
  id: string,
): Promise<HealthState | undefined> {
  return (await containers.inspect(id).catch(() => undefined))?.state.health;
}
