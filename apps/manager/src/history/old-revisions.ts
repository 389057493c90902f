import type { Logger } from 'pino';

import type { StoredText } from '@skep/compose';

import type { Database } from './database.ts';
import { ENCRYPTED_PREFIX } from './history-cipher.ts';
import { requestPurge } from './plaintext-purge.ts';
import { json, sql, type Statement } from './sql.ts';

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
 * Removes secrets from the compose files that earlier versions stored, and requests a purge of the database's files.
 * Returns the number of changed revisions.
 */
export async function cleanRevisions(
  database: Pick<Database, 'rows' | 'write'>,
  {
    clusterId,
    clean,
    logger,
  }: { readonly clusterId: string; readonly clean: Clean; readonly logger: Logger },
): Promise<number> {
  let count = 0;
  let last: Pick<Row, 'cluster_id' | 'stack_id' | 'revision'> = { cluster_id: '', stack_id: '', revision: 0 };
  for (;;) {
    const rows = await database.rows<Row>(sql`
      SELECT cluster_id, stack_id, revision, source, variables FROM stack_revision
      WHERE (source LIKE '%secrets%' OR variables <> '{}'::jsonb)
        AND source NOT LIKE ${`${ENCRYPTED_PREFIX}%`}
        AND (cluster_id, stack_id, revision) > (${last.cluster_id}, ${last.stack_id}, ${last.revision})
      ORDER BY cluster_id, stack_id, revision LIMIT ${BATCH}`);
    for (const row of rows) {
      const update = await cleanRow(row, clean);
      if (update !== undefined) {
        await database.write([update, requestPurge(clusterId)]);
        count += 1;
      }
    }
    const end = rows.at(-1);
    if (end === undefined) {
      break;
    }
    last = end;
  }
  if (count > 0) {
    logger.info({ revisions: count }, 'removed secrets from old stack revisions');
  }
  return count;
}

async function cleanRow(row: Row, clean: Clean): Promise<Statement | undefined> {
  const stored = await clean(row.source, row.variables ?? {});
  const isSame =
    stored.source === row.source &&
    Object.entries(row.variables ?? {}).every(([name, text]) => stored.variables[name] === text);
  if (isSame) {
    return undefined;
  }
  return sql`
    UPDATE stack_revision SET source = ${stored.source}, variables = ${json(stored.variables)}::jsonb
    WHERE cluster_id = ${row.cluster_id} AND stack_id = ${row.stack_id} AND revision = ${row.revision}
      AND source NOT LIKE ${`${ENCRYPTED_PREFIX}%`}`;
}
