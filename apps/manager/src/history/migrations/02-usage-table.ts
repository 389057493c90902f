import type { SchemaMigration } from './migration.ts';

/** Adds the table of hourly usage, which releases up to 0.4.0 created on first use. */
export const usageTable: SchemaMigration = {
  probe: `SELECT WHERE to_regclass('usage_hour') IS NOT NULL`,
  sql: `DO $$ BEGIN
    PERFORM pg_advisory_xact_lock(72707370);
    CREATE TABLE IF NOT EXISTS usage_hour (
      cluster_id TEXT NOT NULL,
      kind TEXT NOT NULL,
      target_id TEXT NOT NULL,
      at TIMESTAMPTZ(3) NOT NULL,
      figures JSONB NOT NULL,
      PRIMARY KEY (cluster_id, kind, target_id, at)
    );
    CREATE INDEX IF NOT EXISTS usage_hour_at ON usage_hour (cluster_id, at);
  END $$`,
};
