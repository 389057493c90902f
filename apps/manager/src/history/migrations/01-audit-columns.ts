import type { SchemaMigration } from './migration.ts';

/** Adds the columns of 0.4.0: the project, the identity, the changed values and the hash chain. */
export const auditColumns: SchemaMigration = {
  probe: `SELECT FROM pg_attribute WHERE attrelid = to_regclass('audit_entry') AND attname = 'chain'`,
  sql: `DO $$ BEGIN
    PERFORM pg_advisory_xact_lock(72707371);
    ALTER TABLE audit_entry
      ADD COLUMN IF NOT EXISTS project TEXT,
      ADD COLUMN IF NOT EXISTS identity JSONB,
      ADD COLUMN IF NOT EXISTS changes TEXT,
      ADD COLUMN IF NOT EXISTS chain TEXT;
    ALTER TABLE cluster_event ADD COLUMN IF NOT EXISTS project TEXT;
  END $$`,
};
