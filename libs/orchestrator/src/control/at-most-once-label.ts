import { AT_MOST_ONCE_LABEL, hasAtMostOnceLabel, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { assertManagersSupport } from '../nodes/manager-level.ts';
import { assertBooleanLabel } from './boolean-label.ts';
import { invalidField } from './env.ts';

/**
 * Validates the label `skep.at-most-once`.
 * @throws SwarmError `invalid_argument`, or `failed_precondition` while a manager is too old.
 */
export function assertAtMostOnce(tx: ReadTx, spec: ServiceSpec, stored: ServiceSpec | undefined): void {
  assertBooleanLabel(AT_MOST_ONCE_LABEL, spec, stored);
  if (!hasAtMostOnceLabel(spec)) {
    return;
  }
  if (spec.mode.type.startsWith('global')) {
    throw invalidField(
      'labels',
      `label ${AT_MOST_ONCE_LABEL} has no effect in ${spec.mode.type} mode, where tasks never move to another node; remove the label`,
    );
  }
  for (const phase of ['update', 'rollback'] as const) {
    if (spec[phase]?.order === 'start-first') {
      throw invalidField(
        `${phase}.order`,
        `the ${phase} order start-first runs two tasks of a replica at once; use stop-first, or remove the label ${AT_MOST_ONCE_LABEL}`,
      );
    }
  }
  // A manager that is still joining must not block changes to a service that already has the label.
  if (!hasAtMostOnceLabel(stored ?? {})) {
    assertManagersSupport(tx, 'failover', 'at-most-once services');
  }
}
