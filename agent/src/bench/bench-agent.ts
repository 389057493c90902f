import { pino } from 'pino';

import { processTimers } from '@skep/io/timers';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL, type NodeDescription } from '@skep/model';

import { NodeProxy } from '../proxy/node-proxy.ts';
import { FAKE_RUN_DIR, FakeHaproxy } from '../proxy/testing/fake-haproxy.ts';
import type { LeaseGuard } from '../worker/lease/lease-guard.ts';
import { ThreadSocket } from '../worker/session/thread-socket.ts';
import { emptyAssignmentState } from '../worker/state/assignment-state.ts';
import { processRuntime, type WorkerRuntime, type WorkerStorage } from '../worker/worker-options.ts';
import { Worker } from '../worker/worker.ts';
import { FairTurns } from './fair-turns.ts';
import { FakeEngine } from './fake-engine.ts';
import { FakeKernel } from './fake-kernel.ts';
import type { AgentSpec, ExpectedState, ExpectedTask } from './fleet-protocol.ts';
import { TASK_PORT } from './fleet-shape.ts';

const log = pino({ level: process.env['SKEP_TEST_LOG'] ?? 'silent' }, process.stderr);
const turns = new FairTurns();
const ignore = (): void => undefined;

/** No task of the benchmark has a lease. */
const NO_LEASES: LeaseGuard = {
  nowMs: () => performance.now(),
  load: () => new Map(),
  setDeadline: ignore,
  watch: () => Promise.resolve(),
  hasKilled: () => false,
  release: ignore,
};

const NO_NETWORKS = { updateCluster: () => Promise.resolve(), clearClusterState: () => Promise.resolve() };

/** What the agents of one process have received. */
export interface Traffic {
  bytes: number;
  messages: number;
  completeUpdates: number;
}

/** The real worker, session, proxy and network planner of one node, over a fake engine, HAProxy, kernel and disk. */
export class BenchAgent {
  readonly engine: FakeEngine;
  changedAtMs = 0;
  /** When the last session began that has received its assignments. */
  assignedSinceMs = -1;
  readonly #spec: AgentSpec;
  readonly #kernel: FakeKernel | undefined;
  readonly #haproxy = new FakeHaproxy();
  readonly #proxy: NodeProxy;
  readonly #worker: Worker;
  #welcomedAtMs = -1;

