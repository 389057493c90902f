// Chooses the backup for a restore. An older one is used only if the user names it.
import { SwarmError } from '@skep/kernel';
import type { Volume } from '@skep/model';

import {
  isBackupOf,
  newestAmong,
  newestBackupsOf,
  newestFirst,
  type BackedUpVolume,
} from '../../storage/copies/copy-backups.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import type { VolumeIndex } from '../../storage/copies/volume-index.ts';

export interface BackupQuery {
  readonly volume: string;
  readonly copies: readonly BackedUpVolume[];
  /** The node that has the volume, or had it at the time of a backup. */
  readonly node?: string | undefined;
  readonly backup?: string | undefined;
}

/** @throws SwarmError `not_found`, `failed_precondition`, or `invalid_argument` if several volumes match. */
export function findBackup(index: VolumeIndex, query: BackupQuery): BackedUpVolume {
  const { volume, node, backup } = query;
  const matching = matchingBackups(index, query).sort(newestFirst);
  const [latest] = matching;
  if (latest === undefined) {
    const onNode = node === undefined ? '' : ` on ${node}`;
    throw new SwarmError(
      'not_found',
      `volume ${volume}${onNode} not found in ${backup === undefined ? 'any backup' : `backup ${backup}`}`,
    );
  }
  // The latest backup lacks the volume of a lost node, which is usually the one that the user means.
  const current = index.copies(volume).filter(({ stale }) => stale === undefined);
  const ofCurrent = current.map((copy) => newestBackupsOf(index, copy, matching));
  const unclaimed = matching
    .filter((saved) => saved.backup === latest.backup && !current.some((copy) => isBackupOf(copy, saved)))
    .map((saved) =>
      saved.dataId === undefined
        ? [saved]
        : newestAmong(matching.filter(({ dataId }) => dataId === saved.dataId)),
    );
  const choices = [...unclaimed, ...ofCurrent];
  const nodes = [...new Set(choices.flatMap(([first]) => first?.node ?? []))];
  if (nodes.length > 1) {
    const choice = nodes.map((each) => `${each}/${volume}`).join(', ');
    throw new SwarmError(
      'invalid_argument',
      `volume: this name exists on several nodes; specify one of: ${choice}`,
    );
  }
  return backup === undefined ? (onlyIntact(choices.flat(), matching) ?? latest) : latest;
}

/** A node selects data, and that includes its backups from other nodes. */
function matchingBackups(
  index: VolumeIndex,
  { copies, volume, node, backup }: BackupQuery,
): BackedUpVolume[] {
  const named = copies.filter((copy) => copy.name === volume && (backup ?? copy.backup) === copy.backup);
  if (node === undefined) {
    return named;
  }
  const onNode = index.copies(volume).filter(({ nodeId, nodeName }) => nodeId === node || nodeName === node);
  const ofCopies = named.filter((saved) => onNode.some((copy) => isBackupOf(copy, saved)));
  const savedThere = named.filter((saved) => saved.node === node).sort(newestFirst);
  if (backup !== undefined && savedThere.length > 0) {
    return savedThere;
  }
  const dataId = savedThere[0]?.dataId;
  const ofData = dataId === undefined ? savedThere : named.filter((saved) => saved.dataId === dataId);
  return ofCopies.length > 0 ? [...ofCopies, ...laterUnknown(index, ofCopies, savedThere)] : ofData;
}

/** @throws SwarmError `not_found` or `failed_precondition`, with a remedy. */
export function backupForLost(
  index: VolumeIndex,
  lost: Volume,
  copies: readonly BackedUpVolume[],
): BackedUpVolume {
  const { name, nodeName } = lost;
  const named = copies.filter((copy) => copy.name === name);
  const newest = newestBackupsOf(index, lost, named);
  // A restored cluster state does not know that a volume was recreated later.
  const unknown = lost.expectedDataId === undefined ? [] : newestAmong(laterUnknown(index, newest, named));
  const copy = newest.length === 0 ? undefined : onlyIntact([...unknown, ...newest], named);
  if (copy === undefined) {
    const remedy = `bring ${nodeName} back online, or choose another copy or an empty one with "swarm volume use ${name}"`;
    const other =
      named.length === 0 ? '' : `; for other data with this name, see "swarm volume restore ${name}"`;
    throw new SwarmError(
      'not_found',
      `volume ${name} on ${nodeName} not found in any backup; ${remedy}${other}`,
    );
  }
  return copy;
}

/** The backups that are later than all of `known`, and whose data no copy in the cluster has. */
function laterUnknown(
  index: VolumeIndex,
  known: readonly BackedUpVolume[],
  all: readonly BackedUpVolume[],
): BackedUpVolume[] {
  return all
    .filter((saved) => known.every(({ backup }) => saved.backup > backup))
    .filter((saved) => !index.copies(saved.name).some((copy) => isBackupOf(copy, saved)));
}

/** @throws SwarmError `failed_precondition` if the newest backups have diverged, or the newest one is damaged. */
function onlyIntact(
  newest: readonly BackedUpVolume[],
  all: readonly BackedUpVolume[],
): BackedUpVolume | undefined {
  const isIntact = ({ isDamaged }: BackedUpVolume): boolean => isDamaged !== true;
  const chosen = newest.find(isIntact) ?? newest[0];
  if (chosen === undefined) {
    return undefined;
  }
  const command = (backup: string): string => `"swarm volume restore ${chosen.name} --from ${backup}"`;
  const names = [...new Set(newest.map(({ backup }) => backup))];
  if (names.length > 1) {
    throw precondition(
      `the backups of volume ${chosen.name} have diverged: ${names.join(', ')}; choose one with ${command('BACKUP')}`,
    );
  }
  if (!isIntact(chosen)) {
    const [older] = newestAmong(all.filter((saved) => saved.dataId === chosen.dataId && isIntact(saved)));
    const remedy =
      older === undefined ? 'no intact backup has it' : `to use an older one, run ${command(older.backup)}`;
    throw precondition(`volume ${chosen.name} is damaged in its newest backup, ${chosen.backup}; ${remedy}`);
  }
  return chosen;
}
