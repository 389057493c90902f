// The console imports this module, so it must not load zod.
import { settingValue } from '../settings/labels.ts';

export const STANDBYS_LABEL = 'skep.standbys';
export const MAX_LAG_LABEL = 'skep.failover.max-lag';
export const VOLUME_SIZE_LABEL = 'skep.volume-size';
/** On a volume that holds the writes of a former primary: the name of the volume that they were written to. */
export const DIVERGED_FROM_LABEL = 'skep.diverged-from';

export interface ReplicationSettings {
  readonly standbys: number;
  readonly maxLagMs: number;
  readonly sizeBytes: number | undefined;
}

type Labels = Readonly<Record<string, string>>;

export function replicationSettingsOf(labels: Labels = {}): ReplicationSettings {
  return {
    standbys: settingValue(labels, STANDBYS_LABEL),
    maxLagMs: settingValue(labels, MAX_LAG_LABEL),
    sizeBytes: settingValue(labels, VOLUME_SIZE_LABEL),
  };
}

/** Whether the volumes of a service with these labels belong into a volume set. */
export function wantsVolumeSet(labels: Labels | undefined): boolean {
  const { standbys, sizeBytes } = replicationSettingsOf(labels);
  return standbys > 0 || sizeBytes !== undefined;
}
