import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';

import { destroyCgroups, remainingCgroups } from './cgroups.ts';
import { Host } from './host.ts';
import { mustCall } from './local-api.ts';
import {
  HOSTS_MAX,
  LAB_PREFIX,
  MANAGER_PORT,
  REGISTRY,
  SAMPLE_IMAGE,
  hostPaths,
  labPaths,
  namespaceName,
  type LabPaths,
} from './paths.ts';
import { isAlive, signalProcess, waitUntil, type ProcessRecord } from './processes.ts';
import { SKEP_ENGINE, assertPrerequisites, type HostEngine } from './program.ts';
import { startReaper } from './reaper.ts';
import { inClient, pushSample, startRegistry } from './registry.ts';
import { jobLogFolder, saveLogs } from './saved-logs.ts';
import { Switch } from './switch.ts';
import { RoutedNetwork } from './topology/routed-network.ts';
import { startServers } from './topology/servers.ts';
import { TOPOLOGIES, type TopologyName } from './topology/topologies.ts';
import type { Topology } from './topology/topology.ts';
import { dissolveVolumeSets } from './volume-sets.ts';

const API_PORT = 8377;

export interface UpOptions {
  readonly hosts: number;
  readonly managers: number;
  /** The lab uses the first `hosts` hosts of the topology. Default: one flat network. */
  readonly topology?: TopologyName | undefined;
  /** Start the hosts only: no init, no join. */
  readonly isBare: boolean;
  /** Number of hosts, counted from the last, that start but do not join. */
  readonly spares?: number;
  /** Leave the cluster without an administrator. By default one is created for scripts. */
  readonly isWithoutAdmin?: boolean;
  /** Give each host an adjustable clock. Requires Debian's `faketime`. */
  readonly hasClocks?: boolean;
  /** Whether managers keep their history in PostgreSQL. Default: true. */
  readonly hasDatabase?: boolean;
  /** Additional flags of each swarmd. */
  readonly agentFlags?: readonly string[];
  /** Another engine to compare with. Requires `isBare`. */
  readonly engine?: HostEngine;
  /** Receives progress messages, one line each. */
  readonly onProgress?: (line: string) => void;
}

export interface HostReport {
  readonly name: string;
  readonly ip: string;
  readonly netns: string;
  readonly dataRoot: string;
  readonly dockerSocket: string;
  readonly apiSocket: string;
  readonly consoleUrl: string;
  readonly role: 'manager' | 'worker' | 'none';
  readonly state: 'up' | 'off' | 'agent-down';
}

export interface LabReport {
  readonly name: string;
  readonly hosts: readonly HostReport[];
  readonly registry: string;
  readonly sampleImage: string;
  readonly client: { readonly ip: string; readonly netns: string };
  readonly admin: { readonly user: string; readonly passwordFile: string; readonly tokenFile: string };
}

interface LabState {
  readonly hosts: number;
  readonly topology: TopologyName | undefined;
  readonly inits: Record<string, ProcessRecord>;
}

/**
 * A multi-host cluster on one machine. Each host runs real swarmd and manager processes in a separate set of
 * namespaces.
 */
export class Lab {
  readonly paths: LabPaths;
  readonly switch: Switch;
  readonly topology: Topology | undefined;
  readonly #topologyName: TopologyName | undefined;
  #hosts: Host[] = [];
  #stopReaper: (() => void) | undefined;
  readonly #engine: HostEngine;

  private constructor(name: string, topology?: TopologyName, engine = SKEP_ENGINE) {
    this.#engine = engine;
    this.paths = labPaths(name);
    this.#topologyName = topology;
    this.topology = topology === undefined ? undefined : TOPOLOGIES[topology];
    this.switch = this.topology === undefined ? new Switch(name) : new RoutedNetwork(name, this.topology);
  }

