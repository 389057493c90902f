import { defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { DataClock } from '@skep/model';

import type { ArchiveHead } from '../format/backup-file.ts';
import { isTarCopyComplete } from '../migrations/tar-copies.ts';
import { tarCopies } from '../migrations/tar-names.ts';
import { isDataLoss, type ArchiveFiles } from './archive-files.ts';
import { dataFilesOf, headFileName, headNames, scopeOfDataFile, type CopyId } from './archive-names.ts';

/** A copy of a volume in the backup destination. */
export interface ArchivedVolume {
  backup: string;
  node: string;
  name: string;
  dataId?: string;
  clock?: DataClock;
  /** The stack that it belongs to, and the revision that wrote it. */
  stack?: string;
  revision?: number;
  sizeBytes?: number;
  /** No destination is known to have it intact. `problem` has the reason. */
  isDamaged?: boolean;
  problem?: string;
  /** The destinations that a restore tries, in order. Absent: all. */
  places?: readonly string[];
  format: 'chunks' | 'tar';
}

/** All copies, oldest first. One with a missing file or an unreadable head is damaged. */
export async function listVolumes(files: ArchiveFiles, names?: readonly string[]): Promise<ArchivedVolume[]> {
  const listing = names ?? (await files.list());
  const copies = await readHeads(files, listing, 'volume');
  const present = new Set(listing);
  for (const tar of tarCopies(listing)) {
    if (!present.has(headFileName({ ...tar.copy, kind: 'volume' }))) {
      const copy = { ...tar.copy, format: 'tar' } as const;
      copies.push((await isTarCopyComplete(files, tar)) ? copy : damagedCopy(copy, 'a part is missing'));
    }
  }
  return copies.sort(compareCopies);
}

export const copyKey = ({ backup, node, name }: Omit<CopyId, 'kind'>): string =>
  `${backup}\0${node}\0${name}`;

export const compareCopies = (a: ArchivedVolume, b: ArchivedVolume): number =>
  copyKey(a) < copyKey(b) ? -1 : 1;

export const damagedCopy = (copy: ArchivedVolume, problem: string): ArchivedVolume => ({
  ...copy,
  isDamaged: true,
  problem,
});

/** The images whose files all exist. */
export async function listImages(
  files: ArchiveFiles,
  listing: readonly string[],
): Promise<Pick<CopyId, 'backup' | 'name'>[]> {
  const copies = await readHeads(files, listing, 'image');
  return copies
    .filter(({ isDamaged }) => isDamaged !== true)
    .sort(compareCopies)
    .map(({ backup, name }) => ({ backup, name }));
}

/** An unreachable destination is an error, so that a caller never mistakes it for the absence of a copy. */
async function readHeads(
  files: ArchiveFiles,
  listing: readonly string[],
  kind: CopyId['kind'],
): Promise<ArchivedVolume[]> {
  const present = new Set(listing);
  const copies: ArchivedVolume[] = [];
  for (const { file, backup, node, name } of headNames(listing).filter((each) => each.kind === kind)) {
    try {
      const head = await files.peekHead(file);
      const missing = dataFilesOf(files.clusterId, head).find((needed) => !present.has(needed));
      await files.assertAbsent(missing === undefined ? [] : [missing]);
      const copy = archivedVolume(head);
      copies.push(missing === undefined ? copy : damagedCopy(copy, `${missing} is missing`));
    } catch (error) {
      assertUnreadable(error);
      copies.push(damagedCopy({ backup, node, name, format: 'chunks' }, `${file}: ${errorMessage(error)}`));
    }
  }
  return copies;
}

/** The destination can hold copies that a newer version wrote. */
function assertUnreadable(error: unknown): undefined {
  if (!isDataLoss(error) && !isSwarmError(error, 'unimplemented')) {
    throw error;
  }
}

/** The copies that need a pack or manifest part. */
export async function copiesUsing(files: ArchiveFiles, dataFile: string): Promise<CopyId[]> {
  const scope = scopeOfDataFile(files.clusterId, dataFile);
  const copies: CopyId[] = [];
  for (const { file } of headNames(await files.list()).filter((each) => each.scope === scope)) {
    const head = await files.peekHead(file).catch(assertUnreadable);
    if (head !== undefined && dataFilesOf(files.clusterId, head).includes(dataFile)) {
      copies.push({ kind: head.kind, backup: head.backup, node: head.node, name: head.name });
    }
  }
  return copies;
}

function archivedVolume({
  backup,
  node,
  name,
  dataId,
  clock,
  stack,
  revision,
  sizeBytes,
}: ArchiveHead): ArchivedVolume {
  return defined<ArchivedVolume>({
    backup,
    node,
    name,
    dataId: dataId === '' ? undefined : dataId,
    clock,
    stack,
    revision,
    sizeBytes,
    format: 'chunks',
  });
}
