import type { Client } from 'pg';

import { auditColumns } from './01-audit-columns.ts';
import { usageTable } from './02-usage-table.ts';
import type { SchemaMigration } from './migration.ts';
import { migrate, type Migration } from './prisma-migrations.ts';

/**
 * The changes after those in `prisma/migrations`, in order. They are not Prisma migrations, because the previous release
 * rejects a database with an unknown one, and an upgrade can be undone.
 */
const SCHEMA_MIGRATIONS: readonly SchemaMigration[] = [auditColumns, usageTable];

/** Brings the schema up to date. Returns the names of the Prisma migrations that it applied. */
export async function migrateSchema(client: Client, migrations: readonly Migration[]): Promise<string[]> {
  const applied = await migrate(client, migrations);
  for (const step of SCHEMA_MIGRATIONS) {
    // The probe avoids the table locks of a change that was applied.
    if (!(await isApplied(client, step))) {
      await client.query(step.sql);
    }
  }
  return applied;
}

/** Applies to the empty database `to` exactly the migrations that `from` has. */
export async function copySchema(from: Client, to: Client, migrations: readonly Migration[]): Promise<void> {
  if (await isApplied(from, { probe: `SELECT WHERE to_regclass('_prisma_migrations') IS NOT NULL` })) {
    const { rows } = await from.query<{ name: string }>(
      'SELECT migration_name AS name FROM _prisma_migrations',
    );
    await migrate(
      to,
      migrations.filter(({ name }) => rows.some((row) => row.name === name)),
    );
  }
  for (const step of SCHEMA_MIGRATIONS) {
    if (await isApplied(from, step)) {
      await to.query(step.sql);
    }
  }
}

async function isApplied(client: Client, { probe }: Pick<SchemaMigration, 'probe'>): Promise<boolean> {
  return (await client.query(probe)).rowCount === 1;
}
