import { existsSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { spawn } from '@skep/io/process';
import { SwarmError, formatBytes } from '@skep/kernel';
import type { UpgradeMeans, UpgradePackage } from '@skep/model';
import { z } from 'zod';

import type { Installation } from './means.ts';

/** What the installer said last, as far as people are told. */
const WORDS_LINES = 6;
const WORDS_LENGTH_MAX = 1_500;
/** Unpacked, and beside the version that is there, a package takes several times its size. */
const ROOM_FACTOR = 5;
const CHECK_TIMEOUT_MS = 120_000;

/** Leaves output and exit code where the next swarmd finds them. */
const KEEP_RESULT =
  'folder=$1; shift; "$@" >"$folder/log" 2>&1 </dev/null; echo $? >"$folder/result.new"; mv "$folder/result.new" "$folder/result"';

/** Keeps settings that the administrator changed, asks nothing, and takes older versions too. */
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
  /** Of root alone; what is in it outlives a restart. */
  readonly folder: string;
  readonly means: UpgradeMeans;
  /** For the means `command`: gets the path of the package. */
  readonly command: string | undefined;
  /** Whether systemd runs this swarmd, and would end what it starts itself. */
  readonly isService: boolean;
}

/** Checks and installs packages on this host. The installation ends this swarmd, and goes on without it. */
export class Installer {
  readonly #options: InstallerOptions;

  constructor(options: InstallerOptions) {
    this.#options = options;
  }

  get #resultFolder(): string {
    return join(this.#options.folder, 'installation');
  }

  /**
   * Finds out whether a package can be installed, and changes nothing but its own folder.
   * @throws SwarmError that says what is missing.
   */
  async check(file: string, { sizeBytes }: Pick<UpgradePackage, 'sizeBytes'>): Promise<void> {
    const { means } = this.#options;
    if (means === 'command') {
      return;
    }
    assertRoom('/usr', sizeBytes * ROOM_FACTOR);
    if (means === 'deb') {
      await succeed(['sh', '-c', CHECK_DEB, 'skep-upgrade', file], 'the package cannot be installed');
      return;
    }
    const unpacked = unpackedFolder(file);
    rmSync(unpacked, { recursive: true, force: true });
    mkdirSync(unpacked, { recursive: true });
    await succeed(
      ['tar', '--extract', '--file', file, '--directory', unpacked, '--strip-components=1'],
      'the tarball cannot be unpacked',
    );
    await succeed(['sh', join(unpacked, 'install.sh'), '--check'], 'the package cannot be installed');
  }

  /** Begins an installation, unless it is the one that was begun last. */
  start(file: string, order: Order): void {
    const last = this.last();
    if (last?.run === order.run && last.attempt === order.attempt) {
      return;
    }
    const folder = this.#resultFolder;
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // First the note: whatever happens then, the same order is not carried out twice.
    writeFileSync(join(folder, 'order.json'), JSON.stringify({ run: order.run, attempt: order.attempt }));
    const command = ['/bin/sh', '-c', KEEP_RESULT, 'skep-upgrade', folder, ...this.#command(file)];
    const [program = '', ...args] = this.#options.isService
      ? ['systemd-run', '--quiet', '--collect', '--description=Skep upgrade', '--', ...command]
      : command;
    const child = spawn(program, args, { cwd: '/', detached: true, stdio: 'ignore' });
    child.on('error', (error) => {
      writeFileSync(join(folder, 'log'), `${program}: ${error.message}\n`);
      writeFileSync(join(folder, 'result'), '127\n');
    });
    child.unref();
  }

  /** The last installation that was begun, by this swarmd or one before. */
  last(): Installation | undefined {
    const read = (name: string): string => {
      const path = join(this.#resultFolder, name);
      return existsSync(path) ? readFileSync(path, 'utf8') : '';
    };
    const order = read('order.json');
    if (order === '') {
      return undefined;
    }
    const result = read('result').trim();
    return {
      ...Order.parse(JSON.parse(order)),
      ...(result === '' ? {} : { exitCode: Number(result) }),
      words: lastLines(read('log')),
    };
  }

  #command(file: string): readonly string[] {
    switch (this.#options.means) {
      case 'command':
        return [this.#options.command ?? '', file];
      case 'deb':
        return ['/bin/sh', '-c', INSTALL_DEB, 'skep-upgrade', file];
      case 'tar':
        return ['/bin/sh', join(unpackedFolder(file), 'install.sh')];
    }
  }
}

const unpackedFolder = (file: string): string => `${file}.unpacked`;

/** Of a line that was written over and over, as a terminal shows progress, the last state counts. */
function lastLines(log: string): string {
  const lines = log
    .split('\n')
    .map((line) => line.trimEnd().split('\r').at(-1) ?? '')
    .filter((line) => line.trim() !== '');
  return lines.slice(-WORDS_LINES).join('\n').slice(-WORDS_LENGTH_MAX);
}

export function assertRoom(folder: string, bytes: number): void {
  const { bavail, bsize } = statfsSync(folder);
  if (bavail * bsize < bytes) {
    const free = formatBytes(bavail * bsize);
    throw new SwarmError(
      'resource_exhausted',
      `not enough disk space for the package: ${formatBytes(bytes)} needed in ${folder}, ${free} available`,
    );
  }
}

/** @throws SwarmError with the last words of a command that fails. */
function succeed([program = '', ...args]: readonly string[], failure: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      cwd: '/',
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: CHECK_TIMEOUT_MS,
      killSignal: 'SIGKILL',
    });
    let said = '';
    const listen = (chunk: Buffer): void => {
      said = (said + chunk.toString()).slice(-16_384);
    };
    child.stdout.on('data', listen);
    child.stderr.on('data', listen);
    child.on('error', (error) => {
      reject(new SwarmError('failed_precondition', `${failure}: ${error.message}`));
    });
    child.on('close', (code) => {
      if (code === 0) {
        resolve();
      } else {
        reject(new SwarmError('failed_precondition', `${failure}: ${lastLines(said)}`));
      }
    });
  });
}
