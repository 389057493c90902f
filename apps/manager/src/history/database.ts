import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Pool, type ClientConfig } from 'pg';
import type { Logger } from 'pino';

import type { DependencyState } from '@skep/contract';
import { processTimers } from '@skep/io/timers';
import { SwarmError, backoffMs, errorMessage, every } from '@skep/kernel';

import { EmbeddedServer, type EmbeddedOptions } from './embedded/embedded-server.ts';
import { findMigrationsDir, readMigrations } from './migrations/prisma-migrations.ts';
import { migrateSchema } from './migrations/schema-migrations.ts';
import { isOutage } from './outage.ts';
import { connectWithConfig, open, type PostgresAddress } from './postgres-address.ts';
import { poolConfig } from './postgres-client.ts';
import type { PrismaClient } from './prisma-client.ts';
import { sql, type Statement } from './sql.ts';

export interface DatabaseOptions extends Omit<EmbeddedOptions, 'onExit'> {
  readonly mode: 'embedded' | 'external' | 'off';
  readonly url: string | undefined;
}

const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 15_000;
/** The health check interval, and the latency above which the database is reported as slow. */
const PING_MS = 5000;
const SLOW_MS = 1000;
const CONNECTIONS_MAX = 2;

/** Executes SQL statements. */
export interface Executor {
  rows<Row extends object>(statement: Statement): Promise<Row[]>;
}

/** The connections to a server, until an outage. */
interface Connections {
  readonly config: ClientConfig;
  readonly pool: Pool;
  /** Loaded on first use. */
  prisma?: Promise<PrismaClient>;
}

/**
 * Starts, migrates and monitors the history database, and restarts it when it exits. The rest of the manager works
 * without it, and callers get an error with the reason.
 *
 * Frequent operations use plain SQL: {@link rows} and {@link write}. Prisma is large, so it is loaded lazily by {@link
 * query}.
 */
export class Database implements Executor {
  readonly #options: DatabaseOptions;
  readonly #server: EmbeddedServer | undefined;
  #connections: Connections | undefined;
  #reason = 'the history database is still starting';
  readonly #closed = new AbortController();
  #retries = 0;
  #timer: NodeJS.Timeout | undefined;
  #stopPings: (() => void) | undefined;
  #isSlow = false;
  #opening: Promise<void> | undefined;
  readonly #listeners = new Set<(isUp: boolean) => void>();

