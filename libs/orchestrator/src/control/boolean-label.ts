import type { ServiceSpec } from '@skep/model';

import { invalidField } from './env.ts';

/**
 * Validates a service label that is `true` or `false`. A mistake that `stored` already has passes, because earlier
 * versions accepted any label.
 * @throws SwarmError `invalid_argument`.
 */
export function assertBooleanLabel(label: string, spec: ServiceSpec, stored?: ServiceSpec): void {
  assertNotOnContainer(label, spec, stored);
  const text = spec.labels?.[label] ?? 'false';
  if (text !== 'true' && text !== 'false' && text !== stored?.labels?.[label]) {
    throw invalidField(
      'labels',
      `label ${label}: "${text.slice(0, 80)}" is not valid; use "true" or "false"`,
    );
  }
}

/** @throws SwarmError `invalid_argument` if a service label is newly set on the container. */
export function assertNotOnContainer(label: string, spec: ServiceSpec, stored?: ServiceSpec): void {
  const isMisplaced = (each?: ServiceSpec): boolean => each?.task.container.labels?.[label] !== undefined;
  if (isMisplaced(spec) && !isMisplaced(stored)) {
    throw invalidField(
      'task.container.labels',
      `label ${label} has no effect on a container; set it on the service, with --label or under deploy.labels`,
    );
  }
}
