import { ControlLoops, ControllerLoop } from '@skep/controlplane';
import { DeploymentController } from '@skep/controlplane/deployments';
import { Dispatcher } from '@skep/controlplane/parts';
import { Prng, newObjectId, sha256Hex, type Timers } from '@skep/kernel';
import {
  SESSION_LEVEL_LABEL,
  UPGRADE_LABEL,
  levelOf,
  MANAGER_LEVEL,
  type Node,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { createService } from '@skep/orchestrator/control/service';
import { toEntries, toEntry, type Kind, type ReadTx, type WriteTx } from '@skep/store';

import { FakeCluster } from '../../../manager/test/fake-cluster.ts';
import { Agents } from './agents.ts';

export interface WorldOptions {
  readonly managers: number;
  readonly workers: number;
  readonly nowMs: number;
}

interface Timer {
  readonly atMs: number;
  readonly run: () => void;
}

/** Discards the logs of the control loops and the dispatcher. */
const LOG = { debug: ignore, info: ignore, warn: ignore, error: ignore };

function ignore(): void {
  // No-op.
}

/** Returns a fake cluster that stamps its log entries with the simulated time. */
function clusterAt(nowMs: () => number, managers: number): FakeCluster {
  return new (class extends FakeCluster {
    override commit<T>(fn: (tx: WriteTx) => T, requestId?: string): { value: T; rev: number } {
      const planned = (this.leader ?? this.first).store.plan(fn, { nowMs: nowMs() });
      const request = requestId === undefined ? {} : { requestId };
      this.apply(toEntry(planned, { newId, ...request }));
      return { value: planned.value, rev: this.logIndex };
    }
  })(managers);
}

const prng = new Prng(1);

export function newId(): string {
  return newObjectId((count) => Uint8Array.from({ length: count }, () => prng.nextInt(256)));
}

/**
 * A simulated cluster without Raft or hosts. It runs the real store, control loops and task state machine on a manual
 * clock.
 */
export class World implements Timers {
  readonly cluster: FakeCluster;
  readonly agents: Agents;
  readonly #loops: ControlLoops;
  readonly #deployments: ControllerLoop<DeploymentController>;
  #timers: Timer[] = [];
  nowMs: number;

  constructor({ managers, workers, nowMs }: WorldOptions) {
    this.nowMs = nowMs;
    this.cluster = clusterAt(() => this.nowMs, managers);
    this.agents = new Agents(this);
    this.#addNodes(workers);
    const { store } = this.cluster.first;
    this.#loops = new ControlLoops({
      clock: { nowMs: () => this.nowMs },
      timers: this,
      log: LOG,
      newId,
      view: (fn) => fn(store.view()),
      onApplied: (callback) => store.onApplied(callback),
      onRestored: (callback) => store.onRestored(callback),
      change: (fn, onDone) => {
        this.changeInBatches(fn);
        this.after(0, () => {
          onDone(true);
        });
      },
    });
    this.#loops.start();
    this.#deployments = this.#deploymentLoop();
    this.#deployments.start();
  }

  #deploymentLoop(): ControllerLoop<DeploymentController> {
    const { first } = this.cluster;
    const ports = {
      clock: { nowMs: () => this.nowMs, monotonicMs: () => this.nowMs },
      timers: this,
      log: LOG,
      newId,
      view: first.view.bind(first),
      update: first.update.bind(first),
      watch: first.store.watch.bind(first.store),
    };
    return new ControllerLoop(ports, (term) => new DeploymentController(ports, term));
  }

  get view(): ReadTx {
    return this.cluster.first.store.view();
  }

  service(name: string): Service | undefined {
    return this.view.byName('service', name);
  }

  node(name: string): Node {
    const found = this.view.list('node').find(({ description }) => description?.hostname === name);
    if (found === undefined) {
      throw new Error(`no node ${name}`);
    }
    return found;
  }

  /** Applies a change, split into as many log entries as necessary. */
  changeInBatches(fn: (tx: WriteTx) => void): void {
    const planned = this.cluster.first.store.plan(fn, { nowMs: this.nowMs });
    toEntries(planned, { newId }).forEach((entry) => {
      this.cluster.apply(entry);
    });
  }

  createService(spec: ServiceSpec): void {
    this.createServices([spec]);
  }

  createServices(specs: readonly ServiceSpec[]): void {
    this.changeInBatches((tx) => {
      specs.forEach((spec) => createService(tx, spec, { newId }));
    });
  }

  #addNodes(workers: number): void {
    const { managers, leader } = this.cluster;
    this.changeInBatches((tx) => {
      for (const [index, manager] of managers.entries()) {
        const { addr, ...fields } = nodeFields(manager.name, index);
        tx.patch('node', manager.nodeId, {
          ...fields,
          certificate: certificateOf(manager.name, this.nowMs),
          status: { state: 'ready', addr, sinceMs: this.nowMs },
          manager: {
            raftId: manager.raftId,
            addr: `${addr}:2377`,
            reachability: 'reachable',
            isLeader: manager === leader,
            level: MANAGER_LEVEL,
            apiUrl: `https://${addr}:8377`,
          },
        });
      }
      for (let index = 0; index < workers; index += 1) {
        const name = `worker-${String(index + 1)}`;
        const { addr, ...fields } = nodeFields(name, managers.length + index);
        tx.create('node', {
          id: newId(),
          ...fields,
          spec: { ...fields.spec, role: 'worker' },
          certificate: certificateOf(name, this.nowMs),
          status: { state: 'ready', addr, sinceMs: this.nowMs },
        });
      }
    });
  }

  after(delayMs: number, run: () => void): () => void {
    const timer = { atMs: this.nowMs + delayMs, run };
    this.#timers.push(timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  /** Advances the clock and fires the timers that become due. */
  advance(durationMs: number): void {
    const endMs = this.nowMs + durationMs;
    for (;;) {
      const due = this.#timers.filter(({ atMs }) => atMs <= endMs);
      const [first] = due;
      if (first === undefined) {
        break;
      }
      const next = due.reduce((best, timer) => (timer.atMs < best.atMs ? timer : best), first);
      this.#timers = this.#timers.filter((timer) => timer !== next);
      this.nowMs = Math.max(this.nowMs, next.atMs);
      next.run();
    }
    this.nowMs = Math.max(this.nowMs, endMs);
  }

  /** Simulates the loss of a majority of the managers. */
  loseQuorum(): void {
    this.#loops.stop();
    this.#deployments.stop();
    this.cluster.elect(undefined);
  }

  /** Simulates a power loss on a node. A real dispatcher that sees only this node marks it as down. */
  async loseNode(name: string): Promise<void> {
    const lost = this.node(name);
    this.agents.silence(lost.id);
    const manager = this.cluster.first;
    const dispatcher = new Dispatcher({
      // The dispatcher's own node is outside the cluster.
      nodeId: newId(),
      clock: { nowMs: () => this.nowMs, monotonicMs: () => this.nowMs },
      timers: this,
      log: LOG as never,
      newId,
      view: (fn) => manager.view((tx) => fn(viewWithOnly(tx, lost))),
      update: (context, fn) => manager.update(context, fn),
      updateInBatches: (context, fn) => manager.update(context, fn),
      managers: () => [],
      leaderAddr: () => undefined,
    });
    dispatcher.leadershipGained();
    while (this.node(name).status.state !== 'down') {
      this.advance(500);
      // The dispatcher writes on a later event loop iteration.
      await new Promise((resolve) => setImmediate(resolve));
    }
    dispatcher.stop();
  }
}

