// Reads backup format 2, which releases up to 0.4.0 wrote for nodes of 0.2.0: the tar archive of a volume, cut into files.
import { z } from 'zod';

import { SwarmError } from '@skep/kernel';

import { headerOf, isDataLoss, wrapDataLoss, type ArchiveFiles } from '../archive/archive-files.ts';
import { progressTitle } from '../archive/pack-writer.ts';
import { openBackupFile, type BackupHeader, type BackupKey } from '../format/backup-file.ts';
import { volumeFileName, type TarCopy, type TarFiles } from './tar-names.ts';

/** Identifies the part of a volume that a file holds. `number` is zero-based. */
const VolumePart = z.object({ node: z.string(), volume: z.string(), number: z.int(), isLast: z.boolean() });
type VolumePart = z.infer<typeof VolumePart>;

const partOf = ({ part }: BackupHeader): VolumePart | undefined => VolumePart.safeParse(part).data;

/** Decrypts a volume part. @throws SwarmError as {@link openBackupFile}, and `data_loss` if it is a different part. */
export async function openVolumePart(
  file: Uint8Array,
  key: BackupKey,
  expected: Omit<VolumePart, 'isLast'> & {
    readonly clusterId: string;
    readonly createdAtMs?: number | undefined;
  },
): Promise<{ readonly data: Uint8Array; readonly isLast: boolean; readonly createdAtMs: number }> {
  const { header, data } = await openBackupFile(file, key);
  const { clusterId, createdAtMs } = header;
  const part = partOf(header);
  const isExpected =
    part?.node === expected.node &&
    part.volume === expected.volume &&
    part.number === expected.number &&
    clusterId === expected.clusterId &&
    createdAtMs === (expected.createdAtMs ?? createdAtMs);
  if (!isExpected) {
    throw new SwarmError('data_loss', 'file: the file was replaced by a different one');
  }
  return { data, isLast: part.isLast, createdAtMs };
}

/** Yields the tar archive. @throws SwarmError `data_loss` when a piece is missing or damaged. */
export async function* readTarCopy(
  files: ArchiveFiles,
  copy: TarCopy,
): AsyncGenerator<Uint8Array, void, void> {
  const { clusterId, key } = files;
  let createdAtMs: number | undefined;
  for (let number = 0; ; number += 1) {
    const name = volumeFileName(copy, number);
    const expected = { clusterId, createdAtMs, node: copy.node, volume: copy.name, number };
    const reading = files.read(name).then((file) =>
      openVolumePart(file, key, expected).catch((error: unknown) => {
        // Distinguishes a file that is not a backup from a wrong passphrase.
        headerOf(file);
        throw error;
      }),
    );
    const piece = await wrapDataLoss({ ...copy, kind: 'volume' }, name, reading);
    createdAtMs = piece.createdAtMs;
    yield piece.data;
    files.report(progressTitle(copy), piece.data.byteLength);
    if (piece.isLast) {
      return;
    }
  }
}

/** @throws SwarmError `data_loss` unless the copy can be read in full and has the given size. */
export async function checkTarCopy(
  files: ArchiveFiles,
  copy: TarCopy,
  sizeBytes: number | undefined,
): Promise<void> {
  let found = 0;
  for await (const data of readTarCopy(files, copy)) {
    found += data.byteLength;
  }
  if (found !== (sizeBytes ?? found)) {
    throw new SwarmError(
      'data_loss',
      `volume ${copy.name} on ${copy.node}: its size differs from the backup record`,
    );
  }
}

/** Whether the last piece and all pieces before it exist. It needs no passphrase. */
export async function isTarCopyComplete(files: ArchiveFiles, { copy, pieces }: TarFiles): Promise<boolean> {
  if (pieces.some((file, number) => file !== volumeFileName(copy, number))) {
    return false;
  }
  try {
    return partOf(headerOf(await files.read(volumeFileName(copy, pieces.length - 1))))?.isLast === true;
  } catch (error) {
    if (isDataLoss(error)) {
      return false;
    }
    throw error;
  }
}
