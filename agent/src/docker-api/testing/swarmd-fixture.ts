import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, rmdirSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { defined } from '@skep/kernel';
import { commandWords } from '@skep/kernel/testing';
import { buildArchive, buildBusyboxImage } from '@skep/oci/testing';

import { destroyCgroups } from '@skep/lab/cgroups';
import { findDocker } from '@skep/lab/clients';

/** The bundle from `npm run build`. It starts more than twice as fast as the sources. */
const MAIN = fileURLToPath(new URL('../../../dist/swarmd.mjs', import.meta.url));
const START_DEADLINE_MS = 60_000;
/** Under the test runner, the output goes to the log of the job. */
const IS_LOGGING = 'SKEP_TEST_LOG' in process.env || 'SKEP_TEST_LOGS' in process.env;

/** Shell commands that set up a new network namespace like a host: loopback, one uplink and a default route. */
const NETWORK_SETUP = [
  // Named network namespaces are files, which parallel tests must not share.
  'mkdir -p /run/netns',
  'mount -t tmpfs tmpfs /run/netns',
  'ip link set lo up',
  'ip link add up0 type veth peer name up1',
  'ip addr add 10.99.0.1/24 dev up0',
  'ip link set up0 up',
  'ip link set up1 up',
  'ip route add default via 10.99.0.254',
].join('; ');

export interface SwarmdFixtureOptions {
  /** Mounts a private overlay on /etc, so that accounts created by swarmd do not affect the real host. */
  readonly hasOwnEtc?: boolean;
}

export interface CliResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CliOptions {
  readonly input?: string | Buffer;
  readonly timeoutMs?: number;
  readonly directory?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Runs the client in swarmd's namespaces. Published ports are only reachable from there. */
  readonly isOnHost?: boolean;
}

/** Cached, because the lookup may download the CLI. */
let dockerCli: { readonly program: string | undefined } | undefined;

/** Returns PATH with the current docker CLI first, or undefined if there is none. */
function findClientPath(): string | undefined {
  dockerCli ??= { program: findDocker() };
  const { program } = dockerCli;
  const path = process.env['PATH'] ?? '';
  if (program === undefined) {
    return undefined;
  }
  return program === 'docker' ? path : `${dirname(program)}:${path}`;
}

/** Returns whether a current docker CLI is available. Its tests are skipped otherwise. */
export function hasDockerCli(): boolean {
  return findClientPath() !== undefined;
}

/**
 * Runs the real swarmd without a manager in private mount and network namespaces, and runs Docker clients against it. A
 * separate process holds the namespaces, so swarmd can be killed and restarted in them.
 */
export class SwarmdFixture {
  readonly root: string;
  readonly #holder: ChildProcess;
  readonly #cgroup: string;
  readonly #flags: readonly string[];
  #child: ChildProcess | undefined;

  private constructor(root: string, flags: readonly string[], options: SwarmdFixtureOptions) {
    this.root = root;
    this.#cgroup = `/${basename(root)}`;
    this.#flags = flags;
    const layers = `lowerdir=/etc,upperdir=${root}/etc/upper,workdir=${root}/etc/work`;
    const ownEtc = `mkdir -p ${root}/etc/upper ${root}/etc/work; mount -t overlay overlay -o ${layers} /etc; `;
    const script = `${options.hasOwnEtc === true ? ownEtc : ''}${NETWORK_SETUP}; echo ready; exec cat`;
    this.#holder = spawn('unshare', ['--mount', '--net', '--', 'sh', '-c', script], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
  }

