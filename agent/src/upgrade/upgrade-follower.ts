import { appendFileSync, existsSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { removeTreeSync, sha256OfFile, syncFile } from '@skep/io/fs';
import { defined, errorMessage, SwarmError } from '@skep/kernel';
import type { UpgradeOrder, UpgradePackage, UpgradeReport } from '@skep/model';
import type { RpcConnection } from '@skep/wire';
import type { Logger } from 'pino';

import { assertFreeSpace, type Installer } from './installer.ts';

const POLL_MS = 1_500;
/** Errors caused by a failover or a withdrawn order, not by the package. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'permission_denied']);
/** Suffix of the marker for a complete package that passed the check. */
const READY = '.ready';

type LeaderConnection = Pick<RpcConnection, 'call' | 'close'>;

export interface UpgradeFollowerPorts {
  /** A directory that only root can access. */
  readonly directory: string;
  readonly installer: Pick<Installer, 'check' | 'start' | 'last'>;
  readonly connect: () => LeaderConnection;
  readonly log: Pick<Logger, 'info' | 'warn' | 'debug'>;
  readonly pollMs?: number;
}

/**
 * Runs this node's part of a cluster upgrade. The leader triggers it, and it polls for orders until the upgrade ends.
 * After a lost connection, the leader triggers it again.
 */
export class UpgradeFollower {
  readonly #ports: UpgradeFollowerPorts;
  readonly #stopped = new AbortController();
  #isRunning = false;
  #problem: UpgradeReport['problem'];

  constructor(ports: UpgradeFollowerPorts) {
    this.#ports = ports;
  }

  /** Starts polling for orders, unless it is already running. */
  trigger(): void {
    if (!this.#isRunning && !this.#stopped.signal.aborted) {
      this.#isRunning = true;
      void this.#run().finally(() => {
        this.#isRunning = false;
      });
    }
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #run(): Promise<void> {
    const { connect, log, pollMs = POLL_MS } = this.#ports;
    const { signal } = this.#stopped;
    const leader = connect();
    const nextOrder = async (): Promise<UpgradeOrder> =>
      (await leader.call('reportUpgrade', { report: await this.#report() })).order;
    try {
      let order = await nextOrder();
      while (!signal.aborted && order.do !== 'end') {
        await this.#execute(order, leader);
        await delay(pollMs, undefined, { signal });
        order = await nextOrder();
      }
      if (order.do === 'end') {
        this.#cleanUp();
      }
    } catch (error) {
      if (!signal.aborted) {
        log.debug({ err: errorMessage(error) }, 'lost the connection to the leader during an upgrade');
      }
    } finally {
      leader.close();
    }
  }

  /** Keeps the packages while an installation is still running, for example after a cancellation. */
  #cleanUp(): void {
    this.#problem = undefined;
    if (this.#ports.installer.last()?.isRunning !== true) {
      removeTreeSync(this.#packages);
    }
  }

  get #packages(): string {
    return join(this.#ports.directory, 'packages');
  }

  #pathOf({ digest, kind }: UpgradePackage): string {
    return join(this.#packages, `${digest}.${kind}`);
  }

  async #report(): Promise<UpgradeReport> {
    const names = existsSync(this.#packages) ? await readdir(this.#packages) : [];
    const ready = names.filter((name) => name.endsWith(READY)).map((name) => name.slice(0, -READY.length));
    const installation = this.#ports.installer.last();
    return defined({ holds: ready, problem: this.#problem, installation });
  }

  async #execute(order: UpgradeOrder, leader: LeaderConnection): Promise<void> {
    const { installer, log } = this.#ports;
    if (order.do === 'fetch') {
      await this.#fetch(order.package, leader);
      return;
    }
    // The leader has seen the error. Clear it so that the next fetch retries.
    this.#problem = undefined;
    if (order.do === 'install' && installer.start(this.#pathOf(order.package), order)) {
      log.info({ version: order.package.version }, 'installing a package for the cluster upgrade');
    }
  }

  /** Downloads and checks a package. Package errors go into the next report, and connection errors are rethrown. */
  async #fetch(requested: UpgradePackage, leader: LeaderConnection): Promise<void> {
    const ready = join(this.#packages, `${requested.digest}${READY}`);
    if (existsSync(ready) || this.#problem?.digest === requested.digest) {
      return;
    }
    const path = this.#pathOf(requested);
    const partialPath = `${path}.part`;
    try {
      mkdirSync(this.#packages, { recursive: true, mode: 0o700 });
      assertFreeSpace(this.#packages, requested.sizeBytes);
      await this.#download(requested, partialPath, leader);
      await syncFile(partialPath);
      renameSync(partialPath, path);
      await this.#ports.installer.check(path, requested);
      writeFileSync(ready, '');
    } catch (error) {
      if (error instanceof SwarmError && TRANSIENT_CODES.has(error.code)) {
        throw error;
      }
      rmSync(path, { force: true });
      this.#problem = { digest: requested.digest, message: errorMessage(error).slice(0, 2_000) };
      this.#ports.log.warn(
        { err: errorMessage(error) },
        'the upgrade package cannot be installed on this node',
      );
    }
  }

  /** Resumes a partial download. */
  async #download(
    { digest, sizeBytes }: UpgradePackage,
    partialPath: string,
    leader: LeaderConnection,
  ): Promise<void> {
    for (;;) {
      const offset = statSync(partialPath, { throwIfNoEntry: false })?.size ?? 0;
      const data =
        offset < sizeBytes ? (await leader.call('readPackage', { digest, offset })).data : new Uint8Array();
      if (data.byteLength === 0) {
        break;
      }
      appendFileSync(partialPath, data);
    }
    if ((await sha256OfFile(partialPath)) !== digest) {
      rmSync(partialPath, { force: true });
      throw new SwarmError('data_loss', 'the downloaded package is corrupt');
    }
  }
}
