import type { FieldChange, Plan } from '@skep/contract';

import { driftedObjects } from '../stacks/drift.ts';

/** The difference between a service and its stack's Compose file. */
export type Drift =
  | { readonly kind: 'fields'; readonly changes: readonly FieldChange[] }
  /** The Compose file does not define the service, so a redeploy would remove it. */
  | { readonly kind: 'unnamed' };

/**
 * Derives a service's drift from the plan that resets its stack. A blocked plan yields none; the stack page reports it.
 */
export function driftOf(plan: Plan, service: string): Drift | undefined {
  const action = driftedObjects(plan).find(({ kind, name }) => kind === 'service' && name === service);
  if (action === undefined || plan.blockers.length > 0) {
    return undefined;
  }
  if (action.op === 'remove') {
    return { kind: 'unnamed' };
  }
  return action.changes.length === 0 ? undefined : { kind: 'fields', changes: action.changes };
}
