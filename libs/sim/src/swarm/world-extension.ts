import type { ManagerSocket } from '@skep/agent/worker';
import type { Dispatcher, LeaderDuty, leaderLoops } from '@skep/controlplane/parts';
import type { Labels } from '@skep/model';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import type { SimProcess } from '../sim-process.ts';
import type { Problem } from './coming-right.ts';
import type { SimContainer } from './sim-engine.ts';
import type { SimHost } from './sim-host.ts';
import type { SwarmScenario } from './swarm-scenario.ts';
import type { Command } from './users.ts';

/** One manager process between its start and its crash. */
export interface ManagerParts {
  readonly nodeId: string;
  readonly process: SimProcess;
  readonly ports: Parameters<typeof leaderLoops>[0];
  readonly dispatcher: Dispatcher;
}

/** What another world adds to the swarm world. It draws from random streams of its own. */
export interface WorldExtension {
  readonly scenario: SwarmScenario;
  readonly engineLabels: Labels;
  /** Runs in the transaction that creates the cluster. */
  setUp(tx: WriteTx): void;
  leaderDuties(manager: ManagerParts): readonly LeaderDuty[];
  /** Returns the transaction that the control loops see. */
  loopTx(tx: WriteTx): WriteTx;
  /** Replaces the users of the swarm world. */
  nextCommand(): Command;
  onDial(agent: SimHost, manager: SimHost, socket: ManagerSocket): void;
  /** A container was created, started or has ended. */
  onContainer(host: number, container: SimContainer): void;
  /** Called by every manager for every entry. */
  onApplied(tx: ReadTx, applied: AppliedEntry): void;
  /** What has not converged yet in the liveness phase. */
  problem(): Problem | undefined;
}
