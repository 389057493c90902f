import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { runLong } from '@skep/machine-image';

import { must, run, type CommandResult } from '../lab/command.ts';
import { LAB_NAME, namespaceName } from '../lab/paths.ts';
import { signalProcess, waitUntil, type ProcessRecord } from '../lab/processes.ts';
import { pushImage, serveRegistry } from '../lab/registry.ts';
import { newLogFolder } from '../lab/saved-logs.ts';
import { CACHE, imageFolder, createRunFolder, removeStale } from '../vm/cache.ts';
import { provideDisk, type MachineImage } from '../vm/image.ts';
import { chooseAccelerator } from '../vm/machine.ts';
import { baseArguments } from '../vm/qemu-arguments.ts';
import {
  FILES,
  GATEWAY_ADDRESS,
  addressOf,
  customizeScript,
  serverArguments,
  serverDigest,
  serverQemu,
  tapOf,
  type ServerRelease,
} from './recipe.ts';

const NETWORK = namespaceName(LAB_NAME, 'servers');
const MAX_LIFETIME_MS = 180 * 60_000;
const BOOT_TIMEOUT_MS = 300_000;
/** Detects a hang. An emulated manager needs one to four minutes to start, and `swarm init` waits for it. */
const COMMAND_TIMEOUT_MS = 600_000;
const KEY = join(CACHE, 'server-key');

export interface ServersOptions {
  /** Path of Skep's package. Its dependencies are cached on the disks but not installed. */
  readonly deb: string;
  readonly log: (line: string) => void;
}

/** Returns a command line that runs `argv` on the servers' network, outside any server. */
export const outside = (argv: readonly string[]): readonly string[] => [
  'nsenter',
  `--net=/run/netns/${NETWORK}`,
  ...argv,
];

/** Debian virtual machines on an isolated network, reachable as root over SSH. */
export class Servers {
  readonly key = KEY;
  readonly #scratch = createRunFolder();
  readonly #shutdown = new AbortController();
  readonly #machines: Promise<void>[] = [];
  readonly #disks = new Map<ServerRelease, Promise<MachineImage>>();
  readonly #servers: Server[] = [];
  #count = 0;
  #registry: ProcessRecord | undefined;
  readonly #options: ServersOptions;

  constructor(options: ServersOptions) {
    this.#options = options;
  }

  /** Creates the network and the SSH key. Call it before `add`. */
  async prepare(): Promise<void> {
    if (!existsSync(KEY)) {
      mkdirSync(CACHE, { recursive: true });
      await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', 'test', '-f', KEY]);
    }
    await run(['ip', 'netns', 'delete', NETWORK]);
    await must(['ip', 'netns', 'add', NETWORK]);
    await must(outside(['ip', 'link', 'set', 'lo', 'up']));
    await must(outside(['ip', 'link', 'add', 'lan', 'type', 'bridge']));
    await must(outside(['ip', 'address', 'add', `${GATEWAY_ADDRESS}/24`, 'dev', 'lan']));
    await must(outside(['ip', 'link', 'set', 'lan', 'up']));
  }

