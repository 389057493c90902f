import { existsSync, statSync } from 'node:fs';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';

import type { Logger } from 'pino';

import { WriteRetry } from '@skep/io/write-retry';
import { errorMessage } from '@skep/kernel';

/** How long to wait for the lock. A killed swarmd may still be exiting when the next one starts. */
const LOCK_TIMEOUT_MS = 10_000;
/** SQLITE_IOERR (an exceeded quota), SQLITE_FULL and SQLITE_CANTOPEN (no free inode). */
const NO_SPACE_CODES: ReadonlySet<number> = new Set([10, 13, 14]);

/** Whether an error of SQLite can be the result of a full disk. */
export function isDatabaseFull(error: unknown): boolean {
  return error instanceof Error && 'errcode' in error && NO_SPACE_CODES.has(Number(error.errcode) & 0xff);
}

/** One statement. A later write with the same `key` makes it obsolete. */
export interface StateWrite {
  readonly key: string;
  readonly sql: string;
  readonly values?: readonly SQLInputValue[];
}

export interface StateDatabaseOptions {
  /** Idempotent statements that create the tables. */
  readonly schema: string;
  /** Configures each connection to the file. */
  readonly configure?: (database: DatabaseSync) => void;
  readonly log?: Pick<Logger, 'warn' | 'info'> | undefined;
}

/**
 * A SQLite database, exclusive to this process, that keeps working on a full disk. Writes that do not fit wait in
 * memory, in order, and are retried every second. Reads include them.
 */
export class StateDatabase {
  readonly #path: string;
  readonly #options: StateDatabaseOptions;
  readonly #deferred = new Map<string, StateWrite>();
  readonly #statements = new Map<string, StatementSync>();
  readonly #retry = new WriteRetry();
  #database: DatabaseSync;
  /** False while `#database` is a copy in memory, because the file cannot be opened for writing. */
  #isOnDisk = true;
  #hasSchema = false;

  /** @throws Error `database is locked` if another process holds the lock. */
  constructor(path: string, options: StateDatabaseOptions) {
    this.#path = path;
    this.#options = options;
    try {
      this.#database = this.#connect();
    } catch (error) {
      // A write-ahead log may hold changes that a copy of the file alone would lack.
      if (!isDatabaseFull(error) || (statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 0) {
        throw error;
      }
      this.#database = copyToMemory(path);
      this.#isOnDisk = false;
    }
    this.write([]);
  }

  /** Runs a query. The result includes the deferred writes. */
  read(sql: string, ...values: SQLInputValue[]): Record<string, unknown>[] {
    this.#database.exec('BEGIN');
    try {
      this.#apply([]);
      return this.#database.prepare(sql).all(...values);
    } finally {
      this.#rollBack();
    }
  }

  /** Commits the writes, or defers them if the disk is full. With `isDurable` the commit waits for the disk. */
  write(writes: readonly StateWrite[], options: { readonly isDurable?: boolean } = {}): void {
    try {
      // Only the timer retries, because each attempt repeats all deferred writes.
      if (this.#retry.isScheduled) {
        this.defer(writes);
      } else {
        this.commit(writes, options);
      }
    } catch (error) {
      if (!isDatabaseFull(error)) {
        throw error;
      }
      this.defer(writes, error);
    }
  }

  /** Commits the deferred writes and then these in one transaction. @throws Error if that fails; nothing is written then. */
  commit(writes: readonly StateWrite[], { isDurable = false }: { readonly isDurable?: boolean } = {}): void {
    this.#reconnect();
    const database = this.#database;
    const wasDeferred = this.#retry.isScheduled;
    try {
      if (isDurable || wasDeferred) {
        database.exec('PRAGMA synchronous = FULL');
      }
      database.exec('BEGIN IMMEDIATE');
      this.#apply(writes);
      database.exec('COMMIT');
    } finally {
      this.#rollBack();
      if (isDurable || wasDeferred) {
        database.exec('PRAGMA synchronous = NORMAL');
      }
    }
    this.#hasSchema = true;
    this.#deferred.clear();
    this.#retry.cancel();
    if (wasDeferred) {
      this.#options.log?.info({ path: this.#path }, 'wrote deferred state to disk');
    }
  }

  /** Keeps writes in memory until a commit succeeds. */
  defer(writes: readonly StateWrite[], cause?: unknown): void {
    for (const write of writes) {
      this.#deferred.delete(write.key);
      this.#deferred.set(write.key, write);
    }
    if (!this.#retry.isScheduled) {
      const err = errorMessage(cause);
      this.#options.log?.warn({ path: this.#path, err }, 'cannot write state; keeping it in memory');
      this.#retry.schedule(() => {
        this.commit([]);
      });
    }
  }

  /** Makes a last attempt to commit the deferred writes. */
  close(): void {
    try {
      if (this.#retry.isScheduled) {
        this.commit([]);
      }
    } catch (error) {
      this.#options.log?.warn(
        { path: this.#path, err: errorMessage(error) },
        'failed to write deferred state; it is lost',
      );
    }
    this.#retry.cancel();
    this.#database.close();
  }

  #connect(): DatabaseSync {
    const database = new DatabaseSync(this.#path, { timeout: LOCK_TIMEOUT_MS });
    try {
      // An exclusive lock keeps the WAL index on the heap. As a mapped `-shm` file it raises SIGBUS on a full disk.
      database.exec(
        'PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL',
      );
      // Neither an uncommitted transaction nor a sort may need the disk.
      database.exec('PRAGMA cache_spill = OFF; PRAGMA temp_store = MEMORY');
      this.#options.configure?.(database);
      return database;
    } catch (error) {
      database.close();
      throw error;
    }
  }

  #reconnect(): void {
    if (!this.#isOnDisk) {
      const database = this.#connect();
      this.#database.close();
      this.#statements.clear();
      this.#database = database;
      this.#isOnDisk = true;
    }
  }

  #apply(writes: readonly StateWrite[]): void {
    if (!this.#hasSchema) {
      this.#database.exec(this.#options.schema);
    }
    for (const { sql, values = [] } of [...this.#deferred.values(), ...writes]) {
      const statement = this.#statements.get(sql) ?? this.#database.prepare(sql);
      this.#statements.set(sql, statement);
      statement.run(...values);
    }
  }

  /** SQLite rolls back automatically after some errors, including a full disk. */
  #rollBack(): void {
    if (this.#database.isTransaction) {
      this.#database.exec('ROLLBACK');
    }
  }
}

/** Reads a database without creating any file beside it. */
function copyToMemory(path: string): DatabaseSync {
  const copy = new DatabaseSync(':memory:');
  if (existsSync(path)) {
    copy.prepare('ATTACH ? AS stored').run(`${pathToFileURL(path).href}?immutable=1`);
    for (const { name, sql } of copy
      .prepare("SELECT name, sql FROM stored.sqlite_schema WHERE type = 'table'")
      .all()) {
      copy.exec(`${String(sql)}; INSERT INTO main."${String(name)}" SELECT * FROM stored."${String(name)}"`);
    }
    copy.exec('DETACH stored');
  }
  return copy;
}
