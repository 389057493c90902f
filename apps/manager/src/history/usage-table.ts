/**
 * Created on first use instead of by a migration: an older manager accepts an extra table, but rejects a database with
 * an unknown migration. The lock serializes concurrent creation.
 */
export const CREATE_USAGE_TABLE = `DO $$ BEGIN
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
END $$`;
