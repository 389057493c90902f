import { setTimeout as delay } from 'node:timers/promises';

import { DatabaseError } from 'pg';
import type { Logger } from 'pino';

import { errorMessage } from '@skep/kernel';

import type { Database, Executor } from './database.ts';
import { sql, type Statement } from './sql.ts';

const TABLES = ['stack_revision', 'service_revision', 'audit_entry', 'cluster_event'];
const INSUFFICIENT_PRIVILEGE = '42501';
const POLL_MS = 100;

/** The request is a row of `projection_cursor`, so that it survives a crash and needs no migration. */
const requestKey = (clusterId: string): string => `${clusterId}/purge`;

/** Records that the server's files hold overwritten plaintext. Run it in the transaction that overwrites the rows. */
export function requestPurge(clusterId: string): Statement {
  return sql`
    INSERT INTO projection_cursor (cluster_id, log_index, seq, updated_at) VALUES (${requestKey(clusterId)}, 1, 0, now())
    ON CONFLICT (cluster_id) DO UPDATE SET log_index = projection_cursor.log_index + 1, updated_at = now()`;
}

/**
 * Removes overwritten values from the server's files, if that was requested. PostgreSQL keeps them in dead row versions, in the
 * planner's statistics and in the write-ahead log until each is rewritten.
 */
export async function purgePlaintext(
  database: Pick<Database, 'rows' | 'maintain'>,
  clusterId: string,
  { logger, signal }: { readonly logger: Logger; readonly signal: AbortSignal },
): Promise<void> {
  const key = requestKey(clusterId);
  const [request] = await database.rows<{ readonly count: string }>(
    sql`SELECT log_index::text AS count FROM projection_cursor WHERE cluster_id = ${key}`,
  );
  if (request === undefined) {
    return;
  }
  await database.maintain(signal, async (session) => {
    const run = (text: string): Promise<void> => runIfPermitted(session, text, logger);
    await olderTransactionsEnded(session, signal);
    for (const table of TABLES) {
      await run(`VACUUM (FULL, ANALYZE) ${table}`);
    }
    await olderTransactionsEnded(session, signal);
    for (const text of [
      'VACUUM FULL pg_catalog.pg_statistic',
      'SELECT pg_switch_wal()::text',
      'CHECKPOINT',
    ]) {
      await run(text);
    }
    await session.rows(
      sql`DELETE FROM projection_cursor WHERE cluster_id = ${key} AND log_index = ${request.count}`,
    );
  });
  logger.info('plaintext removed from the files of the history database');
}

/** VACUUM FULL copies the dead row versions that an open transaction may still see. */
async function olderTransactionsEnded(session: Executor, signal: AbortSignal): Promise<void> {
  const [start] = await session.rows<{ readonly at: string }>(sql`SELECT clock_timestamp()::text AS at`);
  const older = sql`
    SELECT 1 FROM pg_stat_activity
    WHERE datname = current_database() AND xact_start < ${start?.at ?? null}::timestamptz AND pid <> pg_backend_pid()`;
  while ((await session.rows(older)).length > 0) {
    await delay(POLL_MS, undefined, { signal });
  }
}

/** A managed server reserves some statements for its operator. */
async function runIfPermitted(session: Executor, text: string, logger: Logger): Promise<void> {
  try {
    await session.rows({ text, values: [] });
  } catch (error) {
    if (!(error instanceof DatabaseError && error.code === INSUFFICIENT_PRIVILEGE)) {
      throw error;
    }
    logger.warn(
      { statement: text, reason: errorMessage(error) },
      'the database server may keep old history values in plaintext',
    );
  }
}
