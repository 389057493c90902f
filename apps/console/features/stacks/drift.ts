import type { Plan, PlanAction } from '@skep/contract';

/**
 * Returns the objects that differ from the Compose file, given the plan that resets their stack. A plan also updates a
 * service to resume its paused update, which is not drift.
 */
export function driftedObjects({ actions }: Plan): readonly PlanAction[] {
  return actions.filter(
    ({ kind, op, changes }) =>
      op !== 'keep' && !(kind === 'service' && op === 'update' && changes.length === 0),
  );
}