  /**
   * Opens a lab that another process started.
   * @throws SwarmError `failed_precondition` if no lab is running.
   */
  static open(name = 'lab'): Lab {
    const { stateFile } = labPaths(name);
    if (!existsSync(stateFile)) {
      throw new SwarmError(
        'failed_precondition',
        'no lab is up; start one with: npm run lab -- up --hosts 3 --managers 1',
      );
    }
    const state = JSON.parse(readFileSync(stateFile, 'utf8')) as LabState;
    const lab = new Lab(name, state.topology);
    lab.#hosts = Array.from({ length: state.hosts }, (_, index) =>
      lab.#newHost(index + 1, state.inits[`h${String(index + 1)}`]),
    );
    return lab;
  }

  /** Removes a lab in any state, and returns its {@link leftovers}. */
  static async remove(name: string, { keepLogs = false } = {}): Promise<string[]> {
    const lab = new Lab(name);
    await lab.down({ keepLogs });
    return lab.leftovers();
  }

  /**
   * Starts a lab, after removing any leftovers of an earlier lab with the same name. The lab is removed when this process
   * ends, unless {@link detach} is called.
   */
  static async up(options: UpOptions, name = 'lab'): Promise<Lab> {
    checkSize(options);
    assertPrerequisites();
    const log = options.onProgress ?? (() => undefined);
    const { engine = SKEP_ENGINE, agentFlags = [], hasDatabase = true } = options;
    const flags = [...agentFlags, ...(hasDatabase ? [] : ['--no-database'])];
    const lab = new Lab(name, options.topology, {
      ...engine,
      argvOf: (host) => [...engine.argvOf(host), ...flags],
    });
    // The test runner removes the labs of a job itself, and they pass from one test process to the next.
    lab.#stopReaper = jobLogFolder() === undefined ? await startReaper(name) : undefined;
    if (existsSync(lab.paths.stateFile)) {
      log('removing the previous lab');
    }
    await Lab.remove(name);
    try {
      await lab.#up(options, log);
    } catch (error) {
      await lab.down({ keepLogs: true });
      throw error;
    }
    return lab;
  }

  async #up(
    { hosts, managers, isBare, spares = 0, isWithoutAdmin = false, hasClocks = false }: UpOptions,
    log: (line: string) => void,
  ): Promise<void> {
    mkdirSync(this.paths.root, { recursive: true, mode: 0o755 });
    log(`network ${this.#topologyName ?? `${LAB_PREFIX}.0/24`}, registry ${REGISTRY}`);
    await this.switch.create();
    if (this.topology !== undefined) {
      await startServers(this.paths, { ...this.topology, hosts: this.topology.hosts.slice(0, hosts) });
    }
    this.#save();
    this.#hosts = Array.from({ length: hosts }, (_, index) => this.#newHost(index + 1));
    if (hasClocks) {
      this.#hosts.forEach(({ clock }) => clock.enable());
    }
    await Promise.all([this.#startRegistry(), this.#startHosts(log)]);
    log(`sample image ${SAMPLE_IMAGE}`);
    if (!isBare) {
      await this.#formCluster(this.#hosts.slice(0, hosts - spares), { managers, isWithoutAdmin }, log);
    }
  }

  async #startHosts(log: (line: string) => void): Promise<void> {
    await forAll(this.#hosts, async (host) => {
      await host.start();
      this.#save();
      log(`${host.paths.name} up at ${host.paths.address}`);
    });
  }

  async #startRegistry(): Promise<void> {
    await startRegistry(this.paths);
    await pushSample(this.paths, 'sample', [SAMPLE_IMAGE]);
  }

  /** Initializes a cluster on the first host, joins the others, and waits until all are ready. */
  async #formCluster(
    [first, ...others]: readonly Host[],
    { managers, isWithoutAdmin }: { readonly managers: number; readonly isWithoutAdmin: boolean },
    log: (line: string) => void,
  ): Promise<void> {
    if (first === undefined) {
      return;
    }
    await mustCall(first.paths.apiSocket, {
      method: 'POST',
      path: '/local/v1/init',
      body: { advertiseAddr: first.paths.address },
    });
    log(`${first.paths.name} initialized the swarm`);
    if (!isWithoutAdmin) {
      await this.#createAdmin(first);
    }
    const tokens = (await mustCall(first.paths.apiSocket, {
      method: 'GET',
      path: '/api/v1/cluster/join-tokens',
    })) as {
      worker: string;
      manager: string;
    };
    // Managers join sequentially, because each changes the quorum. Workers join concurrently.
    const joining = others.map((host, index) => ({
      host,
      token: index + 1 < managers ? tokens.manager : tokens.worker,
    }));
    for (const { host, token } of joining.filter((item) => item.token === tokens.manager)) {
      await this.#join(host, first, token);
      log(`${host.paths.name} joined as manager`);
    }
    await Promise.all(
      joining
        .filter((item) => item.token === tokens.worker)
        .map(async ({ host, token }) => {
          await this.#join(host, first, token);
          log(`${host.paths.name} joined as worker`);
        }),
    );
    await this.waitReady(others.length + 1);
    log('all nodes are Ready');
  }

  async #join(host: Host, manager: Host, token: string): Promise<void> {
    await mustCall(host.paths.apiSocket, {
      method: 'POST',
      path: '/local/v1/join',
      body: {
        remoteAddrs: [`${manager.paths.address}:${String(MANAGER_PORT)}`],
        token,
        advertiseAddr: host.paths.address,
      },
    });
  }

  /** Waits until `count` nodes are ready. A manager counts only if it is reachable. */
  async waitReady(count: number, timeoutMs = 60_000): Promise<void> {
    await waitUntil(`${String(count)} nodes Ready`, async () => (await this.readyNodes()) >= count, {
      timeoutMs,
      everyMs: 150,
    });
  }

  /** Returns the number of ready nodes according to the first manager that responds. */
  async readyNodes(): Promise<number> {
    for (const host of this.#hosts.filter(({ isUp }) => isUp)) {
      try {
        const list = (await mustCall(host.paths.apiSocket, {
          method: 'GET',
          path: '/api/v1/nodes',
          timeoutMs: 5000,
        })) as NodeList;
        return list.items.filter(
          ({ status, manager }) =>
            status.state === 'ready' && (manager === undefined || manager.reachability === 'reachable'),
        ).length;
      } catch {
        continue; // A worker, or a manager that is still starting. Try the next host.
      }
    }
    return 0;
  }

  /** Creates an administrator for scripts. Its password and API token are stored in files that only root can read. */
  async #createAdmin(first: Host): Promise<void> {
    const password = randomBytes(18).toString('base64url');
    await mustCall(first.paths.apiSocket, {
      method: 'POST',
      path: '/api/v1/users',
      body: { name: 'admin', role: 'admin', password },
    });
    const token = (await mustCall(first.paths.apiSocket, {
      method: 'POST',
      path: '/api/v1/tokens',
      body: { name: 'lab', role: 'admin', days: 30 },
    })) as { token: string };
    writeFileSync(this.paths.adminPasswordFile, password, { mode: 0o600 });
    writeFileSync(this.paths.adminTokenFile, token.token, { mode: 0o600 });
  }

  get hosts(): readonly Host[] {
    return this.#hosts;
  }

  /**
   * Returns a host by name.
   * @throws SwarmError `not_found` with the valid names.
   */
  host(name: string): Host {
    const found = this.#hosts.find(({ paths }) => paths.name === name);
    if (found === undefined) {
      const names = this.#hosts.map(({ paths }) => paths.name).join(', ');
      throw new SwarmError('not_found', `the lab has no host "${name}"; it has ${names}`);
    }
    return found;
  }

  async start(name: string): Promise<void> {
    await this.host(name).start();
    this.#save();
  }

  async crash(name: string): Promise<void> {
    await this.host(name).crash();
    this.#save();
  }

  /** Returns a command line that runs `argv` in the client's namespace. */
  client(argv: readonly string[]): string[] {
    return [...inClient(this.paths), ...argv];
  }

  async status(): Promise<LabReport> {
    return {
      name: this.paths.name,
      hosts: await Promise.all(this.#hosts.map((host) => this.#report(host))),
      registry: REGISTRY,
      sampleImage: SAMPLE_IMAGE,
      client: { ip: this.switch.clientAddress, netns: namespaceName(this.paths.name, 'client') },
      admin: {
        user: 'admin',
        passwordFile: this.paths.adminPasswordFile,
        tokenFile: this.paths.adminTokenFile,
      },
    };
  }

  async #report(host: Host): Promise<HostReport> {
    const { paths } = host;
    const state = !host.isUp ? 'off' : host.agent === undefined ? 'agent-down' : 'up';
    return {
      name: paths.name,
      ip: paths.address,
      netns: paths.netns,
      dataRoot: paths.dataRoot,
      dockerSocket: paths.dockerSocket,
      apiSocket: paths.apiSocket,
      consoleUrl: `https://${paths.publicAddress}:${String(API_PORT)}`,
      role: state === 'up' ? await roleOf(paths.apiSocket) : 'none',
      state,
    };
  }

  /** Keeps the lab running after this process ends. */
  detach(): void {
    this.#stopReaper?.();
    this.#stopReaper = undefined;
  }

  /** Kills every process of the lab and removes all its resources. `keepLogs` saves the daemons' logs first. */
  async down({ keepLogs = false } = {}): Promise<void> {
    // The state file lacks the processes of an interrupted start, so the namespaces are the source.
    const processes = await this.switch.processes();
    processes.forEach((target) => signalProcess(target, 'SIGKILL'));
    await destroyCgroups([this.paths.cgroup]);
    await waitUntil("the lab's processes have exited", () => !processes.some(isAlive), { timeoutMs: 60_000 });
    if (keepLogs || jobLogFolder() !== undefined) {
      saveLogs(this.paths);
    }
    await this.switch.remove();
    await dissolveVolumeSets(join(this.paths.root, '*/data'));
    rmSync(this.paths.root, { recursive: true, force: true });
    this.detach();
  }

  /** Lists the resources that `down` failed to remove. */
  leftovers(): string[] {
    const mounts = readFileSync('/proc/self/mounts', 'utf8')
      .split('\n')
      .filter((line) => line.replaceAll(' ', '/').includes(`${this.paths.root}/`));
    return [
      ...this.switch.namespaces(),
      ...mounts,
      ...remainingCgroups(this.paths.cgroup),
      ...(existsSync(this.paths.root) ? [this.paths.root] : []),
    ];
  }

  #newHost(number: number, init?: ProcessRecord): Host {
    const paths = this.#engine.pathsOf(hostPaths(this.paths, number, this.topology));
    return new Host(paths, this.switch, { agentArgv: this.#engine.argvOf(paths) }, init);
  }

  #save(): void {
    const inits: Record<string, ProcessRecord> = {};
    for (const host of this.#hosts) {
      if (host.init !== undefined) {
        inits[host.paths.name] = host.init;
      }
    }
    const state: LabState = { hosts: this.#hosts.length, topology: this.#topologyName, inits };
    const tempFile = join(this.paths.root, 'lab.json.new');
    writeFileSync(tempFile, JSON.stringify(state));
    renameSync(tempFile, this.paths.stateFile);
  }
}

