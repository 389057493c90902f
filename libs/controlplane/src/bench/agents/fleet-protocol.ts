import type { MessagePort } from 'node:worker_threads';

export interface FleetData {
  /** The Raft thread's end of the manager's channels. */
  readonly channels: MessagePort;
  readonly nodeIds: readonly string[];
  /** Written by the fleet, read by the bench: see {@link TALLY}. */
  readonly tally: Float64Array;
}

/** Indexes into the tally. */
export const TALLY = { welcomed: 0, reports: 1 } as const;

export interface FleetCommand {
  readonly op: 'connect';
  readonly from: number;
  readonly to: number;
}
