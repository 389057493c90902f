import type { BackupState, DataClock } from '@skep/model';
import { backupErrorOf, backupTimeOf, damageOf, missingBackupParts } from '@skep/orchestrator';

import type { CopyId } from '../backups/archive/archive-names.ts';
import type { StoredBackup } from '../backups/archive/stored-backups.ts';

/** A volume, data directory or image in a backup. */
export interface StoredCopy extends CopyId {
  readonly format: 'chunks' | 'tar';
  readonly dataId?: string | undefined;
  readonly clock?: DataClock | undefined;
  readonly sizeBytes?: number | undefined;
  readonly damage?: string | undefined;
}

export interface BackupSummary {
  readonly name: string;
  readonly clusterId: string;
  readonly createdAtMs: number;
  /** It has only the volumes of this stack. */
  readonly stack?: string | undefined;
  /** `unknown`: no file is missing, but the cluster recorded no state. */
  readonly state: BackupState | 'unknown';
  readonly reason?: string | undefined;
  readonly copies: readonly StoredCopy[];
}

export function summarize(stored: StoredBackup, clusterId: string): BackupSummary {
  const { name: backup, stack, state, hasStatus, drill } = stored;
  const volumes = stored.copies.map(
    ({ node, name, format, dataId, clock, sizeBytes, problem }): StoredCopy => {
      const drilled = drill?.volumes.find((each) => each.node === node && each.name === name);
      const damage = problem ?? (drilled?.outcome === 'failed' ? 'it failed a drill' : undefined);
      return { kind: 'volume', backup, node, name, format, dataId, clock, sizeBytes, damage };
    },
  );
  const images = (stored.images ?? [])
    .filter(({ error, errorCode }) => error === undefined || errorCode === 'damaged')
    .map(({ name, sizeBytes, error }): StoredCopy => ({
      kind: 'image',
      backup,
      node: '',
      name,
      format: 'chunks',
      sizeBytes,
      damage: error,
    }));
  const reason = damageOf(stored) ?? backupErrorOf(stored) ?? missingBackupParts(stored).join('; ');
  return {
    name: backup,
    clusterId,
    createdAtMs: backupTimeOf(backup),
    stack,
    state: state === 'good' && !hasStatus ? 'unknown' : state,
    reason: reason === '' ? undefined : reason.replace(/^damaged: /, ''),
    copies: [...volumes, ...images],
  };
}
