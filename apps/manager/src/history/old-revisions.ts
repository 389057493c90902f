import type { Logger } from 'pino';

import type { StoredText } from '@skep/compose';
import { errorMessage } from '@skep/kernel';

import type { Statements } from './database.ts';
import { json, sql } from './sql.ts';

const BATCH = 50;

export type Clean = (source: string, variables: Readonly<Record<string, string>>) => Promise<StoredText>;

interface Row {
  readonly cluster_id: string;
  readonly stack_id: string;
  readonly revision: number;
  readonly source: string;
  readonly variables: Record<string, string> | null;
}

/**
 * Takes the secrets out of the texts of stacks that earlier versions wrote, and out of the files of the database.
 * Answers how many revisions had any.
 */
export async function cleanRevisions(
  database: Statements,
  { clean, logger }: { readonly clean: Clean; readonly logger: Logger },
): Promise<number> {
  let count = 0;
  let last: Pick<Row, 'cluster_id' | 'stack_id' | 'revision'> = { cluster_id: '', stack_id: '', revision: 0 };
  for (;;) {
    const rows = await database.rows<Row>(sql`
      SELECT cluster_id, stack_id, revision, source, variables FROM stack_revision
      WHERE (source LIKE '%secrets%' OR variables <> '{}'::jsonb)
        AND (cluster_id, stack_id, revision) > (${last.cluster_id}, ${last.stack_id}, ${last.revision})
      ORDER BY cluster_id, stack_id, revision LIMIT ${BATCH}`);
    for (const row of rows) {
      count += await cleanRow(database, row, clean);
    }
    const end = rows.at(-1);
    if (end === undefined) {
      break;
    }
    last = end;
  }
  if (count > 0) {
    await forgetOldRows(database, logger);
    logger.info({ revisions: count }, 'secrets taken out of old texts of stacks');
  }
  return count;
}

async function cleanRow(database: Statements, row: Row, clean: Clean): Promise<0 | 1> {
  const stored = await clean(row.source, row.variables ?? {});
  const isSame =
    stored.source === row.source &&
    Object.entries(row.variables ?? {}).every(([name, text]) => stored.variables[name] === text);
  if (isSame) {
    return 0;
  }
  await database.rows(sql`
    UPDATE stack_revision SET source = ${stored.source}, variables = ${json(stored.variables)}::jsonb
    WHERE cluster_id = ${row.cluster_id} AND stack_id = ${row.stack_id} AND revision = ${row.revision}`);
  return 1;
}

/** PostgreSQL keeps what was overwritten in the table's file and in its log until both are written anew. */
async function forgetOldRows(database: Statements, logger: Logger): Promise<void> {
  for (const statement of ['VACUUM FULL stack_revision', 'SELECT pg_switch_wal()::text', 'CHECKPOINT']) {
    try {
      await database.rows({ text: statement, values: [] });
    } catch (error: unknown) {
      // A server of one's own may not allow it; its own vacuum does it in time.
      logger.warn({ statement, reason: errorMessage(error) }, 'old texts of stacks are not yet overwritten');
    }
  }
}
