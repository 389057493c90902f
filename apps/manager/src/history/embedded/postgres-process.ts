import { chownSync, existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';

import type { Logger } from 'pino';

import { runChecked, spawn, type ChildProcess } from '@skep/io/process';
import { pollUntil, processTimers, sleep } from '@skep/io/timers';
import { SwarmError, errorMessage, every } from '@skep/kernel';

import { canConnect, type SocketAddress } from '../postgres-address.ts';
import { programOf, type Installation } from './installations.ts';
import { isAlive, runningPostmaster, runsFrom, stopPostmaster, terminate } from './postmaster.ts';
import { settingFlags } from './server-settings.ts';

export interface PostgresOptions {
  readonly dataDir: string;
  /** The directory of the Unix socket. */
  readonly runDir: string;
  /** The user and group to run as if the manager is root, because PostgreSQL does not run as root. */
  readonly runAs?: { readonly uid: number; readonly gid: number };
  readonly logger: Logger;
  /** Called when the server exits unexpectedly. */
  readonly onExit: () => void;
}

const USER = 'skep';
/**
 * Trust authentication is enough: only this user can access the socket and its directory. With the C locale, the order
 * of an index does not depend on the libraries of a build.
 */
const INITDB_FLAGS = [
  '--auth=trust',
  '--encoding=UTF8',
  '--locale=C',
  '--data-checksums',
  '--no-instructions',
];
const START_MS_MAX = 30_000;
/** initdb syncs about a thousand files, which takes minutes on a slow disk. */
const INITDB_MS_MAX = 300_000;
/** A running server that does not respond for this long is restarted. */
const UNRESPONSIVE_MS = 10_000;

/** Runs PostgreSQL as a child process of the manager, with a Unix socket and fsync enabled. */
export class PostgresProcess {
  readonly #options: PostgresOptions;
  #child: ChildProcess | undefined;
  #adoptedPid: number | undefined;
  #isStopping = false;

  constructor(options: PostgresOptions) {
    this.#options = options;
  }

  get address(): SocketAddress {
    return { host: this.#options.runDir, user: USER, database: 'postgres' };
  }

  ensureDirectories(): void {
    const { dataDir, runDir } = this.#options;
    this.#ensureDirectory(dirname(dataDir), false);
    this.#ensureDirectory(dataDir, true);
    this.#ensureDirectory(runDir, true);
  }

  /**
   * Starts the server. A server orphaned by a killed manager is adopted if it runs the program of `installation`.
   * @throws SwarmError `unavailable` with the server's output.
   */
  async start(installation: Installation): Promise<void> {
    const { dataDir, logger } = this.#options;
    this.#isStopping = false;
    this.ensureDirectories();
    const pid = runningPostmaster(dataDir);
    if (pid !== undefined) {
      const isCurrent = pid === this.#child?.pid || runsFrom(pid, installation.directory);
      // A busy server may need several attempts.
      const wait = { timeoutMs: UNRESPONSIVE_MS, intervalMs: 100 };
      if (isCurrent && (await pollUntil(() => canConnect(this.address), wait))) {
        this.#adopt(pid);
        return;
      }
      logger.warn(
        { pid },
        isCurrent
          ? 'database is not responding; terminating it'
          : 'database runs a replaced program; restarting it',
      );
    }
    this.#adoptedPid = undefined;
    await stopPostmaster(dataDir);
    await this.#spawn(installation);
  }

  /** Fast shutdown: transactions are rolled back, the log is flushed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const pid = this.#child?.pid ?? this.#adoptedPid;
    if (pid !== undefined) {
      await terminate(pid);
    }
    this.#child = undefined;
    this.#adoptedPid = undefined;
  }

  #ensureDirectory(folder: string, isPrivate: boolean): void {
    const isNew = !existsSync(folder);
    mkdirSync(folder, { recursive: true, ...(isPrivate ? { mode: 0o700 } : {}) });
    const { runAs } = this.#options;
    if (runAs !== undefined && isNew && isPrivate) {
      chownSync(folder, runAs.uid, runAs.gid);
    }
  }

  /** Runs initdb in the empty data directory. */
  async create(installation: Installation): Promise<void> {
    const { dataDir, runAs } = this.#options;
    this.ensureDirectories();
    try {
      await runChecked(
        programOf(installation, 'initdb'),
        ['-D', dataDir, '-U', USER, ...INITDB_FLAGS],
        // On SIGTERM, initdb waits for its child process.
        { ...runAs, timeoutMs: INITDB_MS_MAX, killSignal: 'SIGTERM', env: childEnvironment() },
      );
    } catch (error: unknown) {
      throw new SwarmError('unavailable', `failed to create the database: ${errorMessage(error)}`, {
        cause: error,
      });
    }
  }

  async #spawn(installation: Installation): Promise<void> {
    const { dataDir, runDir, logger } = this.#options;
    const child = spawn(
      programOf(installation, 'postgres'),
      ['-D', dataDir, ...settingFlags(installation.major, runDir)],
      { ...this.#options.runAs, stdio: ['ignore', 'ignore', 'pipe'], env: childEnvironment() },
    );
    this.#child = child;
    const recentOutput: string[] = [];
    child.stderr.on('data', (chunk: Buffer) => {
      const text = chunk.toString('utf8').trim();
      recentOutput.splice(0, Math.max(0, recentOutput.length - 9));
      recentOutput.push(text);
      logger.debug({ detail: text }, 'database output');
    });
    child.on('error', (error) => recentOutput.push(error.message));
    child.on('exit', (code, signal) => {
      if (this.#child === child) {
        this.#child = undefined;
        if (!this.#isStopping) {
          logger.warn({ code, signal, detail: recentOutput.join('\n') }, 'database exited');
          this.#options.onExit();
        }
      }
    });
    const deadlineMs = performance.now() + START_MS_MAX;
    while (!(await canConnect(this.address))) {
      if (child.exitCode !== null || child.signalCode !== null || performance.now() > deadlineMs) {
        throw new SwarmError('unavailable', `the database failed to start: ${recentOutput.join(' ')}`);
      }
      await sleep(10);
    }
    logger.info({ pid: child.pid, installation: installation.directory }, 'database started');
  }

  /** Adopts a running server, unless it is the child of this object. */
  #adopt(pid: number): void {
    if (this.#child?.pid === pid) {
      return;
    }
    this.#adoptedPid = pid;
    this.#watchAdopted(pid);
    this.#options.logger.info({ pid }, 'reusing the running database process');
  }

  #watchAdopted(pid: number): void {
    const stopTimer = every(processTimers, 1000, () => {
      if (this.#adoptedPid !== pid) {
        stopTimer();
      } else if (!isAlive(pid)) {
        stopTimer();
        this.#adoptedPid = undefined;
        this.#options.logger.warn({ pid }, 'reused database process exited');
        this.#options.onExit();
      }
    });
  }
}

function childEnvironment(): NodeJS.ProcessEnv {
  return { PATH: process.env['PATH'] ?? '/usr/bin:/bin', LC_ALL: 'C', TZ: 'UTC' };
}
