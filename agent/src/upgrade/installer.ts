import { mkdirSync, readdirSync, readFileSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { removeTreeSync } from '@skep/io/fs';
import { spawn } from '@skep/io/process';
import { SwarmError, formatBytes, tryParseJson } from '@skep/kernel';
import type { UpgradeMethod, UpgradePackage } from '@skep/model';
import { z } from 'zod';

import { readFileOrEmpty } from '../process/optional-files.ts';
import type { Installation } from './install-method.ts';

/** Limits for the installer output that is reported to users. */
const OUTPUT_LINES = 6;
const OUTPUT_LENGTH_MAX = 1_500;
/** Unpacked next to the installed version, a package needs several times its size. */
const SPACE_FACTOR = 5;
const CHECK_TIMEOUT_MS = 120_000;

/** Identifies the wrapper's process. It must not change, because the previous version starts the wrapper. */
const WRAPPER_NAME = 'skep-upgrade';
/** Wrapper script that stores the output and exit code for the next swarmd. */
const RECORD_RESULT =
  'folder=$1; shift; "$@" >"$folder/log" 2>&1 </dev/null; echo $? >"$folder/result.new"; mv "$folder/result.new" "$folder/result"';

/** Non-interactive, keeps modified configuration files, and allows downgrades. */
const APT = [
  'export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1;',
  'exec apt-get install --yes --allow-downgrades --no-install-recommends -o DPkg::Lock::Timeout=300',
  '-o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"',
].join(' ');
const INSTALL_DEB = `if command -v apt-get >/dev/null; then ${APT}; else exec dpkg --force-confdef --force-confold --install "$@"; fi`;
const CHECK_DEB = `if command -v apt-get >/dev/null; then set -- --simulate "$@"; ${APT}; else exec dpkg --no-act --install "$@"; fi`;

const Order = z.object({ run: z.string(), attempt: z.int() });
type Order = z.infer<typeof Order>;

export interface InstallerOptions {
  /** A persistent directory that only root can access. */
  readonly directory: string;
  readonly method: UpgradeMethod;
  /** The program for the `command` method. It receives the path of the package. */
  readonly command: string | undefined;
  /** Whether swarmd runs under systemd, which kills its children when the service restarts. */
  readonly isService: boolean;
}

/** Checks and installs packages on this host. An installation restarts swarmd, so it runs detached. */
export class Installer {
  readonly #options: InstallerOptions;

  constructor(options: InstallerOptions) {
    this.#options = options;
  }

  get #resultDirectory(): string {
    return join(this.#options.directory, 'installation');
  }

  /**
   * Checks that a package can be installed. Writes only to the upgrade directory.
   * @throws SwarmError with the reason.
   */
  async check(file: string, { sizeBytes }: Pick<UpgradePackage, 'sizeBytes'>): Promise<void> {
    const { method } = this.#options;
    if (method === 'command') {
      return;
    }
    assertFreeSpace('/usr', sizeBytes * SPACE_FACTOR);
    if (method === 'deb') {
      await runOrThrow(['sh', '-c', CHECK_DEB, 'skep-upgrade', file], 'the package cannot be installed');
      return;
    }
    const unpacked = unpackedDirectory(file);
    removeTreeSync(unpacked);
    mkdirSync(unpacked, { recursive: true });
    await runOrThrow(
      ['tar', '--extract', '--file', file, '--directory', unpacked, '--strip-components=1'],
      'the tarball cannot be unpacked',
    );
    await runOrThrow(['sh', join(unpacked, 'install.sh'), '--check'], 'the package cannot be installed');
    // After a power loss, the installation would otherwise copy empty files.
    await runOrThrow(['sync', '--file-system', unpacked], 'the package cannot be written to disk');
  }

  /** Starts an installation, unless this order has run or another installer is running. Returns whether it started. */
  start(file: string, order: Order): boolean {
    const last = this.last();
    if (last?.isRunning === true || (last?.run === order.run && last.attempt === order.attempt)) {
      return false;
    }
    const directory = this.#resultDirectory;
    removeTreeSync(directory);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    // Record the order first, so that it runs at most once even after a crash.
    writeFileSync(join(directory, 'order.json'), JSON.stringify({ run: order.run, attempt: order.attempt }));
    const command = ['/bin/sh', '-c', RECORD_RESULT, WRAPPER_NAME, directory, ...this.#command(file)];
    const [program = '', ...args] = this.#options.isService
      ? ['systemd-run', '--quiet', '--collect', '--description=Skep upgrade', '--', ...command]
      : command;
    const child = spawn(program, args, { cwd: '/', detached: true, stdio: 'ignore' });
    child.on('error', (error) => {
      writeFileSync(join(directory, 'log'), `${program}: ${error.message}\n`);
      writeFileSync(join(directory, 'result'), '127\n');
    });
    child.unref();
    return true;
  }

  /** Returns the most recent installation, which an earlier swarmd may have started. */
  last(): Installation | undefined {
    const read = (name: string): string => readFileOrEmpty(join(this.#resultDirectory, name));
    const order = Order.safeParse(tryParseJson(read('order.json'))).data;
    if (order === undefined) {
      return undefined;
    }
    const result = read('result').trim();
    // An installer that was killed, for example by a reboot, leaves no result either.
    const isRunning = result === '' && hasProcessWith([WRAPPER_NAME, this.#resultDirectory]);
    return {
      ...order,
      ...(result === '' ? {} : { exitCode: Number(result) }),
      ...(isRunning ? { isRunning } : {}),
      words: lastLines(read('log')),
    };
  }

  #command(file: string): readonly string[] {
    switch (this.#options.method) {
      case 'command':
        return [this.#options.command ?? '', file];
      case 'deb':
        return ['/bin/sh', '-c', INSTALL_DEB, 'skep-upgrade', file];
      case 'tar':
        return ['/bin/sh', join(unpackedDirectory(file), 'install.sh')];
    }
  }
}

const unpackedDirectory = (file: string): string => `${file}.unpacked`;

/** Whether a process has these consecutive arguments. */
function hasProcessWith(args: readonly string[]): boolean {
  const expected = `\0${args.join('\0')}\0`;
  return readdirSync('/proc').some((name) => {
    try {
      return /^\d+$/.test(name) && readFileSync(`/proc/${name}/cmdline`, 'utf8').includes(expected);
    } catch {
      // The process has exited.
      return false;
    }
  });
}

/** Returns the tail of a log. Of a progress line with carriage returns, only the final state is kept. */
function lastLines(log: string): string {
  const lines = log
    .split('\n')
    .map((line) => line.trimEnd().split('\r').at(-1) ?? '')
    .filter((line) => line.trim() !== '');
  return lines.slice(-OUTPUT_LINES).join('\n').slice(-OUTPUT_LENGTH_MAX);
}

export function assertFreeSpace(directory: string, bytes: number): void {
  const { bavail, bsize } = statfsSync(directory);
  if (bavail * bsize < bytes) {
    const free = formatBytes(bavail * bsize);
    throw new SwarmError(
      'resource_exhausted',
      `not enough disk space for the package: ${formatBytes(bytes)} needed in ${directory}, ${free} available`,
    );
  }
}

/** @throws SwarmError with the tail of the output if the command fails. */
function runOrThrow([program = '', ...args]: readonly string[], failure: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      cwd: '/',
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: CHECK_TIMEOUT_MS,
      killSignal: 'SIGKILL',
    });
    let output = '';
    const append = (chunk: Buffer): void => {
      output = (output + chunk.toString()).slice(-16_384);
    };
    child.stdout.on('data', append);
    child.stderr.on('data', append);
    child.on('error', (error) => {
      reject(new SwarmError('failed_precondition', `${failure}: ${error.message}`));
    });
    child.on('close', (code) => {
      if (code === 0) {
        resolve();
      } else {
        reject(new SwarmError('failed_precondition', `${failure}: ${lastLines(output)}`));
      }
    });
  });
}
