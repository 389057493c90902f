import { fork, spawn } from 'node:child_process';
import type { ChildProcess, StdioOptions } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { defined, newHexId } from '@skep/kernel';

import type { LiveNetwork, NetworkRequest, PreparedNetwork } from '../../engine/api/network-provider.ts';
import { mountsBelow } from '../../engine/testing/leftovers.ts';
import { TunnelDevice } from '../encryption/tunnel-device.ts';
import { runChild } from '../kernel/child.ts';
import { NetnsDirectory } from '../kernel/netns.ts';
import type { NetworkManagerOptions } from '../network-options.ts';
import { DEFAULT_NAMING } from '../state/naming.ts';
import type { HostResponse, HostCall, HostCommand, HostCommands } from './host-process.ts';

/** Several hosts on one switch. Each is a network namespace with a network manager in a separate process. */
export class TestHosts {
  readonly #root = mkdtempSync(join(tmpdir(), 'skep-net-itest-'));
  readonly #netns = new NetnsDirectory(join(this.#root, 'hosts'));
  readonly #hosts: TestHost[] = [];
  readonly #programs: ChildProcess[] = [];

  /** Creates the switch, `count` hosts (from 10.88.0.1) and a client (10.88.0.200). */
  static async create(count: number): Promise<TestHosts> {
    const hosts = new TestHosts();
    const lines = ['link add sw type bridge', 'link set sw up'];
    const names = [...Array.from({ length: count }, (_, index) => `h${String(index + 1)}`), 'client'];
    for (const name of names) {
      hosts.#netns.create(name, () => undefined);
      lines.push(
        `link add p${name} type veth peer name eth0 netns ${hosts.#netns.pathOf(name)}`,
        `link set p${name} master sw up`,
      );
    }
    await hosts.#netns.create('switch', () => ip(lines));
    for (const [index, name] of names.entries()) {
      const address = name === 'client' ? '10.88.0.200' : `10.88.0.${String(index + 1)}`;
      await hosts.#netns.enter(name, () => ip([`address add ${address}/24 dev eth0`, 'link set eth0 up']));
      if (name !== 'client') {
        hosts.#hosts.push(new TestHost(hosts.#netns, name, { address, root: join(hosts.#root, name) }));
      }
    }
    return hosts;
  }

  host(number: number): TestHost {
    const host = this.#hosts[number - 1];
    if (host === undefined) {
      throw new Error(`no host ${String(number)}`);
    }
    return host;
  }

  get all(): readonly TestHost[] {
    return this.#hosts;
  }

  /** Runs `inside` in the switch's namespace. The bridge is `sw`. */
  onSwitch<T>(inside: () => T): T {
    return this.#netns.enter('switch', inside);
  }