/** Returns a view whose lists contain only this node. */
function viewWithOnly(tx: ReadTx, only: Node): ReadTx {
  return new Proxy(tx, {
    get: (_, name) => {
      if (name === 'list') {
        return (kind: Kind) => (kind === 'node' ? [only] : []);
      }
      const value: unknown = Reflect.get(tx, name, tx);
      return typeof value === 'function' ? (value.bind(tx) as unknown) : value;
    },
  });
}

const DAY_MS = 86_400_000;

function certificateOf(name: string, nowMs: number) {
  const issuedAtMs = nowMs - 20 * DAY_MS;
  const fingerprint = `sha256:${sha256Hex(new TextEncoder().encode(name))}`;
  return { issuedAtMs, expiresAtMs: issuedAtMs + 90 * DAY_MS, fingerprint };
}

function nodeFields(name: string, index: number) {
  const isManager = name.startsWith('manager');
  return {
    addr: `10.88.0.${String(index + 1)}`,
    spec: {
      role: isManager ? ('manager' as const) : ('worker' as const),
      availability: 'active' as const,
      labels: { zone: index % 2 === 0 ? 'east' : 'west' },
    },
    description: {
      hostname: name,
      platform: { architecture: 'x86_64', os: 'linux' },
      resources: { nanoCpus: 8_000_000_000, memoryBytes: 16 * 1024 ** 3 },
      engine: {
        version: '0.1.0',
        labels: { [UPGRADE_LABEL]: 'tar', [SESSION_LEVEL_LABEL]: String(levelOf('volumeInventory')) },
      },
    },
  };
}
