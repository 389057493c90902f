/**
 * The service label that lists a service's startup dependencies: `shop_db:healthy,shop_migrate:completed`. It is a
 * label because Docker clients and stack files would drop a custom field.
 */
export const START_AFTER_LABEL = 'skep.after';

const CONDITIONS = ['started', 'healthy', 'completed'] as const;

export type StartCondition = (typeof CONDITIONS)[number];

export interface StartAfter {
  readonly service: string;
  readonly condition: StartCondition;
}

export function formatStartAfter(dependencies: readonly StartAfter[]): string {
  return dependencies.map(({ service, condition }) => `${service}:${condition}`).join(',');
}

/** Parses the dependencies of a service. An unknown condition counts as `started`. */
export function startAfterOf(labels: Readonly<Record<string, string>> | undefined): StartAfter[] {
  return (labels?.[START_AFTER_LABEL] ?? '').split(',').flatMap((text): StartAfter[] => {
    const [service = '', conditionName] = text.trim().split(':');
    const condition = CONDITIONS.find((candidate) => candidate === conditionName) ?? 'started';
    return service === '' ? [] : [{ service, condition }];
  });
}