  /** `flags` returns additional swarmd arguments, given the fixture's directory. */
  static async start(
    flags: (root: string) => readonly string[] = () => [],
    options: SwarmdFixtureOptions = {},
  ): Promise<SwarmdFixture> {
    const root = await mkdtemp(join(tmpdir(), 'skep-dockerd-'));
    // The remapped root user must be able to traverse the directory.
    await chmod(root, 0o711);
    const fixture = new SwarmdFixture(root, flags(root), options);
    await new Promise((resolve, reject) => {
      fixture.#holder.stdout?.once('data', resolve);
      fixture.#holder.once('close', () => {
        reject(new Error('the namespaces of the host could not be created'));
      });
    });
    await fixture.startDaemon();
    const archive = join(fixture.root, 'busybox.tar');
    await writeFile(archive, buildArchive(buildBusyboxImage({}), ['busybox:latest']));
    const loaded = await fixture.docker(['load', '-i', archive]);
    if (loaded.code !== 0) {
      throw new Error(`docker load failed: ${loaded.stderr}`);
    }
    return fixture;
  }

  /** Returns the stderr of a swarmd that exits immediately because of its flags. */
  static async failure(flags: readonly string[]): Promise<string> {
    const root = await mkdtemp(join(tmpdir(), 'skep-dockerd-'));
    const roots = ['--config=/dev/null', `--data-root=${root}/data`, `--run-root=${root}/run`];
    const swarmd = [process.execPath, MAIN, ...roots, ...flags];
    const { stderr } = spawnSync('unshare', ['--mount', '--net', '--', ...swarmd], {
      encoding: 'utf8',
      timeout: START_DEADLINE_MS,
    });
    await rm(root, { recursive: true, force: true });
    return stderr;
  }

  /** Starts swarmd on its existing state, and waits until the API responds. */
  async startDaemon(): Promise<void> {
    this.#child = spawn(
      'nsenter',
      [
        ...this.#namespaces(),
        process.execPath,
        MAIN,
        // Ignore the configuration of any Skep installed on this machine.
        '--config=/dev/null',
        `--data-root=${join(this.root, 'data')}`,
        `--run-root=${join(this.root, 'run')}`,
        `--cgroup-parent=${this.#cgroup}`,
        `--plugin-dir=${join(this.root, 'plugins')}`,
        '--hostname=d1',
        '--log-level=warn',
        ...this.#flags,
      ],
      { stdio: ['ignore', 'ignore', IS_LOGGING ? 'inherit' : 'ignore'] },
    );
    await this.#untilReady();
  }

  /** Simulates a crash of swarmd with SIGKILL. */
  async killDaemon(): Promise<void> {
    await this.#stopDaemon('SIGKILL');
  }

  #namespaces(): string[] {
    return [`--target=${String(this.#holder.pid)}`, '--mount', '--net', '--'];
  }

  async #stopDaemon(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child !== undefined && child.exitCode === null && child.signalCode === null) {
      const closed = new Promise((resolve) => child.once('close', resolve));
      child.kill(signal);
      await closed;
    }
  }

  get socketPath(): string {
    return join(this.root, 'run', 'docker.sock');
  }

  async #untilReady(): Promise<void> {
    const deadline = Date.now() + START_DEADLINE_MS;
    while (!(await this.#ping())) {
      if (Date.now() > deadline || this.#child?.exitCode !== null) {
        throw new Error('swarmd did not come up; run with SKEP_TEST_LOG=1 to see why');
      }
      await delay(50);
    }
  }

  #ping(): Promise<boolean> {
    return new Promise((resolve) => {
      const ping = request({ socketPath: this.socketPath, path: '/_ping', agent: false }, (response) => {
        response.resume();
        resolve(response.statusCode === 200);
      });
      ping.on('error', () => {
        resolve(false);
      });
      ping.end();
    });
  }

  /** Runs the docker CLI. A command that hangs is killed and has no exit code. */
  docker(args: readonly string[], options: CliOptions = {}): Promise<CliResult> {
    return this.client('docker', args, options);
  }

  /** The environment that points clients to the daemon and to their configuration. */
  get environment(): NodeJS.ProcessEnv {
    return {
      ...process.env,
      PATH: findClientPath() ?? process.env['PATH'],
      DOCKER_HOST: `unix://${this.socketPath}`,
      DOCKER_CONFIG: join(this.root, 'cli'),
    };
  }

  /** Installs a docker CLI plugin, such as `docker compose`. */
  async addPlugin(program: string): Promise<void> {
    const plugins = join(this.root, 'cli', 'cli-plugins');
    await mkdir(plugins, { recursive: true });
    await symlink(program, join(plugins, basename(program)));
  }

  /** The PID of swarmd. */
  get pid(): number {
    return Number.parseInt(readFileSync(join(this.root, 'run', 'swarmd.pid'), 'utf8'), 10);
  }

  /** Runs a Docker API client, with the socket in DOCKER_HOST. */
  client(program: string, args: readonly string[], options: CliOptions = {}): Promise<CliResult> {
    const [file, ...rest] =
      options.isOnHost === true ? ['nsenter', ...this.#namespaces(), program, ...args] : [program, ...args];
    const child = spawn(
      file,
      rest,
      defined({
        cwd: options.directory,
        env: { ...this.environment, ...options.env },
        timeout: options.timeoutMs ?? 30_000,
        killSignal: 'SIGKILL',
      }),
    );
    const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
    child.stdout.on('data', (chunk: Buffer) => chunks.stdout.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => chunks.stderr.push(chunk));
    child.stdin.on('error', () => undefined);
    child.stdin.end(options.input ?? '');
    return new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code) => {
        resolve({
          code,
          stdout: Buffer.concat(chunks.stdout).toString('utf8'),
          stderr: Buffer.concat(chunks.stderr).toString('utf8'),
        });
      });
    });
  }

  /** Starts a program in swarmd's namespaces. */
  inNamespaces(
    program: string,
    args: readonly string[],
  ): { readonly output: () => string; readonly stop: () => Promise<void> } {
    const child = spawn('nsenter', [...this.#namespaces(), program, ...args]);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        output += text;
      });
    }
    const closed = new Promise<void>((resolve) => child.once('close', () => resolve()));
    return {
      output: () => output,
      stop: async () => {
        child.kill('SIGTERM');
        await closed;
      },
    };
  }

  /** Runs a shell script in swarmd's namespaces and returns its output. The exit code is ignored. */
  onHost(script: string): string {
    const result = spawnSync('nsenter', [...this.#namespaces(), 'sh', '-c', script], {
      encoding: 'utf8',
      timeout: 30_000,
    });
    return `${result.stdout}${result.stderr}`.trim();
  }

  /** Sends a GET request and returns the response body. */
  get(path: string): Promise<string> {
    return this.#request('GET', path);
  }

  /** Sends an empty POST request and returns the response body. */
  post(path: string): Promise<string> {
    return this.#request('POST', path);
  }

  #request(method: string, path: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const outgoing = request({ socketPath: this.socketPath, method, path, agent: false }, (response) => {
        text(response).then(resolve, reject);
      });
      outgoing.on('error', reject);
      outgoing.end();
    });
  }

  /** Runs a docker command that must fail, and returns its stderr without the final newline. */
  async fails(...args: string[]): Promise<string> {
    const result = await this.docker(commandWords(args));
    if (result.code === 0) {
      throw new Error(`docker ${args.join(' ')} was not refused: ${result.stdout}`);
    }
    return result.stderr.replace(/\n$/, '');
  }

  /** Runs a docker command that must succeed, and returns its stdout without the final newline. */
  async ok(...args: string[]): Promise<string> {
    const result = await this.docker(commandWords(args));
    if (result.code !== 0) {
      throw new Error(`docker ${args.join(' ')} ended with ${String(result.code)}: ${result.stderr}`);
    }
    return result.stdout.replace(/\n$/, '');
  }

  /** Removes all containers, stops swarmd, and deletes its files and cgroups. */
  async stop(): Promise<void> {
    const ids = (await this.ok('ps', '-aq')).split('\n').filter((id) => id !== '');
    if (ids.length > 0) {
      await this.docker(['rm', '-f', '-v', ...ids]);
    }
    await this.#stopDaemon('SIGTERM');
    const released = new Promise((resolve) => this.#holder.once('close', resolve));
    this.#holder.stdin?.end();
    await released;
    await destroyCgroups([`${this.#cgroup}-system`, `${this.#cgroup}/monitors`]);
    for (const hierarchy of ['', ...readdirSync('/sys/fs/cgroup')]) {
      const path = join('/sys/fs/cgroup', hierarchy, this.#cgroup);
      if (existsSync(path)) {
        rmdirSync(path);
      }
    }
    await rm(this.root, { recursive: true, force: true });
  }
}

/** Runs a docker command on a pseudo-terminal (util-linux `script`) and types `input`. */
export function onTerminal(fixture: SwarmdFixture, command: string, input = ''): string {
  return execFileSync('script', ['-qec', command, '/dev/null'], {
    encoding: 'utf8',
    timeout: 30_000,
    env: fixture.environment,
    input,
  });
}
