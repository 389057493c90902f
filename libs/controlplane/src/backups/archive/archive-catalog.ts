import { isSwarmError } from '@skep/kernel';
import type { DataClock } from '@skep/model';

import type { ArchiveHead } from '../format/backup-file.ts';
import { isDataLoss, type ArchiveFiles } from './archive-files.ts';
import { dataFilesOf, headFileName, headNames, scopeOfDataFile, type HeadName } from './archive-names.ts';
import { isTarCopyComplete } from './tar-copies.ts';
import { tarCopies } from './tar-names.ts';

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

export interface PruneOptions {
  keep(copy: ArchivedVolume): boolean;
  keepImages(backup: string): boolean;
  /** Rejects unless this manager is still the leader. */
  confirm(): Promise<void>;
}

/** The copies whose files all exist, oldest first. */
export async function listVolumes(files: ArchiveFiles): Promise<ArchivedVolume[]> {
  const listing = await files.list();
  const heads = await completeHeads(files, listing, ({ kind }) => kind === 'volume');
  const copies = heads.map(archivedVolume);
  const committed = new Set(heads.map(headFileName));
  for (const tar of tarCopies(listing)) {
    if (
      !committed.has(headFileName({ ...tar.copy, kind: 'volume' })) &&
      (await isTarCopyComplete(files, tar))
    ) {
      copies.push({ ...tar.copy, format: 'tar' });
    }
  }
  const key = ({ backup, node, name }: ArchivedVolume): string => `${backup}\0${node}\0${name}`;
  return copies.sort((a, b) => (key(a) < key(b) ? -1 : 1));
}

export async function listImages(files: ArchiveFiles, backup: string): Promise<string[]> {
  const heads = await completeHeads(
    files,
    await files.list(),
    (head) => head.kind === 'image' && head.backup === backup,
  );
  return heads.map(({ name }) => name).sort();
}

/** An unreachable destination is an error, so that a caller never mistakes it for the absence of a copy. */
async function completeHeads(
  files: ArchiveFiles,
  listing: readonly string[],
  isWanted: (name: HeadName) => boolean,
): Promise<ArchiveHead[]> {
  const present = new Set(listing);
  const heads: ArchiveHead[] = [];
  for (const { file } of headNames(listing).filter(isWanted)) {
    try {
      const head = await files.peekHead(file);
      if (dataFilesOf(files.clusterId, head).every((needed) => present.has(needed))) {
        heads.push({ ...head, packs: [], manifest: [] });
      }
    } catch (error) {
      // After a downgrade, the destination can hold copies in a newer format.
      if (!isDataLoss(error) && !isSwarmError(error, 'unimplemented')) {
        throw error;
      }
    }
  }
  return heads;
}

function archivedVolume({ backup, node, name, dataId, sizeBytes }: ArchiveHead): ArchivedVolume {
  return { backup, node, name, ...(dataId === '' ? {} : { dataId }), sizeBytes, format: 'chunks' };
}

/** Mark and sweep. Heads are deleted before packs, so an interrupted prune leaves no head without its data. */
export async function prune(files: ArchiveFiles, options: PruneOptions): Promise<void> {
  const listing = await files.list();
  const expired: string[] = [];
  const referenced = new Set<string>();
  const unreadableScopes = new Set<string>();
  for (const { file, scope, kind, backup, node, name } of headNames(listing)) {
    const isKept = (copy: ArchivedVolume): boolean =>
      kind === 'image' ? options.keepImages(backup) : options.keep(copy);
    const result = await files.peekHead(file).then(
      (head) => ({ head }),
      (error: unknown) => ({ error }),
    );
    if ('error' in result) {
      unreadableScopes.add(scope);
      // A damaged head expires with its backup. Otherwise it would protect the packs of its volume forever.
      if (isDataLoss(result.error) && !isKept({ backup, node, name, format: 'chunks' })) {
        expired.push(file);
      }
    } else if (isKept(archivedVolume(result.head))) {
      dataFilesOf(files.clusterId, result.head).forEach((needed) => referenced.add(needed));
    } else {
      expired.push(file);
    }
  }
  const tarPieces = tarCopies(listing)
    .filter(({ copy }) => !options.keep({ ...copy, format: 'tar' }))
    .flatMap(({ pieces }) => pieces.toReversed());
  const unreferenced = listing.filter((file) => {
    const scope = scopeOfDataFile(files.clusterId, file);
    return scope !== undefined && !unreadableScopes.has(scope) && !referenced.has(file);
  });
  files.throwIfAborted();
  await options.confirm();
  for (const file of [...expired, ...tarPieces, ...unreferenced]) {
    await files.remove(file);
    files.report(file, 0);
  }
}
