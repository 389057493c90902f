import { newestData, volumeIdOf, type VolumeTransfer } from '@skep/model';

import { newestAmong, type BackedUpVolume } from '../copies/copy-backups.ts';
import { colocatedCopies } from '../copies/transfer-plan.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import { isCopyLost } from '../copies/wait-reasons.ts';

/** Names the newer data that a restore passes over, failed drills, and the volumes of its tasks that it leaves as they are. */
export function restoreWarnings(
  index: VolumeIndex,
  transfer: VolumeTransfer,
  backups: readonly BackedUpVolume[],
): string[] {
  const { backup, volumes, toNodeId, fromNodeId = toNodeId } = transfer;
  const names = volumes.map(({ name }) => name);
  const restored = backups.filter(
    (saved) =>
      saved.backup === backup?.name &&
      saved.node === backup.node &&
      volumes.some(({ name, continues }) => name === saved.name && continues !== undefined),
  );
  const omitted = names
    .flatMap((name) => index.tx.get('volume', volumeIdOf(fromNodeId, name)) ?? [])
    .flatMap((copy) => colocatedCopies(index, copy))
    .filter(({ name }) => !names.includes(name))
    .map(({ name }) => `volume ${name} is not restored, so its tasks will see data from different times`);
  return backup === undefined
    ? []
    : [
        ...new Set([
          ...restored.flatMap((saved) => [
            ...newerThan(index, saved, backups),
            ...failedDrills(index, saved),
          ]),
          ...omitted,
        ]),
      ];
}

function newerThan(index: VolumeIndex, saved: BackedUpVolume, backups: readonly BackedUpVolume[]): string[] {
  const { name, dataId } = saved;
  const later = newestAmong(backups.filter((other) => other.dataId === dataId && other.isDamaged !== true))
    .filter((other) => other.backup > saved.backup)
    .map((other) => `backup ${other.backup} has a newer copy of volume ${name}`);
  // A copy with the generation of the backup also has the writes that followed it.
  const stale = index
    .copies(name)
    .filter((copy) => copy.stale !== undefined && !isCopyLost(index.tx, copy))
    .filter(({ observed }) => {
      const lineage = observed?.hasData === true ? observed.lineage : undefined;
      return (
        lineage !== undefined && lineage.dataId === dataId && newestData([lineage, saved]).includes(lineage)
      );
    })
    .map(
      ({ nodeName }) =>
        `the stale copy of volume ${name} on ${nodeName} may be newer than the backup; to use it instead, run "swarm volume use ${name} --node ${nodeName}"`,
    );
  return [...later, ...stale];
}

function failedDrills({ tx }: VolumeIndex, { backup, node, name }: BackedUpVolume): string[] {
  return tx
    .list('backup')
    .flatMap((record) => (record.name === backup ? (record.drill?.volumes ?? []) : []))
    .filter((each) => each.node === node && each.name === name && each.outcome === 'failed')
    .map(({ error = '' }) => `volume ${name} in ${backup} failed its restore drill: ${error}`);
}
