import { SwarmError } from '@skep/kernel';

import { openVolumePart, encryptBackup } from '../format/backup-file.ts';
import { headerOf, isDataLoss, wrapDataLoss, type ArchiveFiles, type BackupStamp } from './archive-files.ts';
import { progressTitle } from './pack-writer.ts';
import { volumeFileName, type TarCopy, type TarFiles } from './tar-names.ts';

/** The format of 0.2.0 cuts the tar archive of a volume into files of this size. */
const PIECE_BYTES = 16 * 1024 * 1024;

export async function saveTarCopy(
  files: ArchiveFiles,
  copy: TarCopy,
  tar: AsyncIterable<Uint8Array>,
  { logIndex, createdAtMs }: BackupStamp,
): Promise<{ readonly sizeBytes: number; readonly uploadedBytes: number }> {
  const { clusterId, key } = files;
  const written: string[] = [];
  let sizeBytes = 0;
  let uploadedBytes = 0;
  try {
    for await (const { data, isLast } of inPieces(tar, PIECE_BYTES)) {
      const part = { node: copy.node, volume: copy.name, number: written.length, isLast };
      const file = await encryptBackup(data, { clusterId, logIndex, createdAtMs, part }, key);
      const name = volumeFileName(copy, part.number);
      written.push(name);
      await files.write(name, file);
      files.report(progressTitle(copy), data.byteLength);
      sizeBytes += data.byteLength;
      uploadedBytes += file.byteLength;
    }
    return { sizeBytes, uploadedBytes };
  } catch (error) {
    await files.discard(written.reverse());
    throw error;
  }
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
    return headerOf(await files.read(volumeFileName(copy, pieces.length - 1))).part?.isLast === true;
  } catch (error) {
    if (isDataLoss(error)) {
      return false;
    }
    throw error;
  }
}

/**
 * Splits a stream into pieces of a fixed size. The last piece may be smaller, and is yielded even for an empty stream.
 */
export async function* inPieces(
  source: AsyncIterable<Uint8Array>,
  size: number,
): AsyncGenerator<{ readonly data: Uint8Array; readonly isLast: boolean }, void, void> {
  let buffered: Uint8Array[] = [];
  let remaining = size;
  for await (const chunk of source) {
    let rest = chunk;
    while (rest.byteLength > remaining) {
      yield { data: Buffer.concat([...buffered, rest.subarray(0, remaining)]), isLast: false };
      rest = rest.subarray(remaining);
      buffered = [];
      remaining = size;
    }
    buffered.push(rest);
    remaining -= rest.byteLength;
  }
  yield { data: Buffer.concat(buffered), isLast: true };
}
