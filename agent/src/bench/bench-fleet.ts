import { fork, type ChildProcess } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { setPriority } from 'node:os';
import { join } from 'node:path';

import { LINEARIZABLE, type Client } from '@skep/contract';
import { limitConcurrency } from '@skep/io/concurrency';
import { present } from '@skep/kernel';

import { joinWithToken } from '../cluster/certificate-client.ts';
import { generateKeyAndCsr } from '../cluster/certificate-request.ts';
import type { NodeTls } from '../cluster/identity-store.ts';
import { readFileOrEmpty } from '../process/optional-files.ts';
import { BenchManager } from './bench-manager.ts';
import {
  remoteOf,
  type AgentCalls,
  type AgentSpec,
  type AgentTotals,
  type ExpectedTask,
  type ProfileCalls,
  type Remote,
} from './fleet-protocol.ts';
import { MANAGERS, nodeAddress, stackSource, type FleetShape } from './fleet-shape.ts';

/** They share an event loop and a session thread. */
const AGENTS_PER_PROCESS = 125;
/** Real agents have their own hosts, so they yield to the managers. At a lower priority, they would stall until their heartbeats end. */
const AGENT_NICE = 5;
const AGENT_FLAGS = [
  '--no-warnings',
  '--expose-gc',
  '--max-old-space-size=8192',
  // With V8's default growth, the garbage of 500 proxies would not fit into the machine.
  '--heap-growing-percent=12',
  // After a pause, V8 would shrink the young generation to 1 MB, and each minor collection of this large heap is slow.
  '--no-memory-reducer',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
];
const PARALLEL_REQUESTS = 4;
const PROXY_LABEL = 'edge';

const residentMbOf = ({ pid }: { readonly pid?: number | undefined }): number =>
  Math.round(
    Number(/VmRSS:\s*(\d+)/.exec(readFileOrEmpty(`/proc/${String(pid)}/status`))?.[1] ?? 0) * 0.001024,
  );

export interface FleetOptions {
  readonly shape: FleetShape;
  readonly program: string;
  readonly directory: string;
  /** The number of nodes that run the proxy. By default, all do. */
  readonly proxies: number | undefined;
  readonly hasNetworkPlanner: boolean;
}

/** Three managers, and the processes with the agents of all nodes. Node `i` of the first three has manager `i`. */
export class BenchFleet {
  readonly managers: BenchManager[] = [];
  readonly processes: Remote<AgentCalls & ProfileCalls>[];
  /** The nodes whose heartbeat timed out although they were on. */
  readonly falseTimeouts = new Set<string>();
  readonly #options: FleetOptions;
  readonly #children: ChildProcess[];
  readonly #specs: AgentSpec[] = [];
  readonly #poweredOnIds = new Set<string>();
  readonly #limit = limitConcurrency(PARALLEL_REQUESTS);

