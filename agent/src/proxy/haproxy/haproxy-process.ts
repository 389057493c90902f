import { closeSync, openSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { seekToEnd } from './log-position.ts';

import { runChecked, spawn } from '@skep/io/process';
import { pollUntil } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';

import { withoutCoreDumps } from '../../process/core-dumps.ts';
import { readFileOrEmpty } from '../../process/optional-files.ts';
import { readPidFile, recordProcess, writePidFile } from '../../process/process-record.ts';
import type { ServiceUser } from '../../process/service-user.ts';
import { SYSTEM_PATH, stopProcessGroup } from '../daemon-process.ts';
import { SOCKET_DIRECTORY } from '../plan/haproxy-config.ts';
import { CONFIG_FILE } from './proxy-files.ts';
import { RuntimeApi } from './runtime-api.ts';

const PID_FILE = 'proxy.pid';
const MASTER_SOCKET = `${SOCKET_DIRECTORY}/master.sock`;
/** Loading thousands of certificates takes several seconds. */
const START_TIMEOUT_MS = 60_000;
const SIGNAL_TIMEOUT_MS = 5000;
const POLL_MS = 10;
/** HAProxy sizes its tables by this limit, and accepts half as many connections. */
const OPEN_FILES_MAX = 65_536;
const BIND_CAPABILITY = '-all,+net_bind_service';
/** The master's message after a failed reload, since and before version 2.5. */
const RELOAD_FAILED = /Loading failure|Reexecuting Master process in waitpid mode/;

export interface ProcessFiles {
  readonly directory: string;
  /** HAProxy's standard output and standard error. */
  readonly accessLog: string;
  readonly errorLog: string;
}

function openFilesLimit(): number {
  const hard = /^Max open files +\d+ +(\d+)/m.exec(readFileOrEmpty('/proc/self/limits'))?.[1];
  return Math.min(Number(hard ?? OPEN_FILES_MAX), OPEN_FILES_MAX);
}

/** HAProxy's master process. It runs in its own session and outlives swarmd, which finds it again by its PID file. */
export class HaproxyProcess {
  /** Reaches all workers, also those that only finish their connections. */
  readonly master: RuntimeApi;
  readonly #files: ProcessFiles;
  readonly #api: RuntimeApi;

  constructor(files: ProcessFiles, api: RuntimeApi) {
    this.master = new RuntimeApi(join(files.directory, MASTER_SOCKET));
    this.#files = files;
    this.#api = api;
  }

  get pid(): number | undefined {
    return readPidFile(join(this.#files.directory, PID_FILE))?.pid;
  }

  /** The path of the running program if that file was replaced or removed, as by a package upgrade. */
  get replacedProgram(): string | undefined {
    try {
      return /^(.+) \(deleted\)$/.exec(readlinkSync(`/proc/${String(this.pid)}/exe`))?.[1];
    } catch {
      return undefined;
    }
  }

  /** Whether the program was replaced by one that runs. A reload into any other would end the master. */
  async isUpgraded(): Promise<boolean> {
    const program = this.replacedProgram;
    const version =
      program && (await runChecked(program, ['-v'], { timeoutMs: SIGNAL_TIMEOUT_MS }).catch(() => undefined));
    return version !== undefined;
  }

  /**
   * Starts HAProxy as `user`, with only the capability to bind ports below 1024. `adopt` gets the PID before it forks.
   * @throws SwarmError `failed_precondition` with HAProxy's own message.
   */
  async start(program: string, user: ServiceUser, adopt: (pid: number) => void): Promise<void> {
    const { directory, accessLog, errorLog } = this.#files;
    const logs = [openSync(accessLog, 'a', 0o640), openSync(errorLog, 'a', 0o640)];
    logs.forEach(seekToEnd);
    const logOffset = this.#logSize();
    const child = spawn(
      'setpriv',
      [
        ...[`--reuid=${String(user.uid)}`, `--regid=${String(user.gid)}`, '--clear-groups', '--no-new-privs'],
        ...['--inh-caps', '--ambient-caps', '--bounding-set'].map((flag) => `${flag}=${BIND_CAPABILITY}`),
        ...[
          '--',
          'prlimit',
          `--nofile=${String(openFilesLimit())}`,
          ...withoutCoreDumps([program]),
          '-W',
          '-S',
          `unix@${MASTER_SOCKET}`,
          '-f',
          CONFIG_FILE,
        ],
      ],
      { stdio: ['ignore', ...logs], detached: true, cwd: directory, env: { PATH: SYSTEM_PATH } },
    );
    logs.forEach((fd) => closeSync(fd));
    child.on('error', () => undefined).unref();
    if (child.pid === undefined) {
      throw new SwarmError('failed_precondition', 'cannot run setpriv; install the package util-linux');
    }
    adopt(child.pid);
    writePidFile(join(directory, PID_FILE), recordProcess(child.pid));
    await this.#waitForWorker(undefined, logOffset);
  }

  /**
   * Starts a new worker with the current files. It takes over the listening sockets, and the old one finishes its
   * connections. After a failure, the old worker keeps serving.
   * @throws SwarmError `failed_precondition` with HAProxy's own message.
   */
  async reload(): Promise<void> {
    await this.waitForMaster();
    const before = await this.#api.workerPid();
    const logOffset = this.#logSize();
    this.#signal('SIGUSR2');
    await this.#waitForWorker(before, logOffset);
  }

  /** The workers hold the ports, and can outlive a master that gets the signal during a reload. */
  stop(): Promise<void> {
    return stopProcessGroup(join(this.#files.directory, PID_FILE));
  }

  /** The master executes itself again after it has started a worker, and a signal in that moment can end it. */
  async waitForMaster(): Promise<void> {
    const responds = async (): Promise<boolean> =>
      (await this.master.send('show proc; quit').catch(() => '')).includes('master');
    await pollUntil(responds, { timeoutMs: SIGNAL_TIMEOUT_MS, intervalMs: POLL_MS });
  }

  #signal(signal: NodeJS.Signals): void {
    const { pid } = this;
    if (pid !== undefined) {
      process.kill(pid, signal);
    }
  }

  #logSize(): number {
    return statSync(this.#files.errorLog, { throwIfNoEntry: false })?.size ?? 0;
  }

  async #waitForWorker(before: number | undefined, logOffset: number): Promise<void> {
    const output = (): string =>
      Buffer.from(readFileOrEmpty(this.#files.errorLog)).subarray(logOffset).toString();
    // The old worker can still respond after the new one has, so the first new PID decides.
    let hasNewWorker = false;
    const isReady = async (): Promise<boolean> =>
      (hasNewWorker ||= ((await this.#api.workerPid()) ?? before) !== before);
    const hasFailed = (): boolean => this.pid === undefined || RELOAD_FAILED.test(output());
    await pollUntil(async () => (await isReady()) || hasFailed(), {
      timeoutMs: START_TIMEOUT_MS,
      intervalMs: POLL_MS,
    });
    if (!(await isReady())) {
      throw new SwarmError('failed_precondition', failureIn(output()));
    }
  }
}

/** Returns HAProxy's first alert without its PID, so that the same failure gives the same node condition. */
function failureIn(output: string): string {
  const alert =
    /^\[ALERT\](?!.*has no server)[^:]*: *(.*(?:\n(?!\[).*)*)/m.exec(output)?.[1] ??
    output.trim().split('\n').at(-1) ??
    '';
  return alert === '' ? 'HAProxy did not start' : alert.trim().replace(/\s+/g, ' ').slice(0, 500);
}
