import type { ControlPlane } from '@skep/controlplane';

import type { Database } from './database.ts';
import { sql } from './sql.ts';

/**
 * Deletes up to `limit` events from before a time, and returns their number. After the last batch, it deletes the
 * revisions of each removed service and stack that has no later event or revision. Revisions are numbered by counting,
 * so those of an existing service all stay.
 */
export async function removeHistoryBefore(
  {
    controlPlane,
    database,
  }: { readonly controlPlane: Pick<ControlPlane, 'status' | 'view'>; readonly database: Database },
  atMs: number,
  limit: number,
): Promise<number> {
  const { clusterId } = controlPlane.status();
  const before = new Date(atMs);
  const removed = await database.rows(sql`
    DELETE FROM cluster_event WHERE cluster_id = ${clusterId} AND (log_index, seq) IN (
      SELECT log_index, seq FROM cluster_event WHERE cluster_id = ${clusterId} AND at < ${before} LIMIT ${limit}
    ) RETURNING seq`);
  if (removed.length === limit) {
    return limit;
  }
  for (const kind of ['service', 'stack'] as const) {
    const existing = controlPlane.view((tx) => tx.list(kind).map(({ id }) => id));
    await database.rows({
      text: `
        DELETE FROM ${kind}_revision WHERE cluster_id = $1 AND ${kind}_id IN (
          SELECT ${kind}_id FROM ${kind}_revision WHERE cluster_id = $1 GROUP BY ${kind}_id HAVING max(at) < $2
          EXCEPT SELECT jsonb_array_elements_text($3::jsonb)
          EXCEPT SELECT target_id FROM cluster_event WHERE cluster_id = $1 AND target_kind = '${kind}'
        )`,
      values: [clusterId, before, JSON.stringify(existing)],
    });
  }
  return removed.length;
}
