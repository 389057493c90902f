import { SwarmError } from '@skep/kernel';
import { isDataDirectory, type DataClock, type Labels } from '@skep/model';

import type { CopyState } from '../../engine/volume/copies/copy-state.ts';
import { advanced, type CheckedCopy } from '../../engine/volume/copies/copy-tracker.ts';
import type { LocalVolumes } from '../../engine/volume/local/local-volumes.ts';
import { isStoredElsewhere } from '../../engine/volume/local/mount-options.ts';

/** The files of a volume or data directory, as a move or a snapshot reads them. */
export interface CopySource {
  readonly root: string;
  readonly labels: Labels;
  readonly dataId: string;
  readonly clock: DataClock | undefined;
}

/** A snapshot starts a new generation. @throws SwarmError `failed_precondition` if the files cannot be read. */
export async function openCopy(
  volumes: LocalVolumes,
  name: string,
  purpose: 'move' | 'snapshot',
): Promise<CopySource> {
  await requireData(volumes, name);
  const source = isDataDirectory(name)
    ? { root: await volumes.directories.open(name), labels: {}, dataId: '' }
    : await openVolume(volumes, name, purpose);
  // A new generation of a stale copy would look as if it had diverged from its successor.
  const change = ({ state }: CheckedCopy): CopyState =>
    purpose === 'snapshot' && state.lineage.stale === undefined ? advanced(state) : state;
  const lineage = (await volumes.copies.update(name, { change }))?.state.lineage;
  return { ...source, dataId: lineage?.dataId ?? source.dataId, clock: lineage?.clock };
}

/** @throws SwarmError `failed_precondition` if the data of a copy is missing. */
export async function requireData({ copies }: LocalVolumes, name: string): Promise<void> {
  const problem = (await copies.update(name))?.problem;
  if (problem !== undefined) {
    throw new SwarmError('failed_precondition', problem);
  }
}

async function openVolume(
  volumes: LocalVolumes,
  name: string,
  purpose: 'move' | 'snapshot',
): Promise<Omit<CopySource, 'clock'>> {
  const volume = await volumes.inspect(name);
  const { mountpoint, labels, driver, dataId = '' } = volume;
  if (isStoredElsewhere(volume)) {
    const cause = driver === 'local' ? 'driver options' : `driver ${driver}`;
    throw new SwarmError(
      'failed_precondition',
      purpose === 'move'
        ? `volume ${name} has ${cause}, so its files are not in the node's data directory and cannot be moved`
        : `volume ${name} is mounted from a device or server; back it up there`,
    );
  }
  return { root: mountpoint, labels: { ...labels }, dataId };
}
