import { isFromFuture } from '@skep/kernel';

import type { Controller, ControllerPorts } from '../../consensus/leadership/controller.ts';
import { USAGE_METRICS, isLatencyBucket, type UsageKind } from './layout.ts';
import type { UsageHistory } from './usage-history.ts';
import { yieldTo, type UsageReplica } from './usage-replica.ts';

const INTERVAL_MS = 10_000;
const HOUR_MS = 3_600_000;
const DAY_HOURS = 24;
const RETENTION_MS = 31 * DAY_HOURS * HOUR_MS;
/** Rows expire only if there are samples of this age, so a clock that jumps ahead deletes nothing for that long. */
const STEADY_HOURS = 12;
/** Time for the last steps of an hour to reach every manager. */
const REPLICATION_LAG_MS = 300_000;
/** Rows that are built and inserted between two yields to the event loop. */
const ROW_BATCH_SIZE = 500;
const KINDS = ['cluster', 'node', 'service', 'route'] as const satisfies readonly UsageKind[];

interface Target {
  readonly kind: (typeof KINDS)[number];
  readonly targetId: string;
}

/** The usage of one target in the hour that starts at `at`. */
export interface HourlyUsage extends Target {
  readonly at: Date;
  /** By metric name. Empty latency buckets are omitted. */
  readonly figures: Readonly<Record<string, readonly [average: number, peak: number]>>;
}

/** Long-term store of hourly usage. Managers may share one, or each may have its own. */
export interface UsageArchive {
  isAvailable(): boolean;
  /** Leaves rows that already exist unchanged. */
  insert(rows: readonly HourlyUsage[]): Promise<void>;
  removeBefore(atMs: number): Promise<void>;
}

export interface ArchiverPorts extends Pick<ControllerPorts, 'clock' | 'timers'> {
  readonly archive: UsageArchive;
}

/** Rolls completed hours up into the archive, and enforces the retention in memory and there. It runs on every manager. */
export class UsageArchiver implements Controller {
  readonly retryMs = 10_000;
  readonly #ports: ArchiverPorts;
  readonly #replica: UsageReplica;

  constructor(ports: ArchiverPorts, replica: UsageReplica) {
    this.#ports = ports;
    this.#replica = replica;
  }

  async reconcile(): Promise<number> {
    const { clock, archive } = this.#ports;
    const replica = this.#replica;
    const nowMs = clock.nowMs();
    replica.history.prune(nowMs);
    if (isFromFuture(replica.archivedHour * HOUR_MS, nowMs)) {
      replica.markPastChanged();
    }
    const lastHour = Math.floor((nowMs - REPLICATION_LAG_MS) / HOUR_MS) - 1;
    if (replica.position.untilMs > 0 && replica.archivedHour < lastHour && archive.isAvailable()) {
      await this.#archiveUpTo(lastHour, nowMs);
      if (hasSamples(replica.history, { hour: lastHour - STEADY_HOURS, nowMs })) {
        await archive.removeBefore(nowMs - RETENTION_MS - HOUR_MS);
      }
    }
    return INTERVAL_MS;
  }

  async #archiveUpTo(lastHour: number, nowMs: number): Promise<void> {
    const replica = this.#replica;
    const targets = KINDS.flatMap((kind) =>
      replica.history.idsOf(kind).map((targetId): Target => ({ kind, targetId })),
    );
    let { archivedHour } = replica;
    for (let hour = Math.max(archivedHour + 1, lastHour - DAY_HOURS + 1); hour <= lastHour; hour += 1) {
      await this.#archiveHour(targets, (target) => rowOf(replica.history, target, { hour, nowMs }));
      if (replica.archivedHour !== archivedHour) {
        // A backfill has reset the progress. The next pass starts from the oldest hour.
        return;
      }
      archivedHour = hour;
      replica.archivedHour = hour;
    }
  }

  async #archiveHour(
    targets: readonly Target[],
    toRow: (target: Target) => HourlyUsage | undefined,
  ): Promise<void> {
    // An hour without cluster totals has no other samples either.
    const cluster = targets.find(({ kind }) => kind === 'cluster');
    if (cluster !== undefined && toRow(cluster) === undefined) {
      return;
    }
    for (let first = 0; first < targets.length; first += ROW_BATCH_SIZE) {
      const rows = targets.slice(first, first + ROW_BATCH_SIZE).flatMap((target) => toRow(target) ?? []);
      if (rows.length > 0) {
        await this.#ports.archive.insert(rows);
      }
      await yieldTo(this.#ports.timers);
    }
  }
}

function hasSamples(history: UsageHistory, time: { readonly hour: number; readonly nowMs: number }): boolean {
  return history
    .idsOf('cluster')
    .some((targetId) => rowOf(history, { kind: 'cluster', targetId }, time) !== undefined);
}

/** Returns undefined if the target has no samples in that hour. */
function rowOf(
  history: UsageHistory,
  { kind, targetId }: Target,
  { hour, nowMs }: { readonly hour: number; readonly nowMs: number },
): HourlyUsage | undefined {
  const fromMs = hour * HOUR_MS;
  const found = history.read(kind, targetId, { fromMs, untilMs: fromMs + HOUR_MS, nowMs });
  const steps = found?.merged(HOUR_MS / found.stepMs);
  const figures = USAGE_METRICS[kind].flatMap((name, figure) => {
    const [average, peak] = [steps?.column(figure, 0)[0], steps?.column(figure, 1)[0]];
    return typeof average !== 'number' || typeof peak !== 'number' || (peak === 0 && isLatencyBucket(name))
      ? []
      : [[name, [rounded(average), rounded(peak)]] as const];
  });
  return figures.length === 0
    ? undefined
    : { kind, targetId, at: new Date(fromMs), figures: Object.fromEntries(figures) };
}

/** The history stores about four significant digits. */
function rounded(value: number): number {
  return Number(value.toPrecision(4));
}
