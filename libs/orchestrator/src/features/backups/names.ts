import { utcInstant, utcTime } from './calendar.ts';

/** Every file of a cluster starts with this prefix. Clusters may share a destination, and no other file is touched. */
export function backupNamePrefix(clusterId: string): string {
  return `skep-${clusterId}-`;
}

/** The name of a state file. Names of one cluster sort by time. */
export function backupName(clusterId: string, atMs: number): string {
  const digits = utcTime(atMs).map((value) => String(value).padStart(2, '0'));
  return `${backupNamePrefix(clusterId)}${digits.slice(0, 3).join('')}T${digits.slice(3).join('')}Z.backup`;
}

/** The time in a backup's name, or 0 if there is none. */
export function backupTimeOf(name: string): number {
  const stamp = /-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.backup$/.exec(name);
  return stamp === null ? 0 : utcInstant(stamp.slice(1).map(Number));
}

/** Whether {@link backupName} can return this name. */
export function isOwnBackup(clusterId: string, name: string): boolean {
  return name === backupName(clusterId, backupTimeOf(name));
}

/**
 * A name that sorts after all existing ones, even within one second or on a leader whose clock is behind. Retention relies on
 * this order to find the newest copy of a volume.
 */
export function newBackupName(clusterId: string, nowMs: number, existing: readonly string[]): string {
  const atMs = existing.reduce((latest, name) => Math.max(latest, backupTimeOf(name) + 1000), nowMs);
  return backupName(clusterId, atMs);
}
