import type { SwarmScenario } from './swarm-scenario.ts';

/** What a run came to. */
export interface SwarmRun {
  readonly seed: number;
  readonly scenario: SwarmScenario;
  readonly simulatedMs: number;
  readonly committed: number;
  readonly leaders: number;
  readonly messages: number;
  readonly crashes: number;
  /** Changes of users that were acknowledged. */
  readonly changes: number;
  /** Tasks whose process ran. */
  readonly tasks: number;
  readonly sessions: number;
  /** Managers that were taken into the group. */
  readonly joins: number;
  readonly repairs: number;
  readonly refusals: number;
  /** Simulated time from the end of all faults until everything was as it should be. */
  readonly convergedAfterMs: number;
  readonly traceHash: string;
}
