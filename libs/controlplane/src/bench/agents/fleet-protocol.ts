import type { MessagePort } from 'node:worker_threads';

export interface FleetData {
  /** The Raft thread's end of the manager's channels. */
  readonly channels: MessagePort;
  readonly nodeIds: readonly string[];
  /** Written by the fleet, read by the bench: see {@link TALLY}. */
  readonly tally: Float64Array;
}

/** Indexes into the tally. */
export const TALLY = { frames: 0, bytes: 1, welcomed: 2, reports: 3 } as const;

export type FleetCommand =
  | { readonly op: 'connect' | 'lose'; readonly from: number; readonly to: number }
  /** Makes one running task on the node exit. */
  | { readonly op: 'fail'; readonly node: number };
