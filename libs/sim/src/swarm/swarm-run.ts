import type { SwarmScenario } from './swarm-scenario.ts';

/** Statistics of one run. */
export interface SwarmRun {
  readonly seed: number;
  readonly scenario: SwarmScenario;
  readonly simulatedMs: number;
  readonly committed: number;
  readonly leaders: number;
  readonly messages: number;
  readonly crashes: number;
  /** User commands that were acknowledged. */
  readonly changes: number;
  /** Tasks whose process ran. */
  readonly tasks: number;
  readonly sessions: number;
  /** Managers that joined the group. */
  readonly joins: number;
  readonly repairs: number;
  readonly refusals: number;
  /** Simulated time from the end of fault injection to convergence. */
  readonly convergedAfterMs: number;
  readonly traceHash: string;
}
