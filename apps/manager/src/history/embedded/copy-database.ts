import { rm } from 'node:fs/promises';

import { escapeLiteral, type Client } from 'pg';

import { SwarmError } from '@skep/kernel';

import type { Migration } from '../migrations/prisma-migrations.ts';
import { copySchema } from '../migrations/schema-migrations.ts';
import { describeContents, describeSchema, listRelations } from './database-summary.ts';

interface CopyOptions {
  readonly from: Client;
  /** An empty database. */
  readonly to: Client;
  readonly migrations: readonly Migration[];
  /** A path that both servers can access. */
  readonly exportFile: string;
}

/**
 * Copies the history between two local servers and verifies the copy. The schema comes from the migrations, because
 * neither pg_dump nor pg_upgrade supports an older major version as the target.
 * @throws SwarmError `failed_precondition` if the copy differs from the original.
 */
export async function copyDatabase({ from, to, migrations, exportFile }: CopyOptions): Promise<void> {
  const tables = await listRelations(from, 'table');
  await copySchema(from, to, migrations);
  assertSame(await describeSchema(from), await describeSchema(to));

  // Disables triggers and foreign keys, so the order of the tables does not matter.
  await to.query('SET session_replication_role = replica');
  for (const table of tables) {
    await from.query(`COPY ${table} TO ${escapeLiteral(exportFile)}`);
    await to.query(`DELETE FROM ${table}; COPY ${table} FROM ${escapeLiteral(exportFile)}; ANALYZE ${table}`);
    await rm(exportFile);
  }
  for (const sequence of await listRelations(from, 'sequence')) {
    const { rows } = await from.query<unknown[]>({
      text: `SELECT last_value, is_called FROM ${sequence}`,
      rowMode: 'array',
    });
    await to.query('SELECT setval($1, $2, $3)', [sequence, ...rows.flat()]);
  }
  assertSame(await describeContents(from), await describeContents(to));
  // Reports a write error while the original still exists.
  await to.query('CHECKPOINT');
}

function assertSame(original: readonly string[], copy: readonly string[]): void {
  const differences = [
    ...original.filter((line) => !copy.includes(line)).map((line) => `only the original has ${line}`),
    ...copy.filter((line) => !original.includes(line)).map((line) => `only the copy has ${line}`),
  ];
  if (differences.length > 0) {
    throw new SwarmError('failed_precondition', differences.slice(0, 3).join(', '));
  }
}
