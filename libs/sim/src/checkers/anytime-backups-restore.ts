import type { BackupRecord } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';

import type { Copy } from './anytime-data-is-kept.ts';

/** A copy of a volume in the backup destination. */
export interface BackupCopy {
  readonly backup: string;
  readonly node: string;
  readonly name: string;
  /** Identifies the data across moves. */
  readonly dataId: string;
  /** The stack revision that wrote it, if the leader knew that. */
  readonly revision?: number | undefined;
  readonly writes: readonly number[];
}

const keyOf = ({ backup, node, name }: Pick<BackupCopy, 'backup' | 'node' | 'name'>): string =>
  `${backup}/${node}/${name}`;

/**
 * The checkers for backups.
 *
 * - anytime_goodBackupRestores: a volume that a good record lists was stored with a state that it really had.
 * - anytime_newestBackupIsKept: a stored copy is deleted only while another one has at least the same writes.
 */
export class AnytimeBackupsRestore {
  /** Every copy that was ever stored, and whether its volume had that state. Files are deleted before their records. */
  readonly #isIntact = new Map<string, boolean>();

  /** Writes are only appended, so each earlier state of `source` is a prefix of its writes. */
  onStored(copy: BackupCopy, source: Copy): void {
    this.#isIntact.set(
      keyOf(copy),
      copy.writes.every((write, at) => source.writes[at] === write),
    );
  }

  onRecorded({ name: backup, rev, error, volumes = [] }: BackupRecord): void {
    const claimed = rev === undefined || error !== undefined ? [] : volumes;
    const bad = claimed.find(
      (volume) => volume.error === undefined && this.#isIntact.get(keyOf({ ...volume, backup })) !== true,
    );
    if (bad !== undefined) {
      throw new Violation(
        'anytime_goodBackupRestores',
        `${backup} is recorded as good, but has no intact copy of ${bad.node}/${bad.name}`,
      );
    }
  }

  onDeleted(deleted: BackupCopy, remaining: readonly BackupCopy[]): void {
    const isIntact = (copy: BackupCopy): boolean => this.#isIntact.get(keyOf(copy)) === true;
    const replaces = (copy: BackupCopy): boolean =>
      isIntact(copy) && copy.dataId === deleted.dataId && copy.writes.length >= deleted.writes.length;
    if (isIntact(deleted) && !remaining.some(replaces)) {
      throw new Violation(
        'anytime_newestBackupIsKept',
        `${keyOf(deleted)} was the newest good copy, and was deleted`,
      );
    }
  }
}
