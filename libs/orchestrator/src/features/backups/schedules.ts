import { isFromFuture } from '@skep/kernel';
import {
  formatBackupDestination,
  type BackupDestinationSpec,
  type BackupPlan,
  type BackupRecord,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

/** Delay before a drill that could not run is retried. */
const DRILL_RETRY_MS = 3_600_000;

/** What a backup covers. Without a field, it is a backup of the cluster. */
export type BackupScope = Pick<BackupRecord, 'stack' | 'onlyVolumes'>;

/** The schedule of the cluster, or of one stack. */
export type BackupSchedule = Pick<BackupPlan, 'timing' | 'keep' | 'createdAtMs' | 'lastDrill'> &
  Pick<BackupScope, 'stack'>;

/** All backups of named volumes count as one scope. */
export function isSameScope(one: BackupScope, other: BackupScope): boolean {
  return one.stack === other.stack && (one.onlyVolumes === undefined) === (other.onlyVolumes === undefined);
}

/** A stack of `docker stack deploy` can consist of services alone. */
export function stackExists(tx: ReadTx, stack: string): boolean {
  return tx.byName('stack', stack) !== undefined || tx.find('service', 'stack', stack).length > 0;
}

/** The cluster's schedule, and those of the stacks that exist. */
export function activeSchedules(tx: ReadTx, plan: BackupPlan): BackupSchedule[] {
  return [plan, ...(plan.stacks ?? []).filter(({ stack }) => stackExists(tx, stack))];
}

/** The destinations by their names in records, the primary one first. */
export function destinationsOf({ place, secondary }: BackupPlan): Map<string, BackupDestinationSpec> {
  return new Map(
    [place, ...(secondary ? [secondary] : [])].map((spec) => [formatBackupDestination(spec), spec]),
  );
}

export function isDrillDue(
  { drillIntervalMs }: BackupPlan,
  { lastDrill }: BackupSchedule,
  nowMs: number,
): boolean {
  if (drillIntervalMs === undefined || lastDrill === undefined) {
    return drillIntervalMs !== undefined;
  }
  const delayMs = Math.min(drillIntervalMs, lastDrill.outcome === 'inconclusive' ? DRILL_RETRY_MS : Infinity);
  return nowMs - lastDrill.atMs >= delayMs || isFromFuture(lastDrill.atMs, nowMs);
}