  /** Starts a plain HTTP registry on the gateway, pushes the sample images, and returns its address. */
  async startRegistry(): Promise<string> {
    const address = `${GATEWAY_ADDRESS}:5000`;
    const folder = join(this.#scratch, 'registry');
    this.#registry = await serveRegistry({
      folder,
      address,
      serverPrefix: outside([]),
      clientPrefix: outside([]),
    });
    for (const kind of ['web', 'sample'] as const) {
      await pushImage(outside([]), kind, [`${address}/skep/${kind}:latest`]);
    }
    return address;
  }

  /** Boots a new server and waits until SSH is available. */
  async add(name: string, release: ServerRelease): Promise<Server> {
    const number = (this.#count += 1);
    const disk = this.#disks.get(release) ?? this.#provideDisk(release);
    this.#disks.set(release, disk);
    const image = await disk;
    const tap = tapOf(number);
    await must(outside(['ip', 'tuntap', 'add', tap, 'mode', 'tap']));
    await must(outside(['ip', 'link', 'set', tap, 'master', 'lan', 'up']));
    const machine = { ...image, name, number, bootLog: this.#bootLog(name), memoryMib: 2048 };
    const qemu = [
      // Kill QEMU if the test process dies.
      ...['setpriv', '--pdeathsig', 'KILL'],
      ...['qemu-system-x86_64', ...serverQemu(machine, baseArguments(await chooseAccelerator()))],
    ];
    const { signal } = this.#shutdown;
    const env = { ...process.env, TMPDIR: this.#scratch };
    this.#machines.push(
      runLong({ argv: outside(qemu), signal, timeoutMs: MAX_LIFETIME_MS, env }).catch((error: unknown) => {
        if (!signal.aborted) {
          this.#options.log(String(error));
        }
      }),
    );
    const server = new Server(this, name, addressOf(number));
    this.#servers.push(server);
    await server.waitForSsh();
    return server;
  }

  /** Saves the console output and the journal of each server, and prints their directory. */
  async saveLogs(): Promise<void> {
    const folder = newLogFolder(LAB_NAME);
    mkdirSync(folder, { recursive: true });
    await Promise.all(
      this.#servers.map(async (server) => {
        copyFileSync(this.#bootLog(server.name), join(folder, `${server.name}-console.log`));
        const { stdout, stderr } = await server.run('journalctl --no-pager --lines=20000');
        writeFileSync(join(folder, `${server.name}-journal.log`), stdout + stderr);
      }),
    );
    this.#options.log(`Daemon logs: ${folder}`);
  }

  /** Powers off all servers and removes everything except the cached disks. */
  async end(): Promise<void> {
    this.#shutdown.abort();
    await Promise.all(this.#machines);
    if (this.#registry !== undefined) {
      signalProcess(this.#registry, 'SIGTERM');
    }
    await run(['ip', 'netns', 'delete', NETWORK]);
    await run(['rm', '-r', this.#scratch]);
  }

  #bootLog(name: string): string {
    return join(this.#scratch, `${name}.log`);
  }

  async #provideDisk(release: ServerRelease): Promise<MachineImage> {
    const { deb, log } = this.#options;
    const dependencies = await must(['dpkg-deb', '--field', deb, 'Depends', 'Recommends']);
    const key = readFileSync(`${KEY}.pub`, 'utf8');
    const digest = serverDigest(release, dependencies + key);
    removeStale(digest, release);
    const scratch = join(this.#scratch, release);
    mkdirSync(scratch, { recursive: true });
    const customize = join(scratch, 'customize');
    writeFileSync(customize, customizeScript({ deb, key: KEY }), { mode: 0o755 });
    return provideDisk(
      {
        folder: imageFolder(digest, release),
        release,
        files: FILES,
        bootstrap: (directory, sources) => serverArguments({ release, customize }, directory, sources),
      },
      { scratch, signal: this.#shutdown.signal, log },
    );
  }
}

export class Server {
  readonly name: string;
  readonly address: string;
  readonly #servers: Servers;

  constructor(servers: Servers, name: string, address: string) {
    this.#servers = servers;
    this.name = name;
    this.address = address;
  }

  /** Runs a shell command as root. A non-zero exit code is not an error. */
  run(command: string, timeoutMs = COMMAND_TIMEOUT_MS): Promise<CommandResult> {
    return run(outside(['ssh', ...this.#flags(), `root@${this.address}`, command]), { timeoutMs });
  }

  async copy(from: string, to: string): Promise<void> {
    await must(outside(['scp', '-q', ...this.#flags(), from, `root@${this.address}:${to}`]));
  }

  /** Runs a shell command and returns its stdout. Throws if it fails. */
  async must(command: string, timeoutMs?: number): Promise<string> {
    const { exitCode, stdout, stderr } = await this.run(command, timeoutMs);
    if (exitCode !== 0) {
      throw new Error(`${this.name}: ${command} exited with code ${String(exitCode)}: ${stderr}${stdout}`);
    }
    return stdout.trim();
  }

  async waitForSsh(): Promise<void> {
    const isUp = async (): Promise<boolean> => (await this.run('true', 20_000)).exitCode === 0;
    await waitUntil(`${this.name} is up`, isUp, { timeoutMs: BOOT_TIMEOUT_MS, everyMs: 1_000 });
  }

  /** Reboots with `systemctl reboot` and waits until SSH is available again. */
  async reboot(): Promise<void> {
    const bootId = 'cat /proc/sys/kernel/random/boot_id';
    const before = await this.must(bootId);
    await this.run('systemctl reboot');
    const hasRebooted = async (): Promise<boolean> => {
      const now = await this.run(bootId, 20_000);
      return now.exitCode === 0 && now.stdout.trim() !== before;
    };
    await waitUntil(`${this.name} has rebooted`, hasRebooted, {
      timeoutMs: BOOT_TIMEOUT_MS,
      everyMs: 1_000,
    });
  }

  #flags(): readonly string[] {
    const hostKeyOptions = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=ERROR'];
    const options = ['BatchMode=yes', 'ConnectTimeout=10', 'ServerAliveInterval=20', ...hostKeyOptions];
    return ['-i', this.#servers.key, ...options.flatMap((option) => ['-o', option])];
  }
}
