import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';

import { LINEARIZABLE, type ConfigView } from '@skep/contract';
import { Mutex } from '@skep/io/concurrency';
import { sleep } from '@skep/io/timers';
import { SwarmError, isSwarmError, sha256Hex, tryParseJson } from '@skep/kernel';

import { isAlive } from '../../machine/store.ts';
import { note } from '../../terminal/output.ts';
import { ignoreNotFound } from '../docker/client.ts';
import type { Migration } from './migration.ts';

/*
 * The lock of a workload is a lease in a Skep config, which its holder renews with versioned updates. A lease expires when
 * another run has seen no renewal for some time, so the clocks of the machines do not matter. It is not stored in Docker,
 * where a Compose host has no versioned objects, and an update of a service replaces its rollback spec.
 */

const LOCK_LABEL = 'skep.migrate.lock';
const RENEW_MS = 10_000;
const EXPIRY_MS = 30_000;
const POLL_MS = 1_000;
const BOOT_ID = '/proc/sys/kernel/random/boot_id';

interface Holder {
  readonly workload: string;
  readonly runId: string;
  readonly host: string;
  /** Equal for processes that see the same PIDs. */
  readonly pidScope: string;
  readonly pid: number;
  readonly renewals: number;
}

type Context = Pick<Migration, 'connection' | 'line'>;

/** Resolves if this run still has its locks, which then last for a full period. Await it before a critical change. */
export type RenewLocks = () => Promise<void>;

/**
 * Runs `work` with the locks of workloads. If another run takes one over, the process exits without any cleanup, as if it
 * had been killed. @throws SwarmError `failed_precondition` if a running command has one.
 */
export async function withLocks(
  context: Context,
  names: readonly string[],
  work: (renew: RenewLocks) => Promise<void>,
): Promise<void> {
  const leases = [...new Set(names)].map((name) => new Lease(context, name));
  try {
    const acquiring = leases.map((lease) => lease.acquire());
    await Promise.allSettled(acquiring);
    await Promise.all(acquiring);
    await work(async () => void (await Promise.all(leases.map((lease) => lease.renew()))));
  } finally {
    await Promise.allSettled(leases.map((lease) => lease.release()));
  }
}

const holderOf = (config: ConfigView | undefined): Partial<Holder> =>
  tryParseJson(config?.spec.labels?.[LOCK_LABEL] ?? '') ?? {};

const pidScope = (): string =>
  existsSync(BOOT_ID)
    ? `${readFileSync(BOOT_ID, 'utf8').trim()} ${readlinkSync('/proc/self/ns/pid')}`
    : hostname();

class Lease {
  readonly #context: Context;
  readonly #name: string;
  readonly #mutex = new Mutex();
  #holder: Holder;
  /** Set while this run has the lease. */
  #timer: NodeJS.Timeout | undefined;

  constructor(context: Context, workload: string) {
    this.#context = context;
    this.#name = `skep-migrate-lock-${sha256Hex(Buffer.from(workload)).slice(0, 16)}`;
    this.#holder = {
      workload,
      runId: randomUUID(),
      host: hostname(),
      pidScope: pidScope(),
      pid: process.pid,
      renewals: 0,
    };
  }

  async acquire(): Promise<void> {
    while (!(await this.#create()) && !(await this.#takeOver())) {
      // The holder has released it, or another run was faster.
    }
    // The next renewal retries after a failure.
    this.#timer = setInterval(() => void this.renew().catch(() => undefined), RENEW_MS);
  }

  renew(): Promise<void> {
    return this.#mutex.run(async () => {
      const config = await this.#read();
      if (config === undefined || !this.#isOwn(config) || !(await this.#write(config))) {
        note(
          `\nthis command has lost the lock of ${this.#holder.workload}; wait for the other "swarm migrate" command to end, and run it again`,
        );
        process.exit(1);
      }
    });
  }

  async release(): Promise<void> {
    if (this.#timer === undefined) {
      return;
    }
    clearInterval(this.#timer);
    await this.#mutex.run(async () => {
      const config = await this.#read();
      // A removal has no version. The renewal prevents a takeover until it is done.
      if (config !== undefined && this.#isOwn(config) && (await this.#write(config))) {
        await this.#context.connection.client.call('removeConfig', { params: { config: config.id } });
      }
    });
  }

  #create(): Promise<boolean> {
    const body = { name: this.#name, labels: this.#labels(), data: btoa('A lock of "swarm migrate".\n') };
    return succeeds(this.#context.connection.client.call('createConfig', { body }));
  }

  async #takeOver(): Promise<boolean> {
    const first = await this.#read();
    if (first === undefined) {
      return false;
    }
    const { workload } = this.#holder;
    const { host = '', pid = 0, pidScope: scope } = holderOf(first);
    const owner = `process ${String(pid)} on ${host}`;
    const hasEnded = (): boolean => scope === this.#holder.pidScope && !isAlive(pid);
    const deadlineMs = performance.now() + EXPIRY_MS;
    while (!hasEnded() && performance.now() < deadlineMs) {
      this.#context.line.show(
        `${workload}: waiting up to ${String(EXPIRY_MS / 1000)}s for the lock of ${owner} to expire`,
        workload,
      );
      await sleep(POLL_MS);
      const current = await this.#read();
      if (current === undefined || holderOf(current).runId !== holderOf(first).runId) {
        return false;
      }
      if (current.version > first.version) {
        throw new SwarmError(
          'failed_precondition',
          `${workload} is locked by another "swarm migrate" command (${owner}); wait until it ends, or stop it`,
        );
      }
    }
    return this.#write(first);
  }

  #read(): Promise<ConfigView | undefined> {
    return this.#context.connection.client
      .call('getConfig', { params: { config: this.#name }, headers: LINEARIZABLE })
      .catch(ignoreNotFound);
  }

  /** Returns false if the config has changed since it was read. */
  #write({ id, version }: ConfigView): Promise<boolean> {
    const request = { params: { config: id }, query: { version }, body: { labels: this.#labels() } };
    return succeeds(this.#context.connection.client.call('patchConfig', request));
  }

  #isOwn(config: ConfigView): boolean {
    return holderOf(config).runId === this.#holder.runId;
  }

  /** Differs on each call, so that each write gives the config a new version. */
  #labels(): Record<string, string> {
    this.#holder = { ...this.#holder, renewals: this.#holder.renewals + 1 };
    return { [LOCK_LABEL]: JSON.stringify(this.#holder) };
  }
}

/** Returns false if a write lost a race. */
async function succeeds(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    if (isSwarmError(error) && ['name_conflict', 'version_conflict', 'not_found'].includes(error.code)) {
      return false;
    }
    throw error;
  }
}
