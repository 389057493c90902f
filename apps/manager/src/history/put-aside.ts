import type { Database } from './database.ts';
import { sql } from './sql.ts';

/** Rows that are renumbered in one statement. */
const ROWS_MAX = 5000;
/** Numbers from here on are given to no record when it is made. */
const SEQ_MIN = 1_000_000;

/**
 * A cluster that was restored goes on after the log index of its backup, and a database that outlived the old cluster has records of
 * later ones. They make room: what was done and happened stays, right after the backup's last record; versions of services and
 * stacks that came later are no longer known to the cluster and go. The next projector begins anew.
 */
export async function putAside(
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
    // One that the backup has as well may have been changed since: whatever is known of it takes its place.
    sql`UPDATE service_revision SET log_index = 0 WHERE cluster_id = ${clusterId} AND log_index > ${logIndex}`,
    sql`DELETE FROM stack_revision WHERE cluster_id = ${clusterId} AND log_index > ${logIndex}`,
    sql`DELETE FROM projection_cursor WHERE cluster_id = ${clusterId}`,
  ]);
}
