/**
 * Adds the columns of version 0.4.0. This is not a recorded migration: an older manager accepts extra nullable columns,
 * but rejects a database with an unknown migration, which would prevent rolling upgrades and downgrades. The check avoids
 * the table locks when the columns exist.
 */
export const ADD_COLUMNS = `DO $$ BEGIN
  PERFORM pg_advisory_xact_lock(72707371);
  IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'audit_entry'::regclass AND attname = 'chain') THEN
    ALTER TABLE audit_entry
      ADD COLUMN IF NOT EXISTS project TEXT,
      ADD COLUMN IF NOT EXISTS identity JSONB,
      ADD COLUMN IF NOT EXISTS changes TEXT,
      ADD COLUMN IF NOT EXISTS chain TEXT;
    ALTER TABLE cluster_event ADD COLUMN IF NOT EXISTS project TEXT;
  END IF;
END $$`;

/** Returns a row if {@link ADD_COLUMNS} was applied. */
export const HAS_ADDED_COLUMNS = `SELECT FROM pg_attribute WHERE attrelid = to_regclass('audit_entry') AND attname = 'chain'`;
