import { existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { spawn } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';

import { readFileOrEmpty } from '../../process/optional-files.ts';
import { readPidFile, recordProcess, writePidFile } from '../../process/process-record.ts';
import { GUARD_SCRIPT } from './guard-script.ts';
import type { LeaseGuard } from './lease-guard.ts';

export interface ProcessGuardOptions {
  /** It must not survive a reboot, which resets the clock. It gets one subdirectory for each task. */
  readonly directory: string;
  /** Moves a process out of swarmd's service cgroup. */
  readonly adopt: (pid: number) => void;
  readonly log: Pick<Logger, 'warn'>;
}

/** Supervises each container with a detached process, which reads its deadline from a file. */
export class ProcessGuard implements LeaseGuard {
  readonly #options: ProcessGuardOptions;

  constructor(options: ProcessGuardOptions) {
    this.#options = options;
  }

  /** Reads `CLOCK_BOOTTIME` from the same file as the guard process. */
  nowMs(): number {
    return Math.round(Number.parseFloat(readFileSync('/proc/uptime', 'latin1')) * 1000);
  }

  load(): ReadonlyMap<string, number> {
    const { directory } = this.#options;
    const taskIds = existsSync(directory) ? readdirSync(directory) : [];
    return new Map(taskIds.map((id) => [id, Number(readFileOrEmpty(this.#path(id, 'deadline')))]));
  }

  setDeadline(taskId: string, deadlineMs: number): void {
    this.#write(taskId, 'deadline', `${String(deadlineMs)}\n`);
    const cgroup = readFileOrEmpty(this.#path(taskId, 'cgroup'));
    if (readPidFile(this.#path(taskId, 'pid')) === undefined && existsSync(cgroup)) {
      this.#spawn(taskId, cgroup).then(
        () => this.#options.log.warn({ taskId }, 'restarted the lease guard of a task'),
        // The container has exited, or the next call tries again.
        () => undefined,
      );
    }
  }

  async watch(taskId: string, cgroup: string): Promise<void> {
    this.#write(taskId, 'cgroup', cgroup);
    await this.#spawn(taskId, cgroup);
  }

  hasKilled(taskId: string): boolean {
    return existsSync(this.#path(taskId, 'killed'));
  }

  release(taskId: string): void {
    // The guard process may add its marker during the removal.
    rmSync(this.#path(taskId), { recursive: true, force: true, maxRetries: 2 });
  }

  #path(taskId: string, file = ''): string {
    return join(this.#options.directory, taskId, file);
  }

  #write(taskId: string, file: string, text: string): void {
    const path = this.#path(taskId, file);
    mkdirSync(this.#path(taskId), { recursive: true, mode: 0o700 });
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
  }

  #spawn(taskId: string, cgroup: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail = (cause: string): void =>
        reject(new SwarmError('internal', `failed to start the lease guard: ${cause}`));
      const child = spawn('/bin/bash', ['-c', GUARD_SCRIPT, 'skep-lease-guard', this.#path(taskId), cgroup], {
        argv0: 'skep-lease-guard',
        cwd: '/',
        env: {},
        detached: true,
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      child.unref();
      child.once('error', (error) => fail(errorMessage(error)));
      child.stdout.once('data', () => resolve());
      child.stdout.once('close', () => fail(`it found no process in ${cgroup}`));
      if (child.pid !== undefined) {
        writePidFile(this.#path(taskId, 'pid'), recordProcess(child.pid));
        this.#options.adopt(child.pid);
      }
    });
  }
}
