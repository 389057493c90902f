import { closeSync, existsSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { spawn } from '@skep/io/process';
import { pollUntil } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';

import { readFileOrEmpty } from '../../process/optional-files.ts';
import { readPidFile, recordChildren, recordProcess, writePidFile } from '../../process/process-record.ts';
import { SYSTEM_PATH, stopProcessGroup } from '../daemon-process.ts';
import { CHECK_SCRIPT, keepalivedConfig, type VrrpInstance } from './keepalived-config.ts';

export const EXITED = 'keepalived exited shortly after its start';
const START_TIMEOUT_MS = 5000;
/** For addresses, raw sockets, its scheduling priority, and the group list of the check script. */
const CAPABILITIES = '-all,+net_admin,+net_raw,+sys_nice,+setgid,+setuid';

/** keepalived's parent process. It runs in its own session and outlives swarmd, which finds it again by its PID file. */
export class KeepalivedProcess {
  readonly #directory: string;
  readonly #logFile: string;

  constructor(directory: string, logFile: string) {
    this.#directory = directory;
    this.#logFile = logFile;
  }

  get pid(): number | undefined {
    return readPidFile(this.#path('keepalived.pid'))?.pid;
  }

  /** Writes the configuration. A running process reloads it if it has changed, and keeps its role. */
  configure(instance: VrrpInstance): void {
    const config = keepalivedConfig(instance, this.#path('check.sh'));
    if (readFileOrEmpty(this.#path('keepalived.conf')) === config) {
      return;
    }
    writeFileSync(this.#path('check.sh'), CHECK_SCRIPT, { mode: 0o600 });
    writeFileSync(this.#path('keepalived.conf'), config, { mode: 0o600 });
    const { pid } = this;
    if (pid !== undefined) {
      process.kill(pid, 'SIGHUP');
    }
  }

  /** @throws SwarmError `failed_precondition` if it exits at once. */
  async start(program: string, adopt: (pid: number) => void): Promise<void> {
    const [parentFile, vrrpFile] = [this.#path('parent.pid'), this.#path('vrrp.pid')];
    // keepalived does not start if another process has reused a PID in these files.
    [parentFile, vrrpFile].forEach((path) => rmSync(path, { force: true }));
    const log = openSync(this.#logFile, 'a', 0o640);
    const child = spawn(
      'setpriv',
      [
        ...['--no-new-privs', `--bounding-set=${CAPABILITIES}`, '--', program],
        ...['--vrrp', '--dont-fork', '--log-console', '--no-syslog'],
        ...[`--use-file=${this.#path('keepalived.conf')}`, `--pid=${parentFile}`, `--vrrp_pid=${vrrpFile}`],
      ],
      { stdio: ['ignore', log, log], detached: true, cwd: this.#directory, env: { PATH: SYSTEM_PATH } },
    );
    closeSync(log);
    child.on('error', () => undefined).unref();
    if (child.pid === undefined) {
      throw new SwarmError('failed_precondition', 'cannot run setpriv; install the package util-linux');
    }
    adopt(child.pid);
    writePidFile(this.#path('keepalived.pid'), recordProcess(child.pid));
    const hasSettled = (): boolean => existsSync(vrrpFile) || this.pid === undefined;
    await pollUntil(hasSettled, { timeoutMs: START_TIMEOUT_MS, intervalMs: 20 });
    if (this.pid === undefined) {
      throw new SwarmError('failed_precondition', EXITED);
    }
    // It may have forked before it was adopted.
    recordChildren(child.pid).forEach(({ pid }) => adopt(pid));
  }

  /** A holder notifies its peers before it exits, so one of them takes over at once. */
  stop(): Promise<void> {
    return stopProcessGroup(this.#path('keepalived.pid'));
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }
}
