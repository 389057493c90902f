import { closeSync, fdatasync, fdatasyncSync, openSync } from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';

import { SwarmError } from '@skep/kernel';

import { openState } from '../../process/state-file.ts';
import { DiskReserve } from './disk-reserve.ts';

const SCHEMA_VERSION = 1;
/** After so many pages the log is written from its beginning again. */
const CHECKPOINT_PAGES = 256;
/** Room in the log that is taken from the disk at open, while there is some. */
const LOG_RESERVE_BYTES = 2 * 1024 * 1024;
const SQLITE_FULL = 13;

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS objects (
    kind TEXT NOT NULL,
    id TEXT NOT NULL,
    record TEXT NOT NULL,
    PRIMARY KEY (kind, id)
  ) WITHOUT ROWID;
`;

export type ObjectKind = 'container' | 'volume' | 'meta';

/** Brings an open file to the disk on another thread. */
export type SyncFile = (fd: number, done: (error: Error | null) => void) => void;

interface PendingWrite {
  readonly kind: ObjectKind;
  readonly id: string;
  /** Null removes. */
  readonly record: string | undefined;
  readonly settle: { resolve: () => void; reject: (error: unknown) => void };
}

/**
 * The engine's records on disk: one row of JSON per object. Writes that arrive in the same turn of the event loop share
 * one transaction; a write's promise settles when it is on the disk. SQLite itself does not wait for the disk: its log is
 * synced beside, and all transactions that are written meanwhile share the next time.
 */
export class StateDb {
  readonly #db: DatabaseSync;
  readonly #reserve: DiskReserve;
  readonly #log: number;
  readonly #syncFile: SyncFile;
  #pending: PendingWrite[] = [];
  #isScheduled = false;
  /** In SQLite's log, and perhaps not on the disk yet. */
  #written: PendingWrite[] = [];
  #syncing: PendingWrite[] = [];
  #isClosed = false;

  private constructor(db: DatabaseSync, path: string, parts: { reserve: DiskReserve; syncFile: SyncFile }) {
    this.#db = db;
    this.#log = openSync(`${path}-wal`, 'r');
    this.#reserve = parts.reserve;
    this.#syncFile = parts.syncFile;
  }

  /** Opens or makes the database file. Refuses files of a newer version. */
  static open(path: string, syncFile: SyncFile = fdatasync): StateDb {
    const reserve = new DiskReserve(`${path}.reserve`);
    let db: StateDb;
    try {
      db = StateDb.#openFile(path, { reserve, syncFile });
    } catch (error: unknown) {
      if (!isDiskFull(error)) {
        throw error;
      }
      // A full disk must not keep the engine from coming up: only it can remove what fills the disk.
      reserve.release();
      db = StateDb.#openFile(path, { reserve, syncFile });
    }
    reserve.take();
    return db;
  }

  static #openFile(path: string, parts: { reserve: DiskReserve; syncFile: SyncFile }): StateDb {
    const db = openState(path);
    try {
      StateDb.#prepare(db, path);
      return new StateDb(db, path, parts);
    } catch (error: unknown) {
      db.close();
      throw error;
    }
  }

  static #prepare(db: DatabaseSync, path: string): void {
    db.exec('PRAGMA journal_mode = WAL');
    // Both files are synced when the log is begun anew, and nothing else.
    db.exec('PRAGMA synchronous = NORMAL');
    db.exec(`PRAGMA wal_autocheckpoint = ${String(CHECKPOINT_PAGES)}`);
    const row = db.prepare('PRAGMA user_version').get() as { user_version: number };
    if (row.user_version > SCHEMA_VERSION) {
      throw new SwarmError('failed_precondition', `${path} was written by a newer version of the engine`);
    }
    db.exec(SCHEMA);
    db.exec(`PRAGMA user_version = ${String(SCHEMA_VERSION)}`);
    reserveLog(db);
  }

  /** All records of a kind, by id. */
  load(kind: ObjectKind): ReadonlyMap<string, unknown> {
    const rows = this.#db.prepare('SELECT id, record FROM objects WHERE kind = ? ORDER BY id').all(kind);
    return new Map(rows.map((row) => [String(row['id']), JSON.parse(String(row['record'])) as unknown]));
  }

  /** Writes a record; the answer settles when it lasts. */
  put(kind: ObjectKind, id: string, record: unknown): Promise<void> {
    return this.#enqueue(kind, id, JSON.stringify(record));
  }

  /** Removes a record; the answer settles when that lasts. */
  remove(kind: ObjectKind, id: string): Promise<void> {
    return this.#enqueue(kind, id, undefined);
  }

  close(): void {
    this.#flush();
    this.#isClosed = true;
    fdatasyncSync(this.#log);
    settle([...this.#syncing, ...this.#written]);
    if (this.#syncing.length === 0) {
      closeSync(this.#log);
    }
    this.#db.close();
    // SQLite has just given back the space of its log.
    this.#reserve.take();
  }

  #enqueue(kind: ObjectKind, id: string, record: string | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#pending.push({ kind, id, record, settle: { resolve, reject } });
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
      this.#db.exec('BEGIN IMMEDIATE');
      const put = this.#db.prepare('INSERT OR REPLACE INTO objects (kind, id, record) VALUES (?, ?, ?)');
      const remove = this.#db.prepare('DELETE FROM objects WHERE kind = ? AND id = ?');
      for (const { kind, id, record } of writes) {
        if (record === undefined) {
          remove.run(kind, id);
        } else {
          put.run(kind, id, record);
        }
      }
      this.#db.exec('COMMIT');
    } catch (cause) {
      this.#rollback();
      settle(writes, cause);
      return;
    }
    this.#written.push(...writes);
    this.#sync();
  }

  #sync(): void {
    if (this.#syncing.length > 0 || this.#written.length === 0 || this.#isClosed) {
      return;
    }
    this.#syncing = this.#written;
    this.#written = [];
    this.#syncFile(this.#log, (error) => {
      const writes = this.#syncing;
      this.#syncing = [];
      if (this.#isClosed) {
        closeSync(this.#log);
        return;
      }
      settle(writes, error ?? undefined);
      this.#sync();
    });
  }

  #rollback(): void {
    if (this.#db.isTransaction) {
      this.#db.exec('ROLLBACK');
    }
  }
}

function settle(writes: readonly PendingWrite[], cause?: unknown): void {
  const error =
    cause === undefined
      ? undefined
      : new SwarmError('resource_exhausted', 'the engine cannot write its state to the disk', { cause });
  for (const write of writes) {
    if (error === undefined) {
      write.settle.resolve();
    } else {
      write.settle.reject(error);
    }
  }
}

function isDiskFull(error: unknown): boolean {
  return error instanceof Error && 'errcode' in error && error.errcode === SQLITE_FULL;
}

/**
 * Makes SQLite's log and file larger than they need be: later writes overwrite that room, so that the end or removal of
 * a container can be written down although the disk has filled up meanwhile. SQLite keeps both at their size.
 */
function reserveLog(db: DatabaseSync): void {
  try {
    db.prepare("INSERT OR REPLACE INTO objects (kind, id, record) VALUES ('reserve', '', ?)").run(
      ' '.repeat(LOG_RESERVE_BYTES),
    );
    db.exec("DELETE FROM objects WHERE kind = 'reserve'");
    db.exec('PRAGMA wal_checkpoint(RESTART)');
  } catch (error: unknown) {
    if (!isDiskFull(error)) {
      throw error;
    }
  }
}
