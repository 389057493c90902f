import type { Database } from './database.ts';
import { sql } from './sql.ts';

/** Rows that are renumbered in one statement. */
const ROWS_MAX = 5000;
/** Sequence numbers from this one up are reserved for renumbered rows. */
const SEQ_MIN = 1_000_000;

/**
 * Frees the log indexes after a restored backup, which the cluster reuses while a surviving database still has rows for
 * them. Audit entries and events move to just after the backup's last record. Later service and stack revisions are
 * deleted, because the cluster no longer has them. The projection cursor is reset.
 */
export async function rewindHistory(
  database: Pick<Database, 'rows' | 'write'>,
  clusterId: string,
  logIndex: number,
): Promise<void> {
  for (const table of ['audit_entry', 'cluster_event'] as const) {
    let moved: object[];
    do {
      moved = await database.rows({
        text: `
          WITH later AS (
            SELECT log_index, seq, row_number() OVER (ORDER BY log_index, seq) AS place FROM ${table}
            WHERE cluster_id = $1 AND log_index > $2 ORDER BY log_index, seq LIMIT $3
          ), used AS (
            SELECT greatest(max(seq) + 1, $4) AS seq FROM ${table} WHERE cluster_id = $1 AND log_index = $2
          )
          UPDATE ${table} AS entry SET log_index = $2, seq = used.seq + later.place - 1 FROM later, used
          WHERE entry.cluster_id = $1 AND entry.log_index = later.log_index AND entry.seq = later.seq
          RETURNING entry.seq`,
        values: [clusterId, logIndex, ROWS_MAX, SEQ_MIN],
      });
    } while (moved.length > 0);
  }
  await database.write([
    sql`DELETE FROM service_revision WHERE cluster_id = ${clusterId} AND revision > ${logIndex}`,
    // A revision that is also in the backup may have changed since. Index 0 lets any projected record replace it.
    sql`UPDATE service_revision SET log_index = 0 WHERE cluster_id = ${clusterId} AND log_index > ${logIndex}`,
    sql`DELETE FROM stack_revision WHERE cluster_id = ${clusterId} AND log_index > ${logIndex}`,
    sql`DELETE FROM projection_cursor WHERE cluster_id = ${clusterId}`,
  ]);
}
