import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite';

/**
 * A temporary SQLite database with a fixed page cache, for tables that grow with the size of a volume. SQLite creates
 * the file in `$TMPDIR` or `/var/tmp` and unlinks it at once, so a crash leaves nothing behind.
 */
export class ScratchDatabase {
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  private constructor(database: DatabaseSync) {
    this.#database = database;
  }

  static async open(schema: string): Promise<ScratchDatabase> {
    // Loaded on demand: most managers never back up a volume.
    const sqlite = await import('node:sqlite');
    const database = new sqlite.DatabaseSync('');
    database.exec(`PRAGMA journal_mode = OFF; PRAGMA cache_size = -16384; ${schema}; BEGIN`);
    return new ScratchDatabase(database);
  }

  /** Returns the ID of the last inserted row. */
  run(sql: string, ...values: SQLInputValue[]): number {
    return Number(this.#prepare(sql).run(...values).lastInsertRowid);
  }

  get(sql: string, ...values: SQLInputValue[]): unknown {
    return this.#prepare(sql).get(...values);
  }

  all(sql: string, ...values: SQLInputValue[]): unknown[] {
    return this.#prepare(sql).all(...values);
  }

  /** The same statement must not be used again until the iteration has ended. */
  iterate(sql: string, ...values: SQLInputValue[]): Iterable<unknown> {
    return this.#prepare(sql).iterate(...values);
  }

  close(): void {
    this.#database.close();
  }

  #prepare(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (statement === undefined) {
      statement = this.#database.prepare(sql);
      this.#statements.set(sql, statement);
    }
    return statement;
  }
}
