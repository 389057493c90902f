import { setImmediate as nextTurn } from 'node:timers/promises';

import { Inject, Injectable } from '@nestjs/common';

import type { ControlPlane } from '@skep/controlplane';
import { USAGE_FIGURES, type UsageKind, UsageHistory, UsageSteps } from '@skep/controlplane/usage-history';

import { CONTROL_PLANE, DATABASE } from '../core/tokens.ts';
import type { Database } from './database.ts';
import { json, sql, type Statement } from './sql.ts';

const HOUR_MS = 3_600_000;
const DAY_HOURS = 24;
const KEPT_MS = 31 * DAY_HOURS * HOUR_MS;
/** The managers hear of the end of an hour one after the other. */
const SETTLED_MS = 300_000;
/** Rows made in one go and written in one statement: requests are answered in between. */
const ROWS_MAX = 500;
const KINDS = ['cluster', 'node', 'service'] as const satisfies readonly UsageKind[];

/**
 * Made on first use, and no migration: a manager of the version before goes on with a database that has one table more, but
 * refuses one with a migration that it does not know. The lock keeps two managers from making it at a time.
 */
const TABLE = `DO $$ BEGIN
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

/** PostgreSQL's code for a table that is not there. */
const NO_TABLE = '42P01';

/** Of each figure its average and its peak. */
type Figures = Readonly<Record<string, readonly [average: number, peak: number]>>;

interface Thing {
  readonly kind: (typeof KINDS)[number];
  readonly targetId: string;
}

interface Row extends Thing {
  readonly at: Date;
  readonly figures: Figures;
}

/**
 * What was used in each of the last 31 days' hours, in the database. All managers write: each may have a database of its own,
 * and where they share one, what is there already stays.
 */
@Injectable()
export class UsageHours {
  /** The last hour that this manager has written, counted from 1970. */
  #lastHour = 0;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: Pick<ControlPlane, 'status'>,
    @Inject(DATABASE) private readonly database: Pick<Database, 'reason' | 'rows'>,
  ) {}

  /** More has become known of the last day: the next time hours are written, those that are missing are as well. */
  beginAgain(): void {
    this.#lastHour = 0;
  }

  /** Writes the hours that are over, as far back as the history reaches, and removes what is too old. */
  async write(history: UsageHistory, nowMs: number): Promise<void> {
    const last = Math.floor((nowMs - SETTLED_MS) / HOUR_MS) - 1;
    if (last <= this.#lastHour || this.database.reason !== undefined) {
      return;
    }
    const { clusterId } = this.controlPlane.status();
    const things = KINDS.flatMap((kind) =>
      history.idsOf(kind).map((targetId): Thing => ({ kind, targetId })),
    );
    const whole = things.find(({ kind }) => kind === 'cluster');
    for (let hour = Math.max(this.#lastHour + 1, last - DAY_HOURS + 1); hour <= last; hour += 1) {
      const rowOfHour = (thing: Thing): Row | undefined => rowOf(history, thing, { hour, nowMs });
      // What the cluster used is known as soon as anything is.
      const isKnown = whole === undefined || rowOfHour(whole) !== undefined;
      for (let first = 0; isKnown && first < things.length; first += ROWS_MAX) {
        const rows = things.slice(first, first + ROWS_MAX).flatMap((thing) => rowOfHour(thing) ?? []);
        if (rows.length > 0) {
          const part = json(rows);
          await this.#rows(sql`
            INSERT INTO usage_hour (cluster_id, kind, target_id, at, figures)
            SELECT ${clusterId}, kind, "targetId", at, figures
            FROM jsonb_to_recordset(${part}::jsonb) AS part (kind text, "targetId" text, at timestamptz, figures jsonb)
            ON CONFLICT DO NOTHING`);
        }
        await nextTurn();
      }
      this.#lastHour = hour;
    }
    const oldest = new Date(nowMs - KEPT_MS - HOUR_MS);
    await this.#rows(sql`DELETE FROM usage_hour WHERE cluster_id = ${clusterId} AND at < ${oldest}`);
  }

  /** The hours from the one with `fromMs` to the one before `untilMs`; all unknown without the database. */
  async read(
    kind: UsageKind,
    targetId: string,
    { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
  ): Promise<UsageSteps> {
    const names = USAGE_FIGURES[kind];
    const first = Math.floor(fromMs / HOUR_MS);
    const count = Math.ceil(untilMs / HOUR_MS) - first;
    const hours = new UsageSteps(names.length, { first, stepMs: HOUR_MS, count });
    if (this.database.reason !== undefined) {
      return hours;
    }
    const { clusterId } = this.controlPlane.status();
    const [from, until] = [new Date(first * HOUR_MS), new Date(untilMs)];
    const rows = await this.#rows<Pick<Row, 'at' | 'figures'>>(sql`
      SELECT at, figures FROM usage_hour
      WHERE cluster_id = ${clusterId} AND kind = ${kind} AND target_id = ${targetId} AND at >= ${from} AND at < ${until}`);
    for (const { at, figures } of rows) {
      names.forEach((name, figure) => {
        hours.set(at.getTime() / HOUR_MS, figure, figures[name] ?? [Number.NaN, Number.NaN]);
      });
    }
    return hours;
  }

  /** The database may be another one after a while, without the table. */
  async #rows<T extends object>(statement: Statement): Promise<T[]> {
    try {
      return await this.database.rows<T>(statement);
    } catch (error: unknown) {
      if (!(error instanceof Error && 'code' in error && error.code === NO_TABLE)) {
        throw error;
      }
    }
    await this.database.rows({ text: TABLE, values: [] });
    return this.database.rows<T>(statement);
  }
}

/** Undefined when nothing is known of it in that hour. */
function rowOf(
  history: UsageHistory,
  { kind, targetId }: Thing,
  { hour, nowMs }: { readonly hour: number; readonly nowMs: number },
): Row | undefined {
  const fromMs = hour * HOUR_MS;
  const found = history.read(kind, targetId, { fromMs, untilMs: fromMs + HOUR_MS, nowMs });
  const steps = found?.merged(HOUR_MS / found.stepMs);
  const figures = USAGE_FIGURES[kind].flatMap((name, figure) => {
    const [average, peak] = [steps?.column(figure, 0)[0], steps?.column(figure, 1)[0]];
    return typeof average !== 'number' || typeof peak !== 'number'
      ? []
      : [[name, [rounded(average), rounded(peak)]] as const];
  });
  return figures.length === 0
    ? undefined
    : { kind, targetId, at: new Date(fromMs), figures: Object.fromEntries(figures) };
}

/** No more digits than are known. */
function rounded(value: number): number {
  return Number(value.toPrecision(4));
}
