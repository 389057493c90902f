import { SwarmError, isSwarmError } from '@skep/kernel';

import type { Database } from '../database.ts';
import { ENCRYPTED_PREFIX } from '../history-cipher.ts';
import { requestPurge } from '../plaintext-purge.ts';
import type { IndexedRecord } from '../record-rows.ts';
import { json, sql, type Statement } from '../sql.ts';
import { redactSecrets } from './03-redact-secrets.ts';
import { encryptRows } from './04-encrypt-rows.ts';
import { auditDetailCodes } from './05-audit-detail-codes.ts';
import { rollbackEvents } from './06-rollback-events.ts';
import type { DataMigration, MigrationContext, Row, TablePass } from './migration.ts';

/** In order. They follow the schema migrations, and need the key of the cluster. */
const DATA_MIGRATIONS: readonly DataMigration[] = [
  redactSecrets,
  encryptRows,
  auditDetailCodes,
  rollbackEvents,
];

type Key = readonly [string, string];
type MigratedDatabase = Pick<Database, 'rows' | 'write'>;

/** Converts the records of a backup or of the Raft log, which any release may have written. */
export async function migrateRecords(
  entries: readonly IndexedRecord[],
  context: MigrationContext,
): Promise<IndexedRecord[]> {
  const migrated: IndexedRecord[] = [];
  for (const entry of entries) {
    let { record } = entry;
    for (const { convertRecord } of DATA_MIGRATIONS) {
      record = await convertRecord(record, context);
    }
    migrated.push({ ...entry, record });
  }
  return migrated;
}

/**
 * Runs the pending data migrations on the rows of a cluster, and yields after each page. A migration is recorded after its
 * last page, so it restarts after a crash. Several managers can run it at the same time.
 *
 * The record is a row of `projection_cursor`, which the previous release ignores. A table of its own would keep that
 * release from converting the database to another major version of PostgreSQL.
 */
export async function* migrateRows(
  database: MigratedDatabase,
  clusterId: string,
  context: MigrationContext,
): AsyncGenerator<void, void, void> {
  for (const { name, passes } of DATA_MIGRATIONS) {
    const key = recordKey(clusterId, name);
    if (await isRecorded(database, key)) {
      continue;
    }
    for (const pass of passes) {
      let before: Key | undefined;
      do {
        before = await convertPage(database, { clusterId, pass, before }, context);
        yield;
      } while (before !== undefined);
    }
    await database.write([
      sql`
        INSERT INTO projection_cursor (cluster_id, log_index, seq, updated_at) VALUES (${key}, 0, 0, now())
        ON CONFLICT DO NOTHING`,
    ]);
  }
}

/** @throws SwarmError `unavailable` for the stored Compose file of a revision that may still contain secrets. */
export async function assertRedacted(
  database: MigratedDatabase,
  clusterId: string,
  source: string,
): Promise<void> {
  if (
    !source.startsWith(ENCRYPTED_PREFIX) &&
    !(await isRecorded(database, recordKey(clusterId, redactSecrets.name)))
  ) {
    throw new SwarmError('unavailable', 'the history database is being migrated; try again in a moment');
  }
}

function recordKey(clusterId: string, name: string): string {
  return `${clusterId}/migration/${name}`;
}

async function isRecorded(database: MigratedDatabase, key: string): Promise<boolean> {
  return (await database.rows(sql`SELECT FROM projection_cursor WHERE cluster_id = ${key}`)).length > 0;
}

interface Page {
  readonly clusterId: string;
  readonly pass: TablePass;
  /** The page holds the highest keys below this one. */
  readonly before: Key | undefined;
}

/** Returns the lowest key of the page, or undefined at the end of the table. */
async function convertPage(
  database: MigratedDatabase,
  { clusterId, pass, before }: Page,
  context: MigrationContext,
): Promise<Key | undefined> {
  const { table, columns, filter, page } = pass;
  const [first, second] = pass.key;
  const key = `${first}, ${second}`;
  const descending = `ORDER BY ${first} DESC, ${second} DESC`;
  const range = `FROM ${table} WHERE cluster_id = $1 ${before === undefined ? '' : `AND (${key}) < ($2, $3)`}`;
  const values = [clusterId, ...(before ?? [])];
  const [last] = await database.rows<Row>({
    text: `SELECT ${key} ${range} ${descending} OFFSET ${String(page - 1)} LIMIT 1`,
    values,
  });
  const end: Key | undefined = last && [String(last[first]), String(last[second])];
  const next = values.length + 1;
  const above = end === undefined ? '' : `AND (${key}) >= ($${String(next)}, $${String(next + 1)})`;
  const rows = await database.rows<Row>({
    text: `SELECT ${key}, ${columns.join(', ')}, ${digestOf(pass, table)} AS digest ${range} ${above} AND (${filter})`,
    values: [...values, ...(end ?? [])],
  });
  const converted: Row[] = [];
  for (const row of rows) {
    converted.push(...(await convertIfIntact(row, pass, context)));
  }
  if (converted.length > 0) {
    await database.write([
      update(clusterId, pass, converted),
      ...(pass.needsPurge ? [requestPurge(clusterId)] : []),
    ]);
  }
  return end;
}

/** A damaged row stays as it is, and must not block the others. */
async function convertIfIntact(row: Row, pass: TablePass, context: MigrationContext): Promise<Row[]> {
  try {
    const converted = await pass.convert(row, context);
    return converted === undefined ? [] : [converted];
  } catch (error: unknown) {
    if (isSwarmError(error, 'data_loss')) {
      return [];
    }
    throw error;
  }
}

function digestOf({ columns }: TablePass, table: string): string {
  return `encode(sha256(convert_to(ROW(${columns.map((name) => `${table}.${name}`).join(', ')})::text, 'UTF8')), 'hex')`;
}

/** Skips a row that has changed since it was read: another manager has converted or replaced it. */
function update(clusterId: string, pass: TablePass, rows: readonly Row[]): Statement {
  const { table, key, columns } = pass;
  return {
    text: `
      UPDATE ${table} AS target SET ${columns.map((column) => `${column} = given.${column}`).join(', ')}
      FROM jsonb_array_elements($2::jsonb) AS element, jsonb_populate_record(NULL::${table}, element) AS given
      WHERE target.cluster_id = $1 AND ${key.map((column) => `target.${column} = given.${column}`).join(' AND ')}
        AND ${digestOf(pass, 'target')} = element->>'digest'`,
    values: [clusterId, json(rows)],
  };
}
