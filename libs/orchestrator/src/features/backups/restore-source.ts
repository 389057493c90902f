import { defined } from '@skep/kernel';
import { formatBackupDestination, type BackupDestinationSpec } from '@skep/model';
import type { WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';

/**
 * Makes the destination that a cluster was restored from the primary one of its schedule. It is the only one that is known to
 * work: the endpoint, credentials or directory in the restored state may have been lost with the cluster.
 */
export function adoptRestoreSource(tx: WriteTx, source: BackupDestinationSpec, env: ControlEnv): void {
  for (const { id, version: _v, createdAtMs: _c, updatedAtMs: _u, ...plan } of tx.list('backupPlan')) {
    const isSecondary =
      plan.secondary !== undefined &&
      formatBackupDestination(plan.secondary) === formatBackupDestination(source);
    const secondary = isSecondary ? plan.place : plan.secondary;
    tx.remove('backupPlan', id);
    tx.create('backupPlan', defined({ ...plan, id: env.newId(), place: source, secondary }));
  }
}
