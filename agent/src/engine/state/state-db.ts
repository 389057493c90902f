import { closeSync, fdatasync, fdatasyncSync, openSync } from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';

import { isDiskFull } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';

import {
  StateDatabase,
  isDatabaseFull,
  type StateDatabaseOptions,
  type StateWrite,
} from '../../process/state-database.ts';
import { DiskReserve } from './disk-reserve.ts';

const SCHEMA_VERSION = 1;
/** The WAL is checkpointed and reused after this many pages. */
const CHECKPOINT_PAGES = 256;
/** WAL space that is preallocated at open. */
const WAL_RESERVE_BYTES = 2 * 1024 * 1024;

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS objects (
    kind TEXT NOT NULL,
    id TEXT NOT NULL,
    record TEXT NOT NULL,
    PRIMARY KEY (kind, id)
  ) WITHOUT ROWID;
`;

export type ObjectKind =
  | 'container'
  | 'volume'
  | 'plugin-volume'
  | 'plugin-mount'
  | 'directory'
  | 'copy'
  | 'meta';

/** Syncs an open file on another thread. */
export type SyncFile = (fd: number, done: (error: Error | null) => void) => void;

interface PendingWrite extends StateWrite {
  /** Whether it may wait in memory while the disk is full. */
  readonly canDefer: boolean;
  readonly settle: { resolve: () => void; reject: (error: unknown) => void };
}

/**
 * Stores the engine's records as one JSON row per object, with group commit. Writes in one event loop iteration share a
 * transaction. SQLite does not sync: the WAL is synced on another thread, and all transactions that commit meanwhile
 * share the next sync. A write resolves once it is durable.
 */
export class StateDb {
  readonly #path: string;
  readonly #db: StateDatabase;
  readonly #reserve: DiskReserve;
  /** The descriptor of the WAL, opened on the first write. */
  #walFd: number | undefined;
  readonly #syncFile: SyncFile;
  #pending: PendingWrite[] = [];
  #isScheduled = false;
  /** Committed to the WAL, but not yet synced. */
  #written: PendingWrite[] = [];
  #syncing: PendingWrite[] = [];
  #isClosed = false;

  private constructor(path: string, syncFile: SyncFile, log: StateDatabaseOptions['log']) {
    this.#path = path;
    this.#syncFile = syncFile;
    this.#reserve = new DiskReserve(`${path}.reserve`);
    const configure = (db: DatabaseSync): void => {
      prepare(db, path, this.#reserve);
    };
    this.#db = new StateDatabase(path, { schema: SCHEMA, configure, log });
  }

  /** Opens or creates the database, even on a full disk. Rejects a file of a newer version. */
  static open(path: string, syncFile: SyncFile = fdatasync, log?: StateDatabaseOptions['log']): StateDb {
    return new StateDb(path, syncFile, log);
  }

  /** All records of a kind, by id. */
  load(kind: ObjectKind): ReadonlyMap<string, unknown> {
    const rows = this.#db.read('SELECT id, record FROM objects WHERE kind = ? ORDER BY id', kind);
    return new Map(rows.map((row) => [String(row['id']), JSON.parse(String(row['record'])) as unknown]));
  }

  /** Writes a record, and resolves when it is durable. Rejects on a full disk. */
  put(kind: ObjectKind, id: string, record: unknown): Promise<void> {
    return this.#enqueue(putOf(kind, id, record), false);
  }

  /** Like {@link put}, for a change that has already happened. On a full disk it resolves, and is written later. */
  update(kind: ObjectKind, id: string, record: unknown): Promise<void> {
    return this.#enqueue(putOf(kind, id, record), true);
  }

  /** Removes a record. On a full disk it resolves, and is written later. */
  remove(kind: ObjectKind, id: string): Promise<void> {
    const sql = 'DELETE FROM objects WHERE kind = ? AND id = ?';
    return this.#enqueue({ key: `${kind}/${id}`, sql, values: [kind, id] }, true);
  }

  close(): void {
    this.#flush();
    this.#isClosed = true;
    if (this.#walFd !== undefined) {
      fdatasyncSync(this.#walFd);
      if (this.#syncing.length === 0) {
        closeSync(this.#walFd);
      }
    }
    settle([...this.#syncing, ...this.#written]);
    this.#db.close();
    // Closing has just freed the WAL's space.
    this.#reserve.take();
  }

  #enqueue(write: StateWrite, canDefer: boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#pending.push({ ...write, canDefer, settle: { resolve, reject } });
      if (!this.#isScheduled) {
        this.#isScheduled = true;
        setImmediate(() => {
          this.#flush();
        });
      }
    });
  }

  #flush(): void {
    this.#isScheduled = false;
    const writes = this.#pending;
    this.#pending = [];
    if (writes.length === 0) {
      return;
    }
    try {
      this.#db.commit(writes);
    } catch (cause) {
      this.#fail(writes, cause);
      return;
    }
    this.#written.push(...writes);
    this.#sync();
  }

  #fail(writes: readonly PendingWrite[], cause: unknown): void {
    const isFull = isDatabaseFull(cause);
    const deferred = writes.filter(({ canDefer }) => canDefer && isFull);
    if (deferred.length > 0) {
      this.#db.defer(deferred, cause);
    }
    settle(deferred);
    settle(
      writes.filter(({ canDefer }) => !(canDefer && isFull)),
      cause,
    );
  }

  #sync(): void {
    if (this.#syncing.length > 0 || this.#written.length === 0 || this.#isClosed) {
      return;
    }
    this.#syncing = this.#written;
    this.#written = [];
    const log = (this.#walFd ??= openSync(`${this.#path}-wal`, 'r'));
    this.#syncFile(log, (error) => {
      const writes = this.#syncing;
      this.#syncing = [];
      if (this.#isClosed) {
        closeSync(log);
        return;
      }
      // Writes that are in the log stay there and are synced with the next ones, so they are not deferred.
      settle(writes.filter(({ canDefer }) => canDefer && isDiskFull(error)));
      settle(writes, error ?? undefined);
      this.#sync();
    });
  }
}

