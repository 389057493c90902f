import { Violation } from '@skep/orchestrator/checkers';

/** eventually_oneGroup: after a forced recovery, no member keeps running in an old epoch. */
export function checkOneGroup(staleMembers: readonly number[], details: string): void {
  if (staleMembers.length > 0) {
    const ids = staleMembers.join(', ');
    throw new Violation(
      'eventually_oneGroup',
      `members ${ids} of an abandoned group are still active\n${details}`,
    );
  }
}