/**
 * Runs `work` on all hosts concurrently. Waits for all even if one fails, so that nothing is created after the
 * teardown.
 */
async function forAll(hosts: readonly Host[], work: (host: Host) => Promise<void>): Promise<void> {
  const results = await Promise.allSettled(hosts.map(work));
  for (const result of results) {
    if (result.status === 'rejected') {
      throw result.reason as Error;
    }
  }
}

interface NodeList {
  readonly items: readonly {
    readonly status: { readonly state: string };
    readonly manager?: { readonly reachability: string };
  }[];
}

async function roleOf(apiSocket: string): Promise<HostReport['role']> {
  try {
    const info = (await mustCall(apiSocket, { method: 'GET', path: '/local/v1/info', timeoutMs: 5000 })) as {
      role?: 'manager' | 'worker';
    };
    return info.role ?? 'none';
  } catch {
    return 'none';
  }
}

function checkSize({ hosts, managers, spares = 0, topology }: UpOptions): void {
  const hostsMax = topology === undefined ? HOSTS_MAX : TOPOLOGIES[topology].hosts.length;
  if (!Number.isInteger(hosts) || hosts < 1 || hosts > hostsMax) {
    throw new SwarmError('invalid_argument', `--hosts must be 1 to ${String(hostsMax)}`);
  }
  if (!Number.isInteger(managers) || managers < 1 || managers > hosts - spares) {
    throw new SwarmError(
      'invalid_argument',
      '--managers must be at least 1 and at most the number of hosts that join',
    );
  }
}