  constructor(spec: AgentSpec, traffic: Traffic) {
    const onChange = (): void => void (this.changedAtMs = Date.now());
    let { state } = spec;
    this.#spec = spec;
    this.#kernel = spec.hasNetworkPlanner ? new FakeKernel(onChange) : undefined;
    this.engine = new FakeEngine(this.#kernel, onChange);
    this.#proxy = new NodeProxy({
      haproxy: this.#haproxy,
      runDir: FAKE_RUN_DIR,
      logDir: FAKE_RUN_DIR,
      user: () => ({ name: 'proxy', uid: 0, gid: 0 }),
      adopt: ignore,
      conditions: { set: ignore },
      timers: turns.timers(processTimers),
      log,
    });
    this.#worker = new Worker({
      engine: this.engine.api(),
      networks: this.#kernel?.networks ?? NO_NETWORKS,
      proxy: this.#proxy,
      store: this.#storage(traffic, onChange),
      leaseGuard: NO_LEASES,
      log: log.child({ node: spec.hostname }),
      runtime: runtimeOf(traffic),
      parallelStarts: 8,
      describe: () => Promise.resolve(descriptionOf(spec.hostname)),
      state: () => state,
      identity: () => Promise.resolve(spec.tls),
      welcomed: () => (this.#welcomedAtMs = Date.now()),
      managersChanged: (managers) => (state = { ...state, managers: [...managers] }),
      roleRequested: ignore,
      removed: ignore,
    });
    void this.#worker.start();
  }

  /** Rises whenever the proxy reloads or writes its files. */
  get proxyWrites(): number {
    return this.#haproxy.counts.reloads + this.#haproxy.counts.fileWrites;
  }

  async stop(): Promise<void> {
    await this.#worker.stop();
    await this.#proxy.close();
  }

  /** Returns what differs from the state of the cluster. */
  verify({ tasks, ingressId, domains, proxyNodeIds }: ExpectedState): string[] {
    const { nodeId } = this.#spec.state;
    const own = tasks.filter((task) => task.nodeId === nodeId);
    const runsProxy = proxyNodeIds.includes(nodeId);
    const networkIds = new Set(own.flatMap(({ addresses }) => addresses.map(({ networkId }) => networkId)));
    const isNeeded = ({ exposure, nodeId: hostId }: ExpectedTask, networkId: string): boolean =>
      networkId === ingressId
        ? exposure === 'port' || runsProxy || hostId === nodeId
        : networkIds.has(networkId);
    const addressesOf = (isIncluded: typeof isNeeded): string[] =>
      tasks.flatMap((task) =>
        task.addresses.filter(({ networkId }) => isIncluded(task, networkId)).map(({ address }) => address),
      );
    const servers = addressesOf(
      ({ exposure, isLost }, id) => runsProxy && exposure === 'domain' && !isLost && id === ingressId,
    );
    // One more is the default certificate.
    const certificates = Math.max(0, this.#haproxy.certificates.size - 1);
    return [
      ...compare(
        'containers',
        this.engine.running.map(({ taskId }) => taskId),
        own.map(({ id }) => id),
      ),
      ...compare(
        'servers',
        this.#haproxy.targets.map((target) => target.replace(/.* |:.*/g, '')),
        servers,
      ),
      ...(this.#kernel ? compare('routes', [...this.#kernel.routedAddresses()], addressesOf(isNeeded)) : []),
      ...(certificates === (runsProxy ? domains : 0) ? [] : [`${String(certificates)} certificates`]),
    ].map((difference) => `${this.#spec.hostname}: ${difference}`);
  }

  #storage(traffic: Traffic, onChange: () => void): WorkerStorage {
    return {
      load: emptyAssignmentState,
      loadStatuses: () => new Map(),
      loadShellEnds: () => [],
      save: (_changes, { isComplete }) => {
        traffic.completeUpdates += Number(isComplete);
        this.assignedSinceMs = this.#welcomedAtMs;
        onChange();
      },
      saveStatuses: ignore,
      saveShellEnds: ignore,
      markAcked: ignore,
      forgetTask: ignore,
      clear: ignore,
    };
  }
}

function compare(what: string, actual: readonly string[], expected: readonly string[]): string[] {
  const [has, needs] = [new Set(actual), new Set(expected)];
  const [missing, extra] = [
    expected.filter((item) => !has.has(item)).length,
    actual.filter((item) => !needs.has(item)).length,
  ];
  return missing + extra === 0 ? [] : [`${what}: ${String(missing)} missing, ${String(extra)} extra`];
}

/**
 * The session thread sends the heartbeats of all agents of this process while their event loop is busy. It does so
 * without the usual limit, because one garbage collection of their shared heap can exceed it.
 */
function runtimeOf(traffic: Traffic): WorkerRuntime {
  const runtime = processRuntime(() => ({}));
  return {
    ...runtime,
    dial: (...target) => {
      const socket = runtime.dial(...target);
      socket.on('message', ({ length }: Uint8Array) => {
        traffic.bytes += length;
        traffic.messages += 1;
      });
      turns.attach(socket);
      if (socket instanceof ThreadSocket) {
        const keepAlive = socket.keepAlive.bind(socket);
        socket.keepAlive = (intervalMs, onFault) => keepAlive(intervalMs, onFault, Infinity);
      }
      return socket;
    },
    readTcpActivity: () => Promise.resolve({ acceptedTotal: 0, connections: [] }),
    readTcpListeners: () => Promise.resolve([{ address: '0.0.0.0', port: TASK_PORT }]),
  };
}

function descriptionOf(hostname: string): NodeDescription {
  return {
    hostname,
    platform: { os: 'linux', architecture: 'x86_64' },
    resources: { nanoCpus: 8e9, memoryBytes: 2 ** 36 },
    engine: { version: 'bench', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } },
  };
}
