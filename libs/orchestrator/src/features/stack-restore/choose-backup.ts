import { SwarmError } from '@skep/kernel';
import { newestData } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import type { BackedUpVolume } from '../volumes/volume-restore.ts';

/** A copy in the backup destination. Not every backup file names its stack. */
export interface StackVolumeCopy extends BackedUpVolume {
  readonly stack?: string | undefined;
  readonly revision?: number | undefined;
  readonly sizeBytes?: number | undefined;
}

/** Returns the backup with the newest data of a stack, even if it is damaged. For a stack without data, that is the last backup. */
export function newestStackBackup(tx: ReadTx, stack: string, copies: readonly StackVolumeCopy[]): string {
  const own = copies.filter((copy) =>
    copy.stack === undefined
      ? copy.clock === undefined && copy.name.startsWith(`${stack}_`)
      : copy.stack === stack,
  );
  const names =
    own.length > 0
      ? newestData(own).map(({ backup }) => backup)
      : tx.list('backup').flatMap(({ name, rev }) => (rev === undefined ? [] : name));
  const newest = names.sort().at(-1);
  if (newest === undefined) {
    throw new SwarmError(
      'not_found',
      `stack ${stack} has no backup; create one with "swarm stack backup ${stack}"`,
    );
  }
  return newest;
}

/** @throws SwarmError `invalid_argument` if another backup has newer or diverged data of one of the selected copies. */
export function assertNewest(selected: readonly StackVolumeCopy[], copies: readonly StackVolumeCopy[]): void {
  const newest = newestData(copies.filter(({ dataId }) => dataId !== undefined));
  for (const { name, dataId, backup } of selected) {
    const other = newest.find((each) => each.dataId === dataId && each.backup !== backup);
    if (other !== undefined) {
      throw invalidField(
        'backup',
        `${other.backup} has writes to ${name} that ${backup} lacks; select a backup with --from`,
      );
    }
  }
}
