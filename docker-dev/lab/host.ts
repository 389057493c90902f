import { spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';

import { SwarmError, errorMessage } from '@skep/kernel';

import { createWeightedCgroup, removeCgroup } from './cgroups.ts';
import { run } from './command.ts';
import { HostClock } from './host-clock.ts';
import { isListening } from './local-api.ts';
import type { HostPaths } from './paths.ts';
import {
  descendantsOf,
  isAlive,
  recordProcess,
  signalProcess,
  waitUntil,
  type ProcessRecord,
} from './processes.ts';
import type { Switch } from './switch.ts';

/**
 * PID 1 of a host. It reaps orphans. Killing it simulates a power loss, because the kernel then kills every process in
 * the PID namespace.
 */
const INIT_SCRIPT = [
  'set -e',
  'mount --make-rprivate /',
  'mount -t proc proc /proc',
  'mount -t tmpfs -o mode=1777 shm /dev/shm',
  'hostname "$1"',
  // Inherited handles would keep the network namespaces of other hosts alive after they crash.
  'for handle in /run/netns/*; do umount -l "$handle" 2>/dev/null || true; done',
  'echo ready',
  'trap "exit 0" TERM',
  'while :; do sleep 2147483 & wait $! || true; done',
].join('\n');

const LOG_TAIL_LINES = 6;
/** A lab simulates several machines, so its daemons and containers together get the CPU share of several programs. */
const LAB_CPU_WEIGHT = 4;

export interface HostCommands {
  /** Command line of swarmd for this host. */
  readonly agentArgv: readonly string[];
}

/** A lab host, with separate network, mount, PID and UTS namespaces. */
export class Host {
  readonly paths: HostPaths;
  readonly clock: HostClock;
  readonly #switch: Switch;
  readonly #commands: HostCommands;
  #init: ProcessRecord | undefined;

  constructor(paths: HostPaths, network: Switch, commands: HostCommands, init?: ProcessRecord) {
    this.paths = paths;
    this.clock = new HostClock(paths.clockRoot);
    this.#switch = network;
    this.#commands = commands;
    this.#init = init;
  }

  /** The host's init process, which the lab records in its state file. */
  get init(): ProcessRecord | undefined {
    return this.#init;
  }

  get isUp(): boolean {
    return this.#init !== undefined && isAlive(this.#init);
  }

  /** Powers on the host: creates its namespaces and veth pair, and starts swarmd. Data on disk is preserved. */
  async start(): Promise<void> {
    if (!this.isUp) {
      await this.#switch.disconnect(this.paths.name);
      await this.#switch.connect(this.paths.name, this.paths.address);
      rmSync(this.paths.runRoot, { recursive: true, force: true });
      mkdirSync(this.paths.runRoot, { recursive: true });
      mkdirSync(this.paths.dataRoot, { recursive: true });
      createWeightedCgroup(dirname(this.paths.cgroup), LAB_CPU_WEIGHT);
      this.#init = await this.#startInit();
    }
    await this.startAgent();
  }

  async #startInit(): Promise<ProcessRecord> {
    // Not `ip netns exec`: it remounts /sys and hides the cgroup mounts.
    const network = `--net=/run/netns/${this.paths.netns}`;
    const unshare = [
      'unshare',
      '--mount',
      '--uts',
      '--pid',
      '--fork',
      '--kill-child=SIGKILL',
      '--propagation',
      'private',
    ];
    const child = spawn(
      'nsenter',
      [network, ...unshare, 'bash', '--norc', '-c', INIT_SCRIPT, 'skeplab-init', this.paths.name],
      { stdio: ['ignore', 'pipe', 'pipe'], detached: true },
    );
    const stderr: string[] = [];
    child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk.toString()));
    await new Promise<void>((resolve, reject) => {
      child.stdout.once('data', () => resolve());
      child.once('error', reject);
      child.once('exit', (code) => {
        reject(
          new SwarmError(
            'internal',
            `host ${this.paths.name} did not start (${String(code)}): ${stderr.join('')}`,
          ),
        );
      });
    });
    child.stdout.destroy();
    child.stderr.destroy();
    child.unref();
    // The child is unshare, and its only child is the namespace's init.
    const first = descendantsOf(child.pid ?? 0)[0];
    if (first === undefined) {
      throw new SwarmError('internal', `host ${this.paths.name} exited during startup`);
    }
    return recordProcess(first);
  }

  /** Starts swarmd unless it is running, and waits until it accepts connections. */
  async startAgent(): Promise<void> {
    if (this.agent !== undefined) {
      return;
    }
    const log = openSync(this.paths.agentLog, 'a');
    try {
      // The shell exits immediately, so that swarmd is reparented to the host's init.
      const script = '"$@" & echo $!';
      const child = spawn(
        'nsenter',
        [...this.#nsenterArgs(), 'sh', '-c', script, 'sh', ...this.#commands.agentArgv],
        {
          stdio: ['ignore', 'ignore', log],
          detached: true,
          env: this.clock.environment(),
        },
      );
      await new Promise<void>((resolve, reject) => {
        child.once('error', reject);
        child.once('exit', () => resolve());
      });
    } finally {
      closeSync(log);
    }
    await waitUntil(
      `swarmd on ${this.paths.name}`,
      // Check the socket first: finding the process scans all of /proc.
      async () => (await isListening(this.paths.apiSocket)) && this.agent !== undefined,
      // All hosts start concurrently, possibly alongside another lab.
      { timeoutMs: 60_000 },
    ).catch((error: unknown) => {
      const tail = readFileSync(this.paths.agentLog, 'utf8').split('\n').slice(-LOG_TAIL_LINES).join('\n');
      throw new SwarmError('unavailable', `${errorMessage(error)}; its log ends with:\n${tail}`);
    });
  }

  /** The swarmd process, in the machine's PID namespace. */
  get agent(): ProcessRecord | undefined {
    return this.#processOf(this.paths.agentPidFile);
  }

  /** How many sessions with a leader swarmd has opened on this host. */
  get sessionCount(): number {
    return readFileSync(this.paths.agentLog, 'utf8').split('manager session opened').length - 1;
  }

  /** The manager process, in the machine's PID namespace. */
  get manager(): ProcessRecord | undefined {
    return this.#processOf(this.paths.managerPidFile);
  }

  /** A pidfile holds the PID inside the host's namespace. NSpid maps it to the machine's PID. */
  #processOf(pidFile: string): ProcessRecord | undefined {
    if (this.#init === undefined || !this.isUp || !existsSync(pidFile)) {
      return undefined;
    }
    const inner = readFileSync(pidFile, 'utf8').trim().split(/\s/)[0];
    return descendantsOf(this.#init.pid)
      .filter((pid) => innerPid(pid) === inner)
      .map(recordProcess)
      .find(isAlive);
  }

  async killAgent(): Promise<void> {
    await this.#kill(this.agent, 'swarmd');
  }

  /** Stops swarmd as a service manager does for a restart. Its containers keep running. */
  async stopAgent(): Promise<void> {
    await this.#kill(this.agent, 'swarmd', 'SIGTERM');
  }

  async killManager(): Promise<void> {
    await this.#kill(this.manager, 'manager');
  }

  async #kill(
    target: ProcessRecord | undefined,
    what: string,
    signal: NodeJS.Signals = 'SIGKILL',
  ): Promise<void> {
    if (target === undefined) {
      throw new SwarmError('failed_precondition', `${what} is not running on ${this.paths.name}`);
    }
    signalProcess(target, signal);
    const timeoutMs = signal === 'SIGKILL' ? 5000 : 30_000;
    await waitUntil(`${what} on ${this.paths.name} has exited`, () => !isAlive(target), { timeoutMs });
  }

  /** Simulates a power loss. All processes, links and packet filters are destroyed, and the disk is preserved. */
  async crash(): Promise<void> {
    const init = this.#init;
    // Unplug first. Otherwise the kernel would close the host's connections, which a powered-off host cannot do.
    await this.#switch.unplug(this.paths.name);
    if (init !== undefined && isAlive(init)) {
      const descendants = descendantsOf(init.pid).map(recordProcess);
      signalProcess(init, 'SIGKILL');
      await waitUntil(`host ${this.paths.name} off`, () => !isAlive(init) && !descendants.some(isAlive), {
        timeoutMs: 15_000,
      });
    }
    this.#init = undefined;
    await this.#switch.disconnect(this.paths.name);
    removeCgroup(this.paths.cgroup);
  }

  /** Freezes every process of the host with SIGSTOP. */
  pause(): void {
    this.#signalAll('SIGSTOP');
  }

  resume(): void {
    this.#signalAll('SIGCONT');
  }

  #signalAll(signal: NodeJS.Signals): void {
    if (this.#init === undefined || !this.isUp) {
      throw new SwarmError('failed_precondition', `host ${this.paths.name} is off`);
    }
    for (const pid of descendantsOf(this.#init.pid)) {
      signalProcess(recordProcess(pid), signal);
    }
  }

  /** Returns a command line that runs `argv` in the host's namespaces. */
  enter(argv: readonly string[]): string[] {
    if (!this.isUp) {
      throw new SwarmError('failed_precondition', `host ${this.paths.name} is off; start it first`);
    }
    return ['nsenter', ...this.#nsenterArgs(), ...argv];
  }

  #nsenterArgs(): string[] {
    return ['--target', String(this.#init?.pid ?? 0), '--mount', '--uts', '--pid', '--net', '--wd=/'];
  }

  /** Returns the disk usage of the host's data root, in bytes. */
  async diskBytes(): Promise<number> {
    // du fails if a file disappears while it runs, but still prints the total.
    const { stdout } = await run(['du', '--summarize', '--block-size=1', this.paths.dataRoot]);
    return Number.parseInt(stdout, 10);
  }
}

function innerPid(pid: number): string | undefined {
  try {
    const status = readFileSync(`/proc/${String(pid)}/status`, 'utf8');
    return /^NSpid:\s+\d+\s+(\d+)$/m.exec(status)?.[1];
  } catch {
    return undefined;
  }
}
