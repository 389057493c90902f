import { routeIdOf } from '@skep/model';
import { routeOwnersOf } from '@skep/orchestrator';

import type { ReadsUsage } from '../../cluster/dispatcher/nodes/usage-cache.ts';
import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import type { ReadsState } from '../../consensus/state/state-access.ts';
import { sampleRoutes } from './route-sample.ts';
import { yieldTo, type UsageReplica } from './usage-replica.ts';
import { UsageSample } from './usage-sample.ts';

/** The shortest reporting interval of nodes. */
const SAMPLE_INTERVAL_MS = 10_000;
/** Time for the agents to connect to a new leader. */
const RECONNECT_MS = 5_000;
/** Nodes that are sampled between two yields to the event loop. */
const NODE_BATCH_SIZE = 20;

export interface SamplerPorts extends ControllerPorts, ReadsState, ReadsUsage {}

/** Writes the latest reports of the nodes into the history. It runs on the leader, which alone receives them. */
export class UsageSampler implements Controller {
  readonly retryMs = 10_000;
  readonly #ports: SamplerPorts;
  readonly #replica: UsageReplica;
  readonly #signal: AbortSignal;
  readonly #electedMs: number;

  constructor(ports: SamplerPorts, replica: UsageReplica, { signal }: Term) {
    this.#ports = ports;
    this.#replica = replica;
    this.#signal = signal;
    this.#electedMs = ports.clock.monotonicMs();
  }

  async reconcile(): Promise<number> {
    const atMs = this.#ports.clock.nowMs();
    const batches = this.#sample(atMs);
    while (!this.#signal.aborted && batches.next().done !== true) {
      await yieldTo(this.#ports.timers);
    }
    return SAMPLE_INTERVAL_MS;
  }

  *#sample(atMs: number): Generator<undefined, void> {
    const usage = this.#ports.usage();
    const nodes = this.#ports.view((tx) => tx.list('node'));
    const reportingMs = Math.max(0, ...nodes.map(({ id }) => usage.node(id)?.everyMs ?? 0));
    // Rates need two reports. Totals would be too low before every node has sent them to this leader.
    const leadingMs = this.#ports.clock.monotonicMs() - this.#electedMs;
    if (reportingMs === 0 || leadingMs < RECONNECT_MS + 2 * reportingMs) {
      return;
    }
    const sample = new UsageSample(this.#replica.history, atMs);
    for (let first = 0; first < nodes.length; first += NODE_BATCH_SIZE) {
      this.#ports.view((tx) => {
        nodes.slice(first, first + NODE_BATCH_SIZE).forEach((node) => sample.add(tx, usage, node));
      });
      yield;
    }
    yield* sample.finish();
    const routeIds = this.#ports.view((tx) =>
      routeOwnersOf(tx).flatMap(({ id, routes }) => routes.map(({ name }) => routeIdOf(id, name))),
    );
    yield* sampleRoutes(this.#replica.history, usage, routeIds, atMs);
    this.#replica.position = { untilMs: atMs };
  }
}
