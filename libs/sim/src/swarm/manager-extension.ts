import type { ControlPlane, ControllerPorts, DutyRole } from '@skep/controlplane';
import type { Dispatcher, LeaderDuty, LeasePorts, RaftStatus, leaderLoops } from '@skep/controlplane/parts';
import type { WriteTx } from '@skep/store';

import type { SimProcess } from '../core/sim-process.ts';

/** One manager process between its start and its crash. */
export interface ManagerParts {
  readonly nodeId: string;
  readonly process: SimProcess;
  readonly ports: Parameters<typeof leaderLoops>[0] & ControllerPorts;
  readonly dispatcher: Dispatcher;
  readonly watch: ControlPlane['watch'];
  readonly store: Pick<ControlPlane, 'historyAfter' | 'auditHead'>;
  /** Whether the leader duties are running. */
  readonly isLeader: () => boolean;
  /** Throws `unavailable` while the duties are being created. */
  readonly raftStatus: () => RaftStatus;
}

export type Duties = Readonly<Partial<Record<DutyRole, readonly LeaderDuty[]>>>;

/** Hooks that extend each simulated manager. */
export interface ManagerExtension {
  /** Creates the duties of a manager process. It is called again after each crash. */
  duties?(manager: ManagerParts): Duties;
  /** Returns the transaction that the control loops see. */
  loopTx?(tx: WriteTx): WriteTx;
  /** Returns the ports that the lease controller of a manager process gets. */
  leasePorts?(ports: LeasePorts, process: SimProcess): LeasePorts;
}
