import type { WorkerOptions } from '@skep/agent/worker';
import { defined } from '@skep/kernel';
import type { NodeDescription } from '@skep/model';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import type { Problem } from './convergence.ts';
import type { ManagerExtension } from './manager-extension.ts';
import type { Command } from './requests.ts';
import type { SimContainer } from './sim-engine.ts';

/** One feature: its duties, workload and checkers. It outlives the crashes of all managers. A hook may throw a `Violation`. */
export interface WorldExtension extends ManagerExtension {
  /** Returns the version and labels that an agent reports. */
  engineOf?(nodeId: string): Partial<NodeDescription['engine']>;
  /** Returns the ingress proxy for an agent that is starting. */
  proxyOf?(nodeId: string): WorkerOptions['proxy'];
  /** Runs in the transaction that creates the cluster. */
  setUp?(tx: WriteTx): void;
  /** Starts the workload and the faults, once the cluster is up. Faults must stop when the safety phase ends. */
  start?(): void;
  /** Draws a user's command. Each extension sends `commandsPerMinute` of them. */
  nextCommand?(): Command;
  /** Called when an agent receives the welcome. It has closed its previous session by then. */
  onSession?(nodeId: string): void;
  /** Called when a container is created, starts or exits. */
  onContainer?(host: number, container: SimContainer): void;
  /** Called when an agent stops or removes a running container. */
  onStopping?(container: SimContainer): void;
  /** Called once for each entry, when the first manager applies it. */
  onApplied?(tx: ReadTx, applied: AppliedEntry): void;
  /** Returns what has not converged yet in the liveness phase. */
  problem?(): Problem | undefined;
  /** Returns counters that prove that a run exercised the feature. Their names must be unique among the extensions. */
  readonly figures?: Readonly<Record<string, number>>;
}

export type CombinedExtension = Required<Omit<WorldExtension, 'nextCommand'>>;

/** Returns hooks that call all extensions in order. Where their engine descriptions conflict, the last one wins. */
export function combine(extensions: readonly WorldExtension[]): CombinedExtension {
  return {
    engineOf: (nodeId) => {
      const engines = extensions.flatMap((each) => each.engineOf?.(nodeId) ?? []);
      const labels = Object.fromEntries(engines.flatMap((engine) => Object.entries(engine.labels ?? {})));
      const version = engines.findLast((engine) => engine.version !== undefined)?.version;
      return engines.length === 0 ? {} : defined({ version, labels });
    },
    proxyOf: (nodeId) => extensions.flatMap((each) => each.proxyOf?.(nodeId) ?? [])[0],
    setUp: (tx) => extensions.forEach((each) => each.setUp?.(tx)),
    start: () => extensions.forEach((each) => each.start?.()),
    duties: (manager) => {
      const all = extensions.flatMap((each) => each.duties?.(manager) ?? []);
      return {
        leader: all.flatMap(({ leader }) => leader ?? []),
        follower: all.flatMap(({ follower }) => follower ?? []),
      };
    },
    loopTx: (tx) => extensions.reduce((wrapped, each) => each.loopTx?.(wrapped) ?? wrapped, tx),
    leasePorts: (ports, process) =>
      extensions.reduce((wrapped, each) => each.leasePorts?.(wrapped, process) ?? wrapped, ports),
    onSession: (nodeId) => extensions.forEach((each) => each.onSession?.(nodeId)),
    onContainer: (...args) => extensions.forEach((each) => each.onContainer?.(...args)),
    onStopping: (container) => extensions.forEach((each) => each.onStopping?.(container)),
    onApplied: (...args) => extensions.forEach((each) => each.onApplied?.(...args)),
    problem: () => extensions.map((each) => each.problem?.()).find((problem) => problem !== undefined),
    get figures() {
      return Object.fromEntries(extensions.flatMap((each) => Object.entries(each.figures ?? {})));
    },
  };
}
