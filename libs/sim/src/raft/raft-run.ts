import type { Scenario } from './scenario.ts';

/** Statistics of one run. */
export interface RaftRun {
  readonly seed: number;
  readonly scenario: Scenario;
  readonly simulatedMs: number;
  readonly committed: number;
  readonly leaders: number;
  readonly messages: number;
  readonly crashes: number;
  readonly reads: number;
  readonly membershipChanges: number;
  /** Torn tails that were repaired at startup, and corrupt logs that were rejected. */
  readonly repairs: number;
  readonly refusals: number;
  /** Simulated time from the end of fault injection to convergence. */
  readonly convergedAfterMs: number;
  readonly traceHash: string;
}
