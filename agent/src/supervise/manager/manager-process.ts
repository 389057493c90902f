import { chownSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import type { Logger } from 'pino';

import { pollUntil } from '@skep/io/timers';
import { SwarmError, backoffMs, errorMessage } from '@skep/kernel';

import type { AgentConfig } from '../../config/agent-config.ts';
import {
  isProcessAlive,
  readPidFile,
  writePidFile,
  type ProcessRecord,
} from '../../process/process-record.ts';
import type { ServiceUser } from '../../process/service-user.ts';
import { listenFor } from '../address/address.ts';
import { prioritizeManager } from '../host/process-priority.ts';
import { findInaccessibleDirectory } from './directory-access.ts';
import { installedBuild, readBuild, writeBuild, type ManagerBuild } from './manager-build.ts';
import type { ManagerLauncher } from './manager-launcher.ts';

/** The startup mode of the manager. */
export type ManagerOrigin =
  | { readonly kind: 'bootstrap' }
  /** From its existing state, as the only manager. */
  | { readonly kind: 'force' }
  /** From a backup that it receives on its socket. */
  | { readonly kind: 'restore' }
  | { readonly kind: 'join'; readonly managers: readonly string[] }
  | { readonly kind: 'run' };

type ManagerSettings = Pick<
  AgentConfig,
  'dataRoot' | 'runRoot' | 'hostname' | 'consoleDir' | 'apiAddr' | 'databaseUrl' | 'hasDatabase' | 'logLevel'
>;

export interface ManagerProcessOptions extends ManagerSettings {
  readonly program: string;
  /** The installed version. */
  readonly version: string;
  readonly launcher: ManagerLauncher;
  readonly user: ServiceUser;
  readonly log: Logger;
}

export interface ManagerAddresses {
  readonly advertiseAddr: string;
  readonly listenAddr: string;
}

interface DesiredManager {
  readonly addresses: ManagerAddresses;
  origin: ManagerOrigin;
}

const ORIGIN_FLAGS: Readonly<Record<ManagerOrigin['kind'], readonly string[]>> = {
  bootstrap: ['--bootstrap'],
  force: ['--force-new-cluster'],
  restore: ['--restore'],
  join: [],
  run: [],
};

const RESTART_DELAY_MIN_MS = 200;
const RESTART_DELAY_MAX_MS = 10_000;
/** After this uptime the manager counts as healthy, and the restart backoff resets. */
const HEALTHY_AFTER_MS = 10_000;
const STOP_GRACE_MS = 15_000;
/** Startup counts as failed after this many consecutive early exits. */
const FAILED_STARTS_MAX = 3;
const WATCH_MS = 250;
const ROTATION_INTERVAL_MS = 60_000;

/**
 * Supervises the manager process of this host. The process outlives swarmd, and the next swarmd adopts it through the
 * PID file.
 */
export class ManagerProcess {
  readonly #options: ManagerProcessOptions;
  #desired: DesiredManager | undefined;
  #loop: Promise<void> | undefined;
  #record: ProcessRecord | undefined;
  /** The launch in progress, which can be slow under systemd. */
  #launching: Promise<ProcessRecord> | undefined;
  /** Number of consecutive early exits. */
  #failedStarts = 0;
  #isReplaced = false;
  #installed: ManagerBuild | undefined;

  constructor(options: ManagerProcessOptions) {
    this.#options = options;
  }

  get socketPath(): string {
    return join(this.#runDir, 'manager.sock');
  }

  get #runDir(): string {
    return join(this.#options.runRoot, 'manager');
  }

  /**
   * Whether the manager is waiting for the unlock key. It creates a marker file, so the state survives a swarmd
   * restart.
   */
  get isLocked(): boolean {
    return existsSync(join(this.#runDir, 'locked'));
  }

  get #pidFile(): string {
    return join(this.#runDir, 'manager.pid');
  }

  /** Outside the manager's directory, which the manager can write to. */
  get #buildFile(): string {
    return join(this.#options.runRoot, 'manager.build');
  }

  /** Undefined if no manager is running, or if its build was not recorded. */
  get runningBuild(): ManagerBuild | undefined {
    return this.#record === undefined ? undefined : readBuild(this.#buildFile, this.#record);
  }

  /** Whether the running manager differs from the installed build. */
  get isOutdated(): boolean {
    const { program, version } = this.#options;
    this.#installed ??= installedBuild(program, version);
    return (
      this.isSupervised &&
      this.#record !== undefined &&
      isProcessAlive(this.#record) &&
      this.runningBuild?.digest !== this.#installed.digest
    );
  }

  /** Stops the running manager, which transfers leadership, and starts the installed one. */
  async replace(readyTimeoutMs: number): Promise<void> {
    const record = this.#record;
    if (record !== undefined && this.isSupervised) {
      this.#isReplaced = true;
      await this.#terminate(record);
      await this.#waitForSuccessor(record);
      await this.waitReady(readyTimeoutMs);
    }
  }

  /** Waits until the exited process has been replaced. */
  async #waitForSuccessor(record: ProcessRecord): Promise<void> {
    while (this.isSupervised && this.#record === record) {
      await delay(25);
    }
  }

  get isSupervised(): boolean {
    return this.#desired !== undefined;
  }

  /** Starts or adopts the manager, and restarts it whenever it exits. */
  start(addresses: ManagerAddresses, origin: ManagerOrigin): void {
    this.#desired = { addresses, origin };
    this.#failedStarts = 0;
    this.#loop ??= this.#supervise();
  }

  /** Makes later restarts resume from the state on disk. */
  markInitialized(): void {
    if (this.#desired !== undefined) {
      this.#desired.origin = { kind: 'run' };
    }
  }

  /**
   * Waits until the manager accepts connections on its socket.
   * @throws SwarmError with the manager's last error: `failed_precondition` on a crash loop, `deadline_exceeded` on
   * timeout.
   */
  async waitReady(timeoutMs: number): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      if (await acceptsConnections(this.socketPath)) {
        return true;
      }
      await this.assertStarts();
      return false;
    };
    if (!(await pollUntil(isReady, { timeoutMs, intervalMs: 50 }))) {
      throw new SwarmError(
        'deadline_exceeded',
        `the manager did not start within ${String(timeoutMs / 1000)} s: ${await this.lastLogLine()}`,
      );
    }
  }

  /** Runs `action` once the manager is unlocked and serves its API. `start`, `stop` and `detach` cancel the wait. */
  whenServing(action: () => Promise<void>): void {
    const desired = this.#desired;
    const isCancelled = (): boolean => this.#desired !== desired;
    const isOver = async (): Promise<boolean> =>
      isCancelled() || ((await acceptsConnections(this.socketPath)) && !this.isLocked);
    pollUntil(isOver, { timeoutMs: Infinity, intervalMs: WATCH_MS })
      .then(() => (isCancelled() ? undefined : action()))
      .catch((error: unknown) => {
        this.#options.log.error(
          { err: errorMessage(error) },
          'failed to complete the startup of the manager',
        );
      });
  }

  /** @throws SwarmError `failed_precondition` with the reason if the manager is in a crash loop. */
  async assertStarts(): Promise<void> {
    if (this.#failedStarts >= FAILED_STARTS_MAX) {
      const { dataRoot, runRoot, user } = this.#options;
      const inaccessible =
        findInaccessibleDirectory(dataRoot, user) ?? findInaccessibleDirectory(runRoot, user);
      const reason =
        inaccessible === undefined
          ? await this.lastLogLine()
          : `user ${user.name} cannot access ${inaccessible}; run chmod o+x ${inaccessible}`;
      throw new SwarmError('failed_precondition', `the manager cannot start: ${reason}`);
    }
  }

  /** Returns the manager's last error or log line. */
  lastLogLine(): Promise<string> {
    return this.#options.launcher.exitReason();
  }

  async stop(): Promise<void> {
    this.#desired = undefined;
    const record = (await this.#launching) ?? this.#record ?? readPidFile(this.#pidFile);
    if (record !== undefined) {
      await this.#terminate(record);
    }
    await this.#loop;
    this.#loop = undefined;
    rmSync(this.#pidFile, { force: true });
    rmSync(this.socketPath, { force: true });
  }

  /**
   * Stops supervising and leaves the manager running. Waits for a launch in progress, so that the next swarmd can adopt
   * it.
   */
  async detach(): Promise<void> {
    this.#desired = undefined;
    await this.#launching;
  }

  async #terminate(record: ProcessRecord): Promise<void> {
    const signal = (name: NodeJS.Signals): void => {
      if (isProcessAlive(record)) {
        process.kill(record.pid, name);
      }
    };
    signal('SIGTERM');
    const hasExited = (): boolean => !isProcessAlive(record);
    if (!(await pollUntil(hasExited, { timeoutMs: STOP_GRACE_MS, intervalMs: 25 }))) {
      this.#options.log.warn({ pid: record.pid }, 'manager did not stop in time; killing it');
      signal('SIGKILL');
      await pollUntil(hasExited, { timeoutMs: Infinity, intervalMs: 25 });
    }
  }

  async #supervise(): Promise<void> {
    let delayMs = RESTART_DELAY_MIN_MS;
    while (this.#desired !== undefined) {
      const adopted = readPidFile(this.#pidFile);
      const startedMs = performance.now();
      this.#record = adopted ?? (await this.#launch(this.#desired));
      const { pid } = this.#record;
      this.#options.log.info(
        { pid, adopted: adopted !== undefined },
        adopted === undefined ? 'manager started' : 'adopted the running manager',
      );
      let isPrioritized = false;
      let rotatedMs = -Infinity;
      while (isProcessAlive(this.#record) && (this.isSupervised || !adopted)) {
        isPrioritized ||= prioritizeManager(pid, this.#options.log);
        if (performance.now() - rotatedMs >= ROTATION_INTERVAL_MS) {
          rotatedMs = performance.now();
          void this.#options.launcher.rotateLog?.();
        }
        await delay(WATCH_MS);
        if (!this.isSupervised) {
          break;
        }
      }
      if (!this.isSupervised) {
        return;
      }
      if (this.#isReplaced) {
        this.#isReplaced = false;
        this.#options.log.info({ pid }, 'manager stopped for an upgrade');
        continue;
      }
      const ranMs = performance.now() - startedMs;
      this.#failedStarts = ranMs > HEALTHY_AFTER_MS ? 0 : this.#failedStarts + 1;
      delayMs =
        ranMs > HEALTHY_AFTER_MS
          ? RESTART_DELAY_MIN_MS
          : backoffMs(1, { baseMs: delayMs, maxMs: RESTART_DELAY_MAX_MS });
      this.#options.log.error(
        { pid, ranMs: Math.round(ranMs), lastLogLine: await this.lastLogLine() },
        'manager exited; restarting it',
      );
      await delay(delayMs);
    }
  }

  async #launch(desired: DesiredManager): Promise<ProcessRecord> {
    this.#launching = this.#launchNow(desired);
    try {
      return await this.#launching;
    } finally {
      this.#launching = undefined;
    }
  }

  async #launchNow({ addresses, origin }: DesiredManager): Promise<ProcessRecord> {
    const { launcher, program, user, version, databaseUrl, dataRoot } = this.#options;
    this.#createDirectories();
    const record = await launcher.launch({
      program,
      user,
      environment: {
        SKEP_HELPER_HOME: user.home ?? join(dataRoot, 'home'),
        ...(databaseUrl === undefined ? {} : { DATABASE_URL: databaseUrl }),
      },
      flags: (within) => this.#flags(addresses, origin, within),
    });
    writePidFile(this.#pidFile, record);
    // An upgrade may have replaced the program since swarmd started.
    this.#installed = installedBuild(program, version);
    writeBuild(this.#buildFile, this.#installed, record);
    return record;
  }

  #flags(addresses: ManagerAddresses, origin: ManagerOrigin, within: (path: string) => string): string[] {
    const { dataRoot, runRoot, hostname, apiAddr, consoleDir, hasDatabase, logLevel } = this.#options;
    return [
      `--data-root=${dataRoot}`,
      `--run-root=${runRoot}`,
      `--hostname=${hostname}`,
      `--advertise-addr=${addresses.advertiseAddr}`,
      `--listen-addr=${addresses.listenAddr}`,
      `--api-addr=${listenFor(addresses.advertiseAddr, apiAddr)}`,
      `--log-level=${logLevel}`,
      ...(consoleDir === undefined ? [] : [`--console-dir=${within(consoleDir)}`]),
      ...(hasDatabase ? [] : ['--no-database']),
      ...ORIGIN_FLAGS[origin.kind],
      ...(origin.kind === 'join' ? origin.managers.map((manager) => `--join=${manager}`) : []),
    ];
  }

  #createDirectories(): void {
    const { dataRoot, user } = this.#options;
    for (const folder of [
      this.#runDir,
      ...['raft', 'postgres', 'home'].map((name) => join(dataRoot, name)),
    ]) {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      chownSync(folder, user.uid, user.gid);
    }
    rmSync(this.socketPath, { force: true });
  }
}

function acceptsConnections(socketPath: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(socketPath);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
