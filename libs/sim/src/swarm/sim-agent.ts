import {
  DataPathProbe,
  Worker,
  type DialManager,
  type ProbeLink,
  type WorkerOptions,
} from '@skep/agent/worker';
import type { Prng } from '@skep/kernel';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL, type NodeDescription, type NodeRole } from '@skep/model';
import type { ManagerAddress } from '@skep/wire';

import type { AssignedNetworks } from '../checkers/anytime-network-outlives-task.ts';
import type { Plant } from '../core/plants.ts';
import type { SimProcess } from '../core/sim-process.ts';
import { plantedGuard } from './lease-plants.ts';
import { silentLog } from './silent-log.ts';
import type { SimEngine } from './sim-engine.ts';
import { SimLeaseGuard } from './sim-lease-guard.ts';
import { SimWorkerStorage } from './sim-worker-storage.ts';

export interface SimAgentOptions {
  readonly host: number;
  readonly nodeId: string;
  readonly address: string;
  readonly describeEngine: () => Partial<NodeDescription['engine']>;
  readonly role: () => NodeRole;
  /** Called when the managers report the node's desired role. */
  readonly onDesiredRole: (role: NodeRole) => void;
  readonly process: SimProcess;
  readonly engine: SimEngine;
  readonly random: Prng;
  readonly plant: Plant | undefined;
  readonly nowMs: () => number;
  readonly managers: readonly ManagerAddress[];
  readonly dial: DialManager;
  readonly openProbeLink?: () => ProbeLink;
  readonly proxy?: () => WorkerOptions['proxy'];
  readonly onSession: () => void;
  /** Called when the host applies its network assignments. */
  readonly onNetworks: (assigned: AssignedNetworks) => void;
}

const PLAIN_TLS = { certificatePem: '', keyPem: '', caPem: '' };

/** The agent of one host: the real worker on a simulated engine. Each restart creates a new worker. */
export class SimAgent {
  readonly host: number;
  readonly nodeId: string;
  readonly process: SimProcess;
  readonly engine: SimEngine;
  readonly #options: SimAgentOptions;
  readonly #storage: SimWorkerStorage;
  readonly #guard: SimLeaseGuard;
  #managers: readonly ManagerAddress[];
  #worker: Worker | undefined;
  isPoweredOff = false;

  constructor(options: SimAgentOptions) {
    this.#options = options;
    this.#storage = new SimWorkerStorage({ forgetsStatuses: options.plant === 'restartEndedTask' });
    this.#guard = new SimLeaseGuard(options);
    this.host = options.host;
    this.nodeId = options.nodeId;
    this.process = options.process;
    this.engine = options.engine;
    this.#managers = options.managers;
  }

  get isConnected(): boolean {
    return this.process.isUp && this.#worker?.isConnected === true;
  }

  start(): void {
    const { process, random, dial, nowMs } = this.#options;
    this.isPoweredOff = false;
    process.start();
    const endpointIds = new Set<string>();
    this.#worker = new Worker({
      ...this.#engineAndProxy(),
      networks: {
        updateCluster: ({ topology, isComplete, endpoints }) => {
          if (isComplete) {
            endpointIds.clear();
          }
          endpoints.forEach((endpoint, id) => endpointIds[endpoint === undefined ? 'delete' : 'add'](id));
          this.#options.onNetworks({
            networks: new Set(topology.networks.map(({ id }) => id)),
            endpoints: new Set(endpointIds),
          });
          return new Promise((resolve) => process.post(1 + random.nextInt(20), resolve));
        },
        clearClusterState: () => Promise.resolve(),
      },
      ...this.#dataPath(),
      store: this.#storage,
      leaseGuard: plantedGuard(this.#options.plant, this.#guard),
      log: silentLog,
      runtime: { nowMs, random: () => random.nextFloat(), timers: process, dial },
      parallelStarts: 4,
      describe: () => Promise.resolve(this.#description()),
      state: () => this.#state(),
      identity: () => Promise.resolve(PLAIN_TLS),
      welcomed: this.#options.onSession,
      managersChanged: (managers) => {
        this.#managers = managers;
      },
      roleRequested: this.#options.onDesiredRole,
      removed: () => {
        throw new Error(`${this.nodeId} was rejected as not a member of the cluster`);
      },
    });
    void this.#worker.start();
  }

  /** Only an agent with a proxy can measure its usage, because only the metrics of routes are simulated. */
  #engineAndProxy(): Pick<WorkerOptions, 'engine' | 'proxy'> {
    const engine = this.engine.api(this.process);
    const proxy = this.#options.proxy?.();
    if (proxy === undefined) {
      return { engine };
    }
    const hostUsage = () => Promise.resolve({ atSeconds: this.process.monotonicMs() / 1000 });
    const containers = { ...engine.containers, usage: () => undefined };
    return { engine: { ...engine, containers, hostUsage }, proxy };
  }

  #dataPath(): Pick<WorkerOptions, 'dataPath'> {
    const { process, random, openProbeLink } = this.#options;
    if (openProbeLink === undefined) {
      return {};
    }
    const ports = {
      link: openProbeLink(),
      timers: process,
      random: () => random.nextFloat(),
      log: silentLog,
    };
    return { dataPath: new DataPathProbe(ports) };
  }

  /** Opens a new session with the current certificate. */
  reconnect(): void {
    this.#worker?.reconnect();
  }

  /** Kills the agent. Its containers keep running. */
  crash(): void {
    this.process.crash();
  }

  /** Stops the agent for a planned restart. Never resolves if it crashes in the meantime. */
  async stopForRestart(): Promise<void> {
    await this.#worker?.stop({ isRestart: true });
    this.process.crash();
  }

  /** Powers off the host. */
  powerLoss(): void {
    this.process.crash();
    this.isPoweredOff = true;
    this.#storage.powerLoss();
    this.#guard.powerLoss();
    this.engine.powerLoss();
  }

  /** Replaces this host's stored task state with a copy of another host's. */
  copyDiskOf(original: SimAgent): void {
    this.#storage.copyFrom(original.#storage);
  }

  checkpoint(): void {
    this.#storage.checkpoint();
  }

  #description(): NodeDescription {
    const { labels, ...engine } = this.#options.describeEngine();
    return {
      hostname: this.nodeId,
      platform: { os: 'linux', architecture: 'x86_64' },
      resources: { nanoCpus: 8e9, memoryBytes: 16 * 1024 ** 3 },
      engine: {
        version: '1',
        ...engine,
        labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL), ...labels },
      },
    };
  }

  #state(): ReturnType<WorkerOptions['state']> {
    const { nodeId, address, role } = this.#options;
    return {
      v: 1,
      nodeId,
      clusterId: 'cluster',
      role: role(),
      managers: [...this.#managers],
      advertiseAddr: address,
      dataPathPort: 4789,
      listenAddr: address,
    };
  }
}
