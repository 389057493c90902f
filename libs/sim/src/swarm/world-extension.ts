import type { ControlPlane, ControllerPorts, DutyRole } from '@skep/controlplane';
import type { Dispatcher, LeaderDuty, RaftStatus, leaderLoops } from '@skep/controlplane/parts';
import type { NodeDescription } from '@skep/model';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';
import type { RpcSocket } from '@skep/wire';

import type { SimProcess } from '../core/sim-process.ts';
import type { Problem } from './convergence.ts';
import type { SimContainer } from './sim-engine.ts';
import type { SimHost } from './sim-host.ts';
import type { SwarmScenario } from './swarm-scenario.ts';
import type { Command } from './workload.ts';

/** One manager process between its start and its crash. */
export interface ManagerParts {
  readonly nodeId: string;
  readonly process: SimProcess;
  readonly ports: Parameters<typeof leaderLoops>[0] & ControllerPorts;
  readonly dispatcher: Dispatcher;
  readonly watch: ControlPlane['watch'];
  /** Whether the leader duties are running. */
  readonly isLeader: () => boolean;
  /** Throws `unavailable` while the duties are being created. */
  readonly raftStatus: () => RaftStatus;
}

export type Duties = Readonly<Partial<Record<DutyRole, readonly LeaderDuty[]>>>;

/** What another world adds to the swarm world. It draws from separate random streams. A hook may throw a `Violation`. */
export interface WorldExtension {
  readonly scenario: SwarmScenario;
  /** Returns the version and labels that an agent reports. */
  engineOf?(nodeId: string): NodeDescription['engine'] | undefined;
  /** Whether a manager has version 0.1.0, and so reports no level. */
  isLegacyManager?(nodeId: string): boolean;
  /** Runs in the transaction that creates the cluster. */
  setUp?(tx: WriteTx): void;
  /** Starts the workload and the faults, once the cluster is up. Faults must stop when `isHarmful` becomes false. */
  start?(): void;
  /** Creates the duties of a manager process. It is called again after each crash. */
  duties(manager: ManagerParts): Duties;
  /** Returns the transaction that the control loops see. */
  loopTx?(tx: WriteTx): WriteTx;
  /** Replaces the workload of the swarm world. */
  nextCommand?(): Command;
  onDial?(agent: SimHost, manager: SimHost, socket: RpcSocket): void;
  /** Called when a container is created, starts or exits. */
  onContainer?(host: number, container: SimContainer): void;
  /** Called by every manager for every entry, so also for entries that are replayed after a crash. */
  onApplied?(tx: ReadTx, applied: AppliedEntry): void;
  /** Returns what has not converged yet in the liveness phase. */
  problem(): Problem | undefined;
}