  /** Runs a command in the client's namespace. */
  client(command: string): Promise<string> {
    return shell(this.#netns, 'client', command);
  }

  /** Starts a program in the client's namespace that runs until the test ends. */
  serveOnClient(command: string, args: readonly string[]): void {
    const stdio: StdioOptions = ['ignore', 'ignore', 'inherit'];
    this.#programs.push(this.#netns.enter('client', () => spawn(command, args, { stdio })));
  }

  async close(): Promise<void> {
    this.#programs.forEach((program) => program.kill('SIGKILL'));
    for (const host of this.#hosts) {
      await host.removeTunnel();
      host.kill();
    }
    for (const name of this.#netns.list()) {
      this.#netns.remove(name);
    }
    this.#netns.close();
    rmSync(this.#root, { recursive: true, force: true });
    await Promise.resolve();
  }
}

export interface ContainerInput {
  readonly name: string;
  readonly attachments: NetworkRequest['attachments'];
  readonly taskId?: string;
  readonly serviceId?: string;
  readonly hasHealthcheck?: boolean;
  readonly isBuild?: boolean;
  readonly dns?: NetworkRequest['dns'];
  readonly publications?: NetworkRequest['publications'];
}

/** One host: its namespace, its manager's process and its containers. */
export class TestHost {
  readonly name: string;
  readonly address: string;
  readonly containers = new Map<string, LiveNetwork>();
  /** For the next {@link start}. */
  wireguardPort = 0;
  options: Pick<NetworkManagerOptions, 'nameservers' | 'metadataAddresses'> = {};
  readonly #netns: NetnsDirectory;
  readonly #root: string;
  readonly #programs: ChildProcess[] = [];
  readonly #waiting = new Map<number, (response: HostResponse) => void>();
  #process: ChildProcess | undefined;
  #calls = 0;

  constructor(
    netns: NetnsDirectory,
    name: string,
    options: { readonly address: string; readonly root: string },
  ) {
    this.#netns = netns;
    this.name = name;
    this.address = options.address;
    this.#root = options.root;
    mkdirSync(options.root, { recursive: true });
  }

  /** Starts the network manager, optionally as on an older kernel or nft, and adopts the running containers. */
  async start(kernelRelease?: string, nftVersion?: string): Promise<void> {
    const script = fileURLToPath(new URL('./host-process.ts', import.meta.url));
    const child = this.#netns.enter(this.name, () =>
      fork(script, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] }),
    );
    this.#process = child;
    child.on('message', (message) => {
      const response = message as HostResponse;
      this.#waiting.get(response.id)?.(response);
      this.#waiting.delete(response.id);
    });
    child.on('exit', () => {
      for (const [id, resolve] of this.#waiting) {
        resolve({ id, error: 'host process ended' });
      }
      this.#waiting.clear();
    });
    const [stateDir, runDir] = [join(this.#root, 'data'), join(this.#root, 'run')];
    await this.call(
      'open',
      defined({
        ...this.options,
        stateDir,
        runDir,
        kernelRelease,
        nftVersion,
        wireguard: { port: this.wireguardPort },
      }),
    );
    await this.call('adopt', [...this.containers.values()]);
  }

  /** Kills the network manager with SIGKILL. The containers keep running. */
  async crash(): Promise<void> {
    const child = this.#process;
    if (child?.exitCode === null && child.signalCode === null) {
      const ended = new Promise((resolve) => child.once('exit', resolve));
      child.kill('SIGKILL');
      await ended;
    }
  }

  /** Runs `work` while the network manager is frozen, so that it repairs nothing. */
  async whileStopped(work: () => Promise<void>): Promise<void> {
    this.#process?.kill('SIGSTOP');
    try {
      await work();
    } finally {
      this.#process?.kill('SIGCONT');
    }
  }

  async call<C extends HostCommand>(
    command: C,
    input: Parameters<HostCommands[C]>[0],
  ): Promise<ReturnType<HostCommands[C]>> {
    const child = this.#process;
    if (child === undefined) {
      throw new Error('not started');
    }
    this.#calls += 1;
    const id = this.#calls;
    const response = new Promise<HostResponse>((resolve) => this.#waiting.set(id, resolve));
    child.send({ id, command, input } satisfies HostCall);
    const { value, error } = await response;
    if (error !== undefined) {
      throw new Error(error);
    }
    return value as ReturnType<HostCommands[C]>;
  }

  /** Prepares a container's network and marks the container as running. */
  async run(input: ContainerInput): Promise<{ readonly id: string; readonly prepared: PreparedNetwork }> {
    const id = newHexId(randomBytes);
    const request: NetworkRequest = {
      containerId: id,
      containerName: input.name,
      hostname: input.name,
      mode: input.attachments[0]?.network ?? 'bridge',
      attachments: input.attachments,
      publications: input.publications ?? [],
      publishAllPorts: false,
      exposedPorts: [],
      hasHealthcheck: input.hasHealthcheck ?? false,
      isBuild: input.isBuild ?? false,
      dns: input.dns ?? {},
      labels: {
        ...(input.taskId === undefined ? {} : { 'com.docker.swarm.task.id': input.taskId }),
        ...(input.serviceId === undefined ? {} : { 'com.docker.swarm.service.id': input.serviceId }),
      },
      sysctls: {},
    };
    const prepared = await this.call('prepare', request);
    const { pid = 0 } = this.serve(id, 'sleep', ['1000000']);
    this.containers.set(id, { request, prepared, pid });
    await this.call('running', { containerId: id, isRunning: true, pid });
    return { id, prepared };
  }

  async remove(containerId: string): Promise<void> {
    const pid = this.containers.get(containerId)?.pid;
    this.#programs.find((program) => program.pid === pid)?.kill('SIGKILL');
    this.containers.delete(containerId);
    await this.call('release', containerId);
  }

  /** Returns the mount points that this host's network manager has created. */
  mounts(): readonly string[] {
    return mountsBelow(this.#root);
  }

  /** Runs a shell command in a container's namespace. */
  inside(containerId: string, command: string): Promise<string> {
    return shell(this.#containerNetns(), containerId, command);
  }

  /** Runs a shell command in the host's namespace. */
  shell(command: string): Promise<string> {
    return shell(this.#netns, this.name, command);
  }

  /** Starts a program in a container that runs until the test ends. */
  serve(containerId: string, command: string, args: readonly string[]): ChildProcess {
    const child = this.#containerNetns().enter(containerId, () =>
      spawn(command, args, { stdio: ['ignore', 'ignore', 'inherit'] }),
    );
    this.#programs.push(child);
    return child;
  }

  /** Like {@link serve}, in the host's namespace. */
  serveOnHost(command: string, args: readonly string[]): ChildProcess {
    const child = this.#netns.enter(this.name, () =>
      spawn(command, args, { stdio: ['ignore', 'ignore', 'inherit'] }),
    );
    this.#programs.push(child);
    return child;
  }

  /** The file of the namespace that holds the WireGuard device. */
  get tunnelNetns(): string {
    return join(this.#root, 'run', 'tunnel', 'wireguard');
  }

  /** Ends wireguard-go, which outlives the network manager. */
  async removeTunnel(): Promise<void> {
    await this.crash();
    const device = new TunnelDevice({ ...DEFAULT_NAMING, tunnelNetns: this.tunnelNetns });
    await device.removeAll();
    device.close();
  }

  kill(): void {
    for (const program of this.#programs) {
      program.kill('SIGKILL');
    }
    this.#process?.kill('SIGKILL');
    const netns = this.#containerNetns();
    for (const name of netns.list()) {
      netns.remove(name);
    }
    netns.close();
  }

  #containers: NetnsDirectory | undefined;

  #containerNetns(): NetnsDirectory {
    this.#containers ??= new NetnsDirectory(join(this.#root, 'run', 'netns'));
    return this.#containers;
  }
}

/** As long as a test may take, because a client can run in the background for the entire test. */
const SHELL_TIMEOUT_MS = 120_000;

async function shell(netns: NetnsDirectory, name: string, command: string): Promise<string> {
  const result = await netns.enter(name, () =>
    runChild({ command: 'sh', args: ['-c', command], timeoutMs: SHELL_TIMEOUT_MS }),
  );
  // `ip link` reads all of /run/netns, and warns about a namespace that another test is creating or deleting.
  const stderr = result.stderr.replaceAll('Error: Peer netns reference is invalid.\n', '');
  return `${result.stdout}${stderr}`.trim();
}

async function ip(lines: readonly string[]): Promise<void> {
  const result = await runChild({ command: 'ip', args: ['-batch', '-'], input: `${lines.join('\n')}\n` });
  if (result.exitCode !== 0) {
    throw new Error(result.stderr);
  }
}
