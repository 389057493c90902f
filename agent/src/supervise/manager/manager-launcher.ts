import {
  chownSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

import type { Logger } from 'pino';

import { isDiskFull } from '@skep/io/fs';
import { runChecked, spawn } from '@skep/io/process';
import { pollUntil } from '@skep/io/timers';
import { SwarmError, shellQuote } from '@skep/kernel';

import { withoutCoreDumps } from '../../process/core-dumps.ts';
import { readFileOrEmpty } from '../../process/optional-files.ts';
import { recordProcess, type ProcessRecord } from '../../process/process-record.ts';
import type { ServiceUser } from '../../process/service-user.ts';
import { rotateLog } from '../../proxy/proxy-logs.ts';
import { SEMI_SPACE_FLAG } from '../heap/heap-flags.ts';
import { findExitReason } from './exit-reason.ts';

export interface ManagerCommand {
  readonly program: string;
  /** Returns the flags. `within` maps an installed file to its path in the manager's mount namespace. */
  readonly flags: (within: (path: string) => string) => readonly string[];
  readonly user: ServiceUser;
  /** Settings that hold secrets. Every user of the host can read a process's arguments, but not its environment. */
  readonly environment: Readonly<Record<string, string>>;
}

/** Starts a manager process that outlives swarmd, and reads its log. */
export interface ManagerLauncher {
  launch(command: ManagerCommand): Promise<ProcessRecord>;
  /** Returns the manager's last error or log line. */
  exitReason(): Promise<string>;
  /** Keeps the log of a running manager within its limit. The journal needs none. */
  rotateLog?(): Promise<void>;
}

const LOG_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Launcher for hosts without systemd. Runs the manager in a new session, with the program bind-mounted read-only at a
 * world-accessible path.
 */
export class DetachedLauncher implements ManagerLauncher {
  readonly #mountPoint: string;
  readonly #logFile: string;
  readonly #log: Pick<Logger, 'error'>;

  constructor(paths: { readonly runDir: string; readonly logFile: string }, log: Pick<Logger, 'error'>) {
    this.#mountPoint = join(paths.runDir, 'program');
    this.#logFile = paths.logFile;
    this.#log = log;
  }

  launch({ program, flags, user, environment }: ManagerCommand): Promise<ProcessRecord> {
    const mountPoint = this.#mountPoint;
    mkdirSync(mountPoint, { recursive: true });
    mkdirSync(dirname(this.#logFile), { recursive: true });
    if (existsSync(this.#logFile) && statSync(this.#logFile).size > LOG_BYTES_MAX) {
      renameSync(this.#logFile, `${this.#logFile}.1`);
    }
    const root = programRoot(program);
    const script = [
      'mount --bind "$1" "$2"',
      'mount -o remount,bind,ro "$2"',
      'shift 2',
      `exec setpriv --reuid=${String(user.uid)} --regid=${String(user.gid)} --init-groups -- "$@"`,
    ].join(' && ');
    const within = (path: string): string =>
      path.startsWith(`${root}/`) ? join(mountPoint, path.slice(root.length)) : path;
    const log = openLog(this.#logFile);
    const child = spawn(
      'unshare',
      [
        ...['--mount', '--propagation', 'private', 'sh', '-c', script, 'skep-manager', root, mountPoint],
        ...withoutCoreDumps([within(process.execPath), within(program), ...flags(within)]),
      ],
      {
        stdio: ['ignore', log, log],
        detached: true,
        cwd: '/',
        env: { ...managerEnvironment(), ...environment },
      },
    );
    closeSync(log);
    child.on('error', (error) => this.#log.error({ err: error }, 'failed to start the manager'));
    child.unref();
    return Promise.resolve(recordProcess(child.pid ?? 0));
  }

  async rotateLog(): Promise<void> {
    await rotateLog(this.#logFile, LOG_BYTES_MAX).catch((err: unknown) => {
      this.#log.error({ err }, 'failed to rotate the log of the manager');
    });
  }

  exitReason(): Promise<string> {
    return Promise.resolve(findExitReason(readFileOrEmpty(this.#logFile)));
  }
}

/** On a disk without a free inode, the manager starts without a log. */
function openLog(path: string): number {
  try {
    return openSync(path, 'a', 0o640);
  } catch (error) {
    if (!isDiskFull(error)) {
      throw error;
    }
    return openSync('/dev/null', 'a');
  }
}

/** Returns the installation root, given `<root>/apps/manager/dist/manager.mjs`. */
function programRoot(program: string): string {
  return dirname(dirname(dirname(dirname(program))));
}

const INHERITED_VARIABLES = [
  'TZ',
  'LANG',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
  'NODE_EXTRA_CA_CERTS',
  'NODE_DEBUG',
];

/** Returns the minimal environment of the manager. */
function managerEnvironment(): Record<string, string> {
  const inherited = Object.entries(process.env).filter(([name]) => INHERITED_VARIABLES.includes(name));
  return {
    PATH: process.env['PATH'] ?? '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    NODE_ENV: 'production',
    NODE_OPTIONS: SEMI_SPACE_FLAG,
    ...Object.fromEntries(inherited),
  };
}

const COMMAND_TIMEOUT_MS = 60_000;
const SCRIPT_TIMEOUT_MS = 5_000;
/** The script that the unit runs. It exists only while swarmd starts the unit. */
const START_SCRIPT = '/run/skep/manager-start';

/**
 * Launcher for hosts with systemd. Runs the manager as a separate, unprivileged unit with its own limits and journal.
 */
export class UnitLauncher implements ManagerLauncher {
  readonly #unit: string;
  #failure: string | undefined;

  constructor(unit: string) {
    this.#unit = unit;
  }

  async launch({ program, flags, user, environment }: ManagerCommand): Promise<ProcessRecord> {
    this.#failure = undefined;
    try {
      const runsAs = await this.#property('User');
      if (runsAs !== user.name) {
        throw new SwarmError(
          'failed_precondition',
          `${this.#unit} runs as ${runsAs === '' ? 'root' : runsAs}, but manager-user is ${user.name}: set User= with systemctl edit ${this.#unit}`,
        );
      }
      const argv = [process.execPath, program, ...flags((path) => path)];
      writeFileSync(START_SCRIPT, startScript(argv, { ...managerEnvironment(), ...environment }), {
        mode: 0o640,
      });
      chownSync(START_SCRIPT, 0, user.gid);
      // Restart, because a manager that swarmd has no record of may be running with other flags.
      await run('systemctl', ['restart', this.#unit]);
      const pid = Number(await this.#property('MainPID'));
      // Wait until the shell has read its script and executed the program.
      await pollUntil(() => processName(pid) !== 'sh', { timeoutMs: SCRIPT_TIMEOUT_MS, intervalMs: 2 });
      return recordProcess(pid);
    } catch (error) {
      this.#failure = reasonOf(error);
      return { pid: 0, startTicks: '' };
    } finally {
      // The flags apply to this start only: a manager must not bootstrap a cluster twice.
      rmSync(START_SCRIPT, { force: true });
    }
  }

  async exitReason(): Promise<string> {
    return this.#failure ?? findExitReason(await this.#journal());
  }

  async #property(property: string): Promise<string> {
    return (await run('systemctl', ['show', '--property', property, '--value', this.#unit])).trim();
  }

  async #journal(): Promise<string> {
    try {
      return await run('journalctl', [
        '--unit',
        this.#unit,
        '--output',
        'cat',
        '--lines',
        '60',
        '--no-pager',
      ]);
    } catch (error) {
      return `cannot read its journal: ${reasonOf(error)}`;
    }
  }
}

function processName(pid: number): string | undefined {
  try {
    return readFileSync(`/proc/${String(pid)}/comm`, 'utf8').trim();
  } catch {
    return undefined;
  }
}

/** Returns a shell script that sets the environment and executes `argv`. */
export function startScript(argv: readonly string[], environment: Readonly<Record<string, string>>): string {
  const exports = Object.entries(environment).map(([name, value]) => `export ${name}=${shellQuote(value)}\n`);
  return `${exports.join('')}exec ${argv.map(shellQuote).join(' ')}\n`;
}

function run(command: string, args: readonly string[]): Promise<string> {
  return runChecked(command, args, { timeoutMs: COMMAND_TIMEOUT_MS });
}

/** Returns the stderr of a failed command, or else the error message. */
function reasonOf(error: unknown): string {
  const { stderr, message } = error as { readonly stderr?: string; readonly message: string };
  const output = stderr?.trim() ?? '';
  return output === '' ? message : output;
}
