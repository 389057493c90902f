import { Inject, Injectable } from '@nestjs/common';

import type { ControlPlane } from '@skep/controlplane';
import {
  USAGE_METRICS,
  UsageSteps,
  isLatencyBucket,
  type HourlyUsage,
  type UsageArchive,
  type UsageKind,
} from '@skep/controlplane/usage-history';

import { UNFILTERED_CONTROL_PLANE, DATABASE } from '../core/tokens.ts';
import type { Database } from './database.ts';
import { json, sql } from './sql.ts';

const HOUR_MS = 3_600_000;

/** PostgreSQL archive of hourly usage. */
@Injectable()
export class UsageHours implements UsageArchive {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: Pick<ControlPlane, 'status'>,
    @Inject(DATABASE) private readonly database: Pick<Database, 'reason' | 'rows'>,
  ) {}

  isAvailable(): boolean {
    return this.database.reason === undefined;
  }

  async insert(rows: readonly HourlyUsage[]): Promise<void> {
    const { clusterId } = this.controlPlane.status();
    await this.database.rows(sql`
      INSERT INTO usage_hour (cluster_id, kind, target_id, at, figures)
      SELECT ${clusterId}, kind, "targetId", at, figures
      FROM jsonb_to_recordset(${json(rows)}::jsonb) AS part (kind text, "targetId" text, at timestamptz, figures jsonb)
      ON CONFLICT DO NOTHING`);
  }

  async removeBefore(atMs: number): Promise<void> {
    const { clusterId } = this.controlPlane.status();
    await this.database.rows(
      sql`DELETE FROM usage_hour WHERE cluster_id = ${clusterId} AND at < ${new Date(atMs)}`,
    );
  }

  /** Returns the hours that overlap the range. Without the database, all are unknown. */
  async read(
    kind: UsageKind,
    targetId: string,
    { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
  ): Promise<UsageSteps> {
    const names = USAGE_METRICS[kind];
    const first = Math.floor(fromMs / HOUR_MS);
    const count = Math.ceil(untilMs / HOUR_MS) - first;
    const hours = new UsageSteps(names.length, { first, stepMs: HOUR_MS, count });
    if (!this.isAvailable()) {
      return hours;
    }
    const { clusterId } = this.controlPlane.status();
    const [from, until] = [new Date(first * HOUR_MS), new Date(untilMs)];
    const rows = await this.database.rows<Pick<HourlyUsage, 'at' | 'figures'>>(sql`
      SELECT at, figures FROM usage_hour
      WHERE cluster_id = ${clusterId} AND kind = ${kind} AND target_id = ${targetId} AND at >= ${from} AND at < ${until}`);
    for (const { at, figures } of rows) {
      names.forEach((name, metric) => {
        const absent = isLatencyBucket(name) ? 0 : Number.NaN;
        hours.set(at.getTime() / HOUR_MS, metric, figures[name] ?? [absent, absent]);
      });
    }
    return hours;
  }
}