  constructor(options: DatabaseOptions) {
    this.#options = options;
    if (options.mode === 'embedded') {
      this.#server = new EmbeddedServer({
        ...options,
        onExit: () => this.reconnect('the history database exited and is restarting'),
      });
    }
  }

  /** Opens the database, with retries in the background. Resolves after the first attempt, even if that failed. */
  async start(): Promise<void> {
    if (this.#options.mode === 'off') {
      this.#reason = 'this manager runs without a history database';
      return;
    }
    this.#stopPings = every(processTimers, PING_MS, () => {
      void this.#ping();
    });
    await this.#open();
  }

  async stop(): Promise<void> {
    this.#closed.abort();
    clearTimeout(this.#timer);
    this.#stopPings?.();
    await this.#opening;
    const connections = this.#connections;
    this.#connections = undefined;
    await (connections && close(connections));
    await this.#server?.stop();
  }

  get state(): DependencyState {
    if (this.#options.mode === 'off') {
      return 'off';
    }
    return this.#connections === undefined ? 'down' : this.#isSlow ? 'slow' : 'ok';
  }

  /** Why the database is unavailable. Undefined while it is available. */
  get reason(): string | undefined {
    return this.#connections === undefined ? this.#reason : undefined;
  }

  /** Runs `work` with the Prisma client. @throws SwarmError `unavailable` with the reason. */
  query<T>(work: (client: PrismaClient) => Promise<T>): Promise<T> {
    return this.#use(async (connections) => {
      connections.prisma ??= loadPrisma(connections.config);
      return work(await connections.prisma);
    });
  }

  /** Runs one statement and returns its rows. @throws SwarmError `unavailable` with the reason. */
  rows<Row extends object>(statement: Statement): Promise<Row[]> {
    return this.#use(({ pool }) => executorOf(pool).rows(statement));
  }

  /** Runs statements atomically. @throws SwarmError `unavailable` with the reason. */
  write(statements: readonly Statement[]): Promise<void> {
    return this.transaction(async (tx) => {
      for (const statement of statements) {
        await tx.rows(statement);
      }
    });
  }

  /** Runs `work` in one transaction. @throws SwarmError `unavailable` with the reason. */
  transaction<T>(work: (tx: Executor) => Promise<T>): Promise<T> {
    return this.#use(async ({ pool }) => {
      const client = await pool.connect();
      let isDone = false;
      try {
        await client.query('BEGIN');
        const value = await work(executorOf(client));
        await client.query('COMMIT');
        isDone = true;
        return value;
      } finally {
        // After a failure the transaction is still open, so the connection is discarded.
        client.release(!isDone);
      }
    });
  }

  /**
   * Runs statements that may take long, on a dedicated connection without a time limit. `signal` closes it.
   * @throws SwarmError `unavailable` with the reason.
   */
  maintain<T>(signal: AbortSignal, work: (session: Executor) => Promise<T>): Promise<T> {
    return this.#use(async ({ config }) => {
      const { query_timeout: _client, statement_timeout: _server, ...unlimited } = config;
      const client = await open(unlimited);
      const end = (): void => void client.end();
      signal.addEventListener('abort', end);
      try {
        signal.throwIfAborted();
        return await work(executorOf(client));
      } catch (error: unknown) {
        signal.throwIfAborted();
        throw error;
      } finally {
        signal.removeEventListener('abort', end);
        end();
      }
    });
  }

  /** Runs `work`. A broken connection counts as an outage and triggers a reconnect. */
  async #use<T>(work: (connections: Connections) => Promise<T>): Promise<T> {
    const connections = this.#connections;
    if (connections === undefined) {
      throw new SwarmError('unavailable', this.#reason, { details: { dependency: 'db' } });
    }
    try {
      return await work(connections);
    } catch (error: unknown) {
      if (isOutage(error)) {
        this.reconnect('the history database is not responding');
        throw new SwarmError('unavailable', this.#reason, { cause: error, details: { dependency: 'db' } });
      }
      throw error;
    }
  }

  /** Calls `listener` when the database goes up or down. Returns a function that unsubscribes. */
  onChange(listener: (isUp: boolean) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Closes the current connections and reconnects. */
  reconnect(reason: string): void {
    const connections = this.#connections;
    this.#connections = undefined;
    this.#reason = reason;
    if (connections !== undefined) {
      this.#options.logger.warn({ reason }, 'lost the connection to the history database');
      close(connections).catch(() => undefined);
      this.#listeners.forEach((listener) => {
        listener(false);
      });
    }
    this.#retry();
  }

  /** Detects a hung database before a request does. */
  async #ping(): Promise<void> {
    if (this.#connections === undefined) {
      return;
    }
    const startMs = performance.now();
    try {
      await this.rows(sql`SELECT 1`);
      this.#isSlow = performance.now() - startMs > SLOW_MS;
    } catch (error: unknown) {
      this.#options.logger.debug({ reason: errorMessage(error) }, 'history database ping failed');
    }
  }

  #retry(): void {
    if (this.#closed.signal.aborted || this.#opening !== undefined) {
      return;
    }
    clearTimeout(this.#timer);
    this.#timer = setTimeout(
      () => void this.#open(),
      backoffMs(this.#retries, { baseMs: RETRY_MS_MIN, maxMs: RETRY_MS_MAX }),
    );
    this.#retries += 1;
  }

  async #open(): Promise<void> {
    this.#opening ??= this.#openOnce().finally(() => {
      this.#opening = undefined;
      if (this.#connections === undefined) {
        this.#retry();
      }
    });
    await this.#opening;
  }

  async #openOnce(): Promise<void> {
    const { logger, url } = this.#options;
    try {
      await this.#server?.start(this.#closed.signal);
      const address: PostgresAddress = this.#server?.address ?? { url: url ?? '' };
      const config = await migrateAt(address, logger);
      if (this.#closed.signal.aborted) {
        return;
      }
      this.#connections = { config, pool: poolOf(config) };
      this.#retries = 0;
      logger.info({ mode: this.#options.mode }, 'history database ready');
      this.#listeners.forEach((listener) => {
        listener(true);
      });
    } catch (error: unknown) {
      this.#reason = `the history database is not available: ${withoutPassword(errorMessage(error))}`;
      logger.warn({ reason: this.#reason }, 'failed to open the history database');
    }
  }
}

function executorOf(client: Pick<Pool, 'query'>): Executor {
  return {
    rows: async <Row extends object>({ text, values }: Statement) =>
      (await client.query<Row>(text, [...values])).rows,
  };
}

function poolOf(config: ClientConfig): Pool {
  const pool = new Pool(poolConfig(config, CONNECTIONS_MAX));
  // The next query detects a lost server. The pool handles errors of idle connections only; an error on a checked-out
  // connection would crash the process.
  pool.on('error', () => undefined);
  pool.on('connect', (client) => client.on('error', () => undefined));
  return pool;
}

async function loadPrisma(config: ClientConfig): Promise<PrismaClient> {
  const { prismaFor } = await import('./prisma-client.ts');
  return prismaFor(config);
}

async function close({ pool, prisma }: Connections): Promise<void> {
  // A load failure was already reported to the caller of `query`.
  const client = await prisma?.catch(() => undefined);
  await Promise.all([client?.$disconnect(), pool.end()]);
}

/** Runs the migrations. Returns the configuration that the server accepted. */
async function migrateAt(address: PostgresAddress, logger: Logger): Promise<ClientConfig> {
  const { client, config } = await connectWithConfig(address);
  try {
    const here = dirname(fileURLToPath(import.meta.url));
    const applied = await migrateSchema(client, readMigrations(findMigrationsDir(here)));
    if (applied.length > 0) {
      logger.info({ migrations: applied }, 'history database migrated');
    }
    return config;
  } finally {
    await client.end();
  }
}

function withoutPassword(text: string): string {
  return text.replace(/(postgres(?:ql)?:\/\/[^:@\s/]*):[^@\s]*@/g, '$1:***@');
}