function settle(writes: readonly PendingWrite[], cause?: unknown): void {
  const error =
    cause === undefined
      ? undefined
      : new SwarmError('resource_exhausted', 'the engine cannot write its state to disk', { cause });
  for (const write of writes) {
    if (error === undefined) {
      write.settle.resolve();
    } else {
      write.settle.reject(error);
    }
  }
}

function putOf(kind: ObjectKind, id: string, record: unknown): StateWrite {
  return {
    key: `${kind}/${id}`,
    sql: 'INSERT OR REPLACE INTO objects (kind, id, record) VALUES (?, ?, ?)',
    values: [kind, id, JSON.stringify(record)],
  };
}

function prepare(db: DatabaseSync, path: string, reserve: DiskReserve): void {
  db.exec(`PRAGMA wal_autocheckpoint = ${String(CHECKPOINT_PAGES)}`);
  const row = db.prepare('PRAGMA user_version').get() as { user_version: number };
  if (row.user_version > SCHEMA_VERSION) {
    throw new SwarmError('failed_precondition', `${path} was written by a newer version of the engine`);
  }
  if (!reserveWal(db)) {
    reserve.release();
    reserveWal(db);
  }
  reserve.take();
}

/**
 * Preallocates space in the WAL and the database file, which SQLite never shrinks. Later writes reuse it, so that a
 * container's exit or removal can be recorded on a full disk. Returns false if the disk is already too full.
 */
function reserveWal(db: DatabaseSync): boolean {
  try {
    db.exec(SCHEMA);
    db.exec(`PRAGMA user_version = ${String(SCHEMA_VERSION)}`);
    db.prepare("INSERT OR REPLACE INTO objects (kind, id, record) VALUES ('reserve', '', ?)").run(
      ' '.repeat(WAL_RESERVE_BYTES),
    );
    db.exec("DELETE FROM objects WHERE kind = 'reserve'");
    db.exec('PRAGMA wal_checkpoint(RESTART)');
    return true;
  } catch (error: unknown) {
    if (!isDatabaseFull(error)) {
      throw error;
    }
    return false;
  }
}
