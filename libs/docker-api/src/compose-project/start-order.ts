import type { StartAfter } from '@skep/model';

import { composeLabel } from './inspect.ts';
import type { ProjectService } from './project-service.ts';

type Condition = StartAfter['condition'];

/** From the weakest condition to the strongest. */
const CONDITIONS = new Map<string, Condition>([
  ['service_started', 'started'],
  ['service_healthy', 'healthy'],
  ['service_completed_successfully', 'completed'],
]);

/** Parses `db:service_healthy:false,cache:service_started:false`. Early versions of Compose v2 write only the names. */
function dependenciesOf({ container }: ProjectService): [key: string, condition: Condition][] {
  return (composeLabel(container, 'depends_on')?.split(',') ?? []).flatMap((entry) => {
    const [key = '', condition = ''] = entry.split(':');
    return key === '' ? [] : [[key, CONDITIONS.get(condition) ?? 'started']];
  });
}

/**
 * Returns the start order of a service. A dependency that does not run, such as a finished migration, keeps 0 replicas.
 * The service waits for the dependencies of that one instead.
 */
export function startOrderOf(service: ProjectService, services: readonly ProjectService[]): StartAfter[] {
  const strength = [...CONDITIONS.values()];
  const conditions = new Map<string, Condition>();
  // The loop also visits the services that it adds.
  const dependents = new Set([service]);
  for (const dependent of dependents) {
    for (const [key, condition] of dependenciesOf(dependent)) {
      const other = services.find((candidate) => candidate.key === key);
      if (other !== undefined && other.running.length > 0) {
        const earlier = conditions.get(other.name) ?? condition;
        conditions.set(
          other.name,
          strength.indexOf(earlier) > strength.indexOf(condition) ? earlier : condition,
        );
        continue;
      }
      if (other !== undefined) {
        dependents.add(other);
      }
      if (dependent === service) {
        service.report.difference(
          `will not wait for ${key}, which is not running; add it to depends_on again if it must run before each update`,
        );
      }
    }
  }
  conditions.delete(service.name);
  return [...conditions]
    .map(([name, condition]) => ({ service: name, condition }))
    .toSorted((a, b) => (a.service < b.service ? -1 : 1));
}

/** Whether another service waits for this one to complete. */
export const isAwaited = ({ key }: ProjectService, services: readonly ProjectService[]): boolean =>
  services.some((other) =>
    dependenciesOf(other).some(([name, condition]) => name === key && condition === 'completed'),
  );
