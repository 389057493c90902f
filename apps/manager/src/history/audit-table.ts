import { Inject, Injectable } from '@nestjs/common';

import type { ControlPlane } from '@skep/controlplane';
import type { AuditPosition } from '@skep/model';

import { CONTROL_PLANE, DATABASE } from '../core/tokens.ts';
import { AUDIT_COLUMNS, auditOfRow, type AuditRow, type IndexedAudit } from './audit-rows.ts';
import { historyCipherOf } from './cluster-cipher.ts';
import type { Database } from './database.ts';
import { sql } from './sql.ts';

/** Small enough that hashing a page does not delay heartbeats. */
const PAGE_ROWS = 200;

/** Reads and deletes ranges of the audit log in this manager's database. */
@Injectable()
export class AuditTable {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: Pick<ControlPlane, 'status' | 'view'>,
    @Inject(DATABASE) private readonly database: Database,
  ) {}

  /** Returns the entries after a position, oldest first, or none if this manager runs without a database. */
  async after({ logIndex, seq }: AuditPosition, limit: number): Promise<IndexedAudit[]> {
    const clause = 'AND (log_index, seq) > ($2, $3) ORDER BY log_index, seq LIMIT $4';
    return this.database.state === 'off'
      ? []
      : this.#decrypt(await this.#select(clause, [logIndex, seq, limit]));
  }

  /** Yields all entries, newest first. */
  async *newestFirst(): AsyncGenerator<IndexedAudit, void, void> {
    const order = `ORDER BY log_index DESC, seq DESC LIMIT ${String(PAGE_ROWS)}`;
    let rows = await this.#select(order, []);
    for (let last = rows.at(-1); last !== undefined; last = rows.at(-1)) {
      yield* this.#decrypt(rows);
      rows = await this.#select(`AND (log_index, seq) < ($2, $3) ${order}`, [
        String(last.logIndex),
        last.seq,
      ]);
    }
  }

  /** Deletes up to `limit` entries from before a time, and returns their number. */
  async removeBefore(atMs: number, limit: number): Promise<number> {
    const { clusterId } = this.controlPlane.status();
    const removed = await this.database.rows(sql`
      DELETE FROM audit_entry WHERE cluster_id = ${clusterId} AND (log_index, seq) IN (
        SELECT log_index, seq FROM audit_entry WHERE cluster_id = ${clusterId} AND at < ${new Date(atMs)} LIMIT ${limit}
      ) RETURNING seq`);
    return removed.length;
  }

  #select(clause: string, values: readonly (string | number)[]): Promise<AuditRow[]> {
    return this.database.rows<AuditRow>({
      text: `SELECT ${AUDIT_COLUMNS} FROM audit_entry WHERE cluster_id = $1 ${clause}`,
      values: [this.controlPlane.status().clusterId, ...values],
    });
  }

  #decrypt(rows: readonly AuditRow[]): IndexedAudit[] {
    const cipher = historyCipherOf(this.controlPlane);
    return rows.map((row) => auditOfRow(row, cipher));
  }
}
