import type { ReadTx } from '@skep/store';

import type { Finding } from './finding.ts';

/** The input of every check. */
export interface ClusterState {
  readonly tx: ReadTx;
  readonly nowMs: number;
}

export interface CheckResult {
  /** The number of objects that were checked. It is 0 if the cluster does not use the feature. */
  readonly checked: number;
  readonly findings: readonly Finding[];
}

export type Check = (state: ClusterState) => CheckResult;
