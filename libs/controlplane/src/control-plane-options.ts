import type { Clock } from '@skep/kernel';
import type { AppliedEntry } from '@skep/store';
import { type BootstrapSettings, type ManagerAddress } from '@skep/wire';
import type { Logger } from 'pino';

import type { RaftOrigin } from './driver/raft-handle.ts';
import type { LeaderDuty } from './leadership.ts';
import type { ChangesStateInBatches } from './state-access.ts';

/** What the control loops are given. */
export interface LoopPorts extends ChangesStateInBatches {
  readonly log: Logger;
  readonly clock: Clock;
  readonly newId: () => string;
  /** Returns the function that ends it. */
  onApplied(callback: (applied: AppliedEntry) => void): () => void;
  onRestored(callback: () => void): () => void;
}

export interface ControlPlaneOptions {
  /** `<data root>/node`: key, certificate and root of this node; only read here. */
  readonly nodeDir: string;
  /** `<data root>/raft`: made with mode 0700. */
  readonly raftDir: string;
  readonly listen: { readonly host: string; readonly port: number };
  /** `host` or `host:port` at which agents and other managers reach this one. */
  readonly advertiseAddr: string;
  /** `https://host:port` of the REST API, told to the others. */
  readonly apiUrl?: string;
  /** Called when the node advertises another IP address. Returns the new `apiUrl`. */
  readonly onAddressChanged?: (ip: string) => string;
  /** What to do when there is no state on disk. */
  readonly origin: RaftOrigin;
  /** Opens the data key of a manager that was locked. */
  readonly keyEncryptionKey?: Uint8Array;
  /** Settings of a new cluster; `<data root>/node/bootstrap.json` when absent. */
  readonly bootstrap?: BootstrapSettings;
  readonly log: Logger;
  readonly clock?: Clock;
  /** Control loops that run on the leader; the real ones when absent. */
  readonly loops?: (ports: LoopPorts) => LeaderDuty;
  /** Opens the text of a revision that a stack keeps, as the edge has packed it: images that it names stay. */
  readonly readStackCopy?: (packed: string) => string;
  /** The process has to end: the state cannot follow the log, or the Raft thread failed. */
  readonly onFatal: (error: unknown) => void;
  /** Script of the Raft thread, where a bundle has its own. */
  readonly raftThreadUrl?: URL;
  /** How often managers compare their state, in log entries; 1,000 when absent. */
  readonly digestEveryEntries?: number;
  /** Raft's tick, for tests; 50 ms when absent. */
  readonly raftTickMs?: number;
}

/** What all parts of the control plane share. */
export interface PartPorts extends ChangesStateInBatches {
  readonly clock: Clock;
  readonly newId: () => string;
  managers(): readonly ManagerAddress[];
  leaderAddr(): string | undefined;
  isLeader(): boolean;
}
