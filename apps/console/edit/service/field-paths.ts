import { isRouteLabel } from '@skep/model/route-labels';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';

import type { FormField } from './service-form.ts';
import { OPTIONS } from './spec-options.ts';

/** The spec paths that have a form field. The first match wins. */
export const FIELD_PATHS: readonly (readonly [prefix: string, field: FormField])[] = [
  ...OPTIONS.map(([key, { path }]) => [path, key] as const),
  ['task.container.image', 'image'],
  ['name', 'name'],
  ['mode', 'replicas'],
  ['endpoint.ports', 'ports'],
  ['task.container.env', 'env'],
  ['task.resources.reservations.nanoCpus', 'cpuReserved'],
  ['task.resources.reservations.memoryBytes', 'memoryReserved'],
  ['task.resources.limits.nanoCpus', 'cpuLimit'],
  ['task.resources.limits.memoryBytes', 'memoryLimit'],
  ['task.networks', 'networks'],
  ['task.container.mounts', 'mounts'],
  ['task.container.secrets', 'secrets'],
  ['task.container.configs', 'configs'],
  ['task.placement.constraints', 'constraints'],
  ['task.container.healthcheck.test', 'healthCommand'],
  ['task.container.command', 'command'],
  ['task.container.args', 'args'],
  ['task.container.user', 'user'],
  ['task.restart.condition', 'restart'],
  [`labels.${SCHEDULE_LABELS.timeZone}`, 'timeZone'],
  [`labels.${SCHEDULE_LABELS.cron}`, 'schedule'],
  ['labels', 'labels'],
];

/** The fields that show an error about an object as a whole. */
const OBJECT_FIELDS: Readonly<Record<string, FormField>> = {
  'task.resources.reservations': 'memoryReserved',
  'task.resources.limits': 'memoryLimit',
  'task.placement': 'constraints',
  'task.container.healthcheck': 'healthCommand',
  'task.restart': 'restart',
  'task.logDriver': 'logDriver',
  update: 'updateParallelism',
  rollback: 'rollbackParallelism',
};

/** Returns the route label that the JSON path in a manager's field error names. */
export function routeLabelOfPath(path: string): string | undefined {
  const label = /^(?:spec\.)?labels\.(.+)$/.exec(path)?.[1];
  return label !== undefined && isRouteLabel(label) ? label : undefined;
}

/** Maps the JSON path in a manager's field error to a form field. An error about all labels concerns the routes, if any. */
export function fieldOfPath(path: string, hasRoutes = false): FormField | undefined {
  const plain = path.replace(/^spec\./, '');
  if (routeLabelOfPath(path) !== undefined || (hasRoutes && plain === 'labels')) {
    return 'routes';
  }
  const found = FIELD_PATHS.find(
    ([prefix]) => plain === prefix || plain.startsWith(`${prefix}.`) || plain.startsWith(`${prefix}[`),
  );
  return found?.[1] ?? OBJECT_FIELDS[plain];
}
