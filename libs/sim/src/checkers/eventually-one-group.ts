import { Violation } from '@skep/orchestrator/checkers';

/** eventually_oneGroup: after a forced recovery, no member keeps running in an old epoch. */
export function checkOneGroup(leftOver: readonly number[], facts: string): void {
  if (leftOver.length > 0) {
    const ids = leftOver.join(', ');
    throw new Violation(
      'eventually_oneGroup',
      `of a group that was given up, ${ids} still take part\n${facts}`,
    );
  }
}