  constructor(options: FleetOptions) {
    this.#options = options;
    this.#children = Array.from({ length: Math.ceil(options.shape.nodes / AGENTS_PER_PROCESS) }, () =>
      fork(new URL('agent-process.ts', import.meta.url), { execArgv: AGENT_FLAGS }),
    );
    this.#children.forEach(({ pid = 0 }) => setPriority(pid, AGENT_NICE));
    this.processes = this.#children.map((child) => remoteOf(child));
  }

  get poweredOnCount(): number {
    return this.#poweredOnIds.size;
  }

  /** Returns the memory of each manager, and of all agents together. It needs no response from a process. */
  residentMb(): { readonly managers: number[]; readonly agents: number } {
    return {
      managers: this.managers.map(residentMbOf),
      agents: this.#children.reduce((sum, child) => sum + residentMbOf(child), 0),
    };
  }

  /** Starts the managers, and gives each node a certificate. No agent runs yet. */
  async create(): Promise<void> {
    const { keyPem } = generateKeyAndCsr();
    const first = this.#addManager({ keyPem });
    await first.start('--bootstrap');
    this.#addNode(0, { ...first.adoptIdentity(), keyPem });
    const tokens = await first.client.call('getJoinTokens');
    for (let index = 1; index < MANAGERS; index += 1) {
      await this.#addManager(await this.#join(index, tokens.manager)).start(
        '--join',
        `${nodeAddress(0)}:2377`,
      );
    }
    await this.#forEach(this.#options.shape.nodes - MANAGERS, (index) =>
      this.#join(MANAGERS + index, tokens.worker),
    );
    if (this.#options.proxies !== undefined) {
      for (const node of this.#proxyNodeIds()) {
        await first.client.call('patchNode', { params: { node }, body: { labels: { [PROXY_LABEL]: '' } } });
      }
      await first.client.call('updateProxy', { body: { nodeLabel: PROXY_LABEL } });
    }
  }

  async powerOn(indexes: readonly number[]): Promise<void> {
    const count = this.processes.length;
    indexes.forEach((index) => this.#poweredOnIds.add(this.#nodeIdOf(index)));
    const specsOf = (position: number): AgentSpec[] =>
      indexes.flatMap((index) => (index % count === position ? (this.#specs[index] ?? []) : []));
    await Promise.all(this.processes.map((call, position) => call('start', specsOf(position))));
  }

  async powerOff(indexes: readonly number[]): Promise<void> {
    const nodeIds = indexes.map((index) => this.#nodeIdOf(index));
    nodeIds.forEach((id) => this.#poweredOnIds.delete(id));
    await Promise.all(this.processes.map((call) => call('stop', nodeIds)));
  }

  /** Returns the index of the leader, according to a manager that runs. */
  async leaderIndex(client: Client): Promise<number> {
    const { items } = await client.call('listNodes', { query: { role: 'manager' }, headers: LINEARIZABLE });
    const leader = items.find(({ manager }) => manager?.isLeader);
    return this.#specs.findIndex(({ state }) => state.nodeId === leader?.id);
  }

  async createProjects(client: Client): Promise<void> {
    await this.#forEach(this.#options.shape.projects, (index) =>
      client.call('createProject', { body: { name: `team${String(index)}` } }),
    );
  }

  /** Deploys a release of every stack. */
  async deploy(client: Client, release: number): Promise<void> {
    const { stacks, projects } = this.#options.shape;
    await this.#forEach(stacks, (index) =>
      client.call('deployStack', {
        params: { stack: `app${String(index)}` },
        headers: { 'x-skep-project': `team${String(index % projects)}` },
        body: { source: stackSource(index, release) },
      }),
    );
  }

  async totals(image: string, sinceMs: number): Promise<AgentTotals> {
    const all = await Promise.all(this.processes.map((call) => call('totals', { image, sinceMs })));
    const sum = (key: keyof AgentTotals): number => all.reduce((total, each) => total + each[key], 0);
    const max = (key: keyof AgentTotals): number => Math.max(...all.map((each) => each[key]));
    return {
      assigned: sum('assigned'),
      current: sum('current'),
      running: sum('running'),
      bytes: sum('bytes'),
      messages: sum('messages'),
      completeUpdates: sum('completeUpdates'),
      proxyWrites: sum('proxyWrites'),
      cpuMs: sum('cpuMs'),
      changedAtMs: max('changedAtMs'),
      lagMs: max('lagMs'),
    };
  }

  /** Returns the differences between the agents' state and the tasks that a manager lists. */
  async verify(client: Client): Promise<string[]> {
    const { shape } = this.#options;
    const headers = { ...LINEARIZABLE, 'x-skep-project': '*' };
    const { items: networks } = await client.call('listNetworks', { headers });
    const { items: started } = await client.call('listTasks', { query: { state: 'running' }, headers });
    // A lost node may have started the tasks that were assigned to it, so they keep their routes.
    const { items: assigned } = await client.call('listTasks', { query: { state: 'assigned' }, headers });
    const items = [...started, ...assigned];
    const ingressId = networks.find(({ spec }) => spec.ingress)?.id ?? '';
    const tasks = items.map(
      ({ id, nodeId = '', serviceName, desiredState, networks: joined }): ExpectedTask => {
        const addresses = joined.map(({ networkId, addresses: [cidr = ''] }) => ({
          networkId,
          address: cidr.replace(/\/.*/, ''),
        }));
        const kind = serviceName.endsWith('_web') ? 'domain' : 'port';
        const isLost = desiredState !== 'running';
        return { id, nodeId, isLost, addresses, exposure: addresses.length > 1 ? kind : 'none' };
      },
    );
    const running = tasks.filter(({ isLost }) => !isLost).length;
    if (running !== shape.tasks) {
      return [`the managers list ${String(running)} running tasks`];
    }
    const expected = { tasks, ingressId, domains: shape.domains, proxyNodeIds: this.#proxyNodeIds() };
    return (await Promise.all(this.processes.map((call) => call('verify', expected)))).flat();
  }

  async close(): Promise<void> {
    this.#children.forEach((child) => child.kill('SIGKILL'));
    await Promise.all(this.managers.map((manager) => manager.kill()));
  }

  #nodeIdOf(index: number): string {
    return present(this.#specs[index], 'the node').state.nodeId;
  }

  #proxyNodeIds(): string[] {
    return this.#specs.slice(0, this.#options.proxies).map(({ state }) => state.nodeId);
  }

  async #forEach(length: number, run: (index: number) => Promise<unknown>): Promise<void> {
    await Promise.all(Array.from({ length }, (_, index) => this.#limit(() => run(index))));
  }

  #addManager(tls: Partial<NodeTls>): BenchManager {
    const index = this.managers.length;
    const manager = new BenchManager({
      program: this.#options.program,
      directory: join(this.#options.directory, String(index)),
      address: nodeAddress(index),
      tls,
      onTimeout: (nodeId) => this.#poweredOnIds.has(nodeId) && this.falseTimeouts.add(nodeId),
    });
    this.managers.push(manager);
    return manager;
  }

  async #join(index: number, token: string): Promise<NodeTls> {
    const { keyPem, csrPem } = generateKeyAndCsr();
    const { certificatePem, caPem } = await joinWithToken([`${nodeAddress(0)}:2377`], { token, csrPem });
    this.#addNode(index, { certificatePem, caPem, keyPem });
    return { certificatePem, caPem, keyPem };
  }

  #addNode(index: number, tls: NodeTls): void {
    const { CN, O } = new X509Certificate(tls.certificatePem).toLegacyObject().subject;
    const managers = Array.from({ length: MANAGERS }, (_, each) => ({
      nodeId: '',
      addr: `${nodeAddress(each)}:2377`,
    }));
    this.#specs[index] = {
      hostname: `node${String(index)}`,
      tls,
      hasNetworkPlanner: this.#options.hasNetworkPlanner,
      state: {
        v: 1,
        nodeId: String(CN),
        clusterId: String(O),
        role: index < MANAGERS ? 'manager' : 'worker',
        managers,
        advertiseAddr: nodeAddress(index),
        listenAddr: nodeAddress(index),
        dataPathPort: 4789,
      },
    };
  }
}
