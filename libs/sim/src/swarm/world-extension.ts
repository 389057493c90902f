import type { NodeDescription } from '@skep/model';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';
import type { RpcSocket } from '@skep/wire';

import type { Problem } from './convergence.ts';
import type { ManagerExtension } from './manager-extension.ts';
import type { SimContainer } from './sim-engine.ts';
import type { SimHost } from './sim-host.ts';
import type { SwarmScenario } from './swarm-scenario.ts';
import type { Command } from './workload.ts';

/** What another world adds to the swarm world. It draws from separate random streams. A hook may throw a `Violation`. */
export interface WorldExtension extends ManagerExtension {
  readonly scenario: SwarmScenario;
  /** Returns the version and labels that an agent reports. */
  engineOf?(nodeId: string): NodeDescription['engine'] | undefined;
  /** Runs in the transaction that creates the cluster. */
  setUp?(tx: WriteTx): void;
  /** Starts the workload and the faults, once the cluster is up. Faults must stop when the safety phase ends. */
  start?(): void;
  /** Replaces the workload of the swarm world. */
  nextCommand?(): Command;
  /** Called when an agent receives the welcome. It has closed its previous session by then. */
  onSession?(agent: SimHost, manager: SimHost, socket: RpcSocket): void;
  /** Called when a container is created, starts or exits. */
  onContainer?(host: number, container: SimContainer): void;
  /** Called by every manager for every entry, so also for entries that are replayed after a crash. */
  onApplied?(tx: ReadTx, applied: AppliedEntry): void;
  /** Returns what has not converged yet in the liveness phase. */
  problem(): Problem | undefined;
}
