import type { ServiceSpec } from '@skep/model';

import { UPDATE_DEADLINE_LABEL, parseUpdateDeadline } from '../tasks/update-deadline.ts';
import { assertNotOnContainer } from './boolean-label.ts';
import { invalidField } from './env.ts';

/**
 * Validates the label `skep.update.deadline`. An unchanged label passes, because older versions accepted any value.
 * @throws SwarmError `invalid_argument`.
 */
export function assertUpdateDeadline(spec: ServiceSpec, stored: ServiceSpec | undefined): void {
  assertNotOnContainer(UPDATE_DEADLINE_LABEL, spec, stored);
  const text = spec.labels?.[UPDATE_DEADLINE_LABEL];
  const parsed =
    text === undefined || text === stored?.labels?.[UPDATE_DEADLINE_LABEL]
      ? undefined
      : parseUpdateDeadline(text);
  if (parsed?.ok === false) {
    throw invalidField('labels', `label ${UPDATE_DEADLINE_LABEL}: ${parsed.error.message}`);
  }
}
