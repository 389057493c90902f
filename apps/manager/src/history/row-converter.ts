import { isSwarmError } from '@skep/kernel';

import type { Database, Executor } from './database.ts';
import type { HistoryEncryption } from './encryption-policy.ts';
import { ENCRYPTED_PREFIX } from './history-cipher.ts';
import { requestPurge } from './plaintext-purge.ts';
import { json, type Statement } from './sql.ts';

interface Table {
  readonly name: string;
  /** The primary key after `cluster_id`. */
  readonly key: readonly [string, string];
  /** The sensitive columns. */
  readonly columns: readonly string[];
  /** SQL for the text that shows whether a row is encrypted; NULL when the row has nothing sensitive. */
  readonly probe: string;
  /** Rows per step; compose files can be large. */
  readonly page: number;
}

type Key = readonly [string, string];
type Row = Record<string, unknown>;

const BY_LOG = { key: ['log_index', 'seq'] } as const;

/** Revisions come first: they hold the most sensitive values, and an older version needs them most. */
const TABLES: readonly Table[] = [
  {
    name: 'stack_revision',
    key: ['stack_id', 'revision'],
    columns: ['source', 'variables', 'message'],
    probe: 'source',
    page: 20,
  },
  {
    name: 'service_revision',
    key: ['service_id', 'revision'],
    columns: ['spec', 'message'],
    probe: "coalesce(spec #>> '{labels,0}', '')",
    page: 200,
  },
  { name: 'audit_entry', ...BY_LOG, columns: ['detail'], probe: 'detail', page: 2000 },
  { name: 'cluster_event', ...BY_LOG, columns: ['message', 'attributes'], probe: 'message', page: 2000 },
];

/**
 * One pass over a cluster's rows that encrypts those in plaintext, or decrypts them before a rollback. Each step handles one
 * page in a transaction, so the pass survives crashes and several managers can run it at the same time.
 */
export class RowConverter {
  readonly #database: Pick<Database, 'transaction'>;
  readonly #clusterId: string;
  readonly #encryption: HistoryEncryption;
  #tableIndex = 0;
  #before: Key | undefined;

  constructor(database: Pick<Database, 'transaction'>, clusterId: string, encryption: HistoryEncryption) {
    this.#database = database;
    this.#clusterId = clusterId;
    this.#encryption = encryption;
  }

  /** Converts the next page. Returns false when the pass is complete. */
  async step(): Promise<boolean> {
    const table = TABLES[this.#tableIndex];
    if (table === undefined) {
      return false;
    }
    this.#before = await this.#database.transaction((tx) => this.#convertPage(tx, table));
    this.#tableIndex += this.#before === undefined ? 1 : 0;
    return true;
  }

  /** Returns the lowest key of the page, or undefined at the end of the table. */
  async #convertPage(tx: Executor, table: Table): Promise<Key | undefined> {
    const { name, columns, probe, page } = table;
    const [first, second] = table.key;
    const key = `${first}, ${second}`;
    const descending = `ORDER BY ${first} DESC, ${second} DESC`;
    const below = this.#before === undefined ? '' : `AND (${key}) < ($2, $3)`;
    const values = [this.#clusterId, ...(this.#before ?? [])];
    const keys = `SELECT ${key} FROM ${name} WHERE cluster_id = $1 ${below} ${descending}`;
    const [last] = await tx.rows<Row>({ text: `${keys} OFFSET ${String(page - 1)} LIMIT 1`, values });
    const end: Key | undefined = last && [String(last[first]), String(last[second])];
    const next = values.length + 1;
    const above = end === undefined ? '' : `AND (${key}) >= ($${String(next)}, $${String(next + 1)})`;
    const { isEncrypted } = this.#encryption;
    const rows = await tx.rows<Row>({
      text: `
        SELECT ${key}, ${columns.join(', ')} FROM ${name}
        WHERE cluster_id = $1 ${below} ${above}
          AND left(${probe}, ${String(ENCRYPTED_PREFIX.length)}) ${isEncrypted ? '<>' : '='} '${ENCRYPTED_PREFIX}'
        ${descending} FOR UPDATE`,
      values: [...values, ...(end ?? [])],
    });
    if (rows.length > 0) {
      await tx.rows(
        this.#update(
          table,
          rows.map((row) => this.#convert(row)),
        ),
      );
      if (isEncrypted) {
        await tx.rows(requestPurge(this.#clusterId));
      }
    }
    return end;
  }

  #convert(row: Row): Row {
    const { cipher, isEncrypted } = this.#encryption;
    try {
      return isEncrypted ? cipher.encrypt(row) : cipher.decrypt(row, { isStrict: true });
    } catch (error) {
      if (isSwarmError(error, 'data_loss')) {
        return row;
      }
      throw error;
    }
  }

  #update({ name, key, columns }: Table, rows: readonly Row[]): Statement {
    return {
      text: `
        UPDATE ${name} AS target SET ${columns.map((column) => `${column} = given.${column}`).join(', ')}
        FROM jsonb_populate_recordset(NULL::${name}, $2::jsonb) AS given
        WHERE target.cluster_id = $1 AND ${key.map((column) => `target.${column} = given.${column}`).join(' AND ')}`,
      values: [this.#clusterId, json(rows)],
    };
  }
}
