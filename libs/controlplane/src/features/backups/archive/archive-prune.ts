import { tarCopies } from '../migrations/tar-names.ts';
import { copyKey, type ArchivedVolume } from './archive-catalog.ts';
import { headerOf, isDataLoss, type ArchiveFiles } from './archive-files.ts';
import { dataFileName, dataFilesOf, headFileName, headNames, scopeOfDataFile } from './archive-names.ts';

/** What a prune deletes. Every other copy stays. */
export interface PruneRequest {
  readonly volumes: readonly Pick<ArchivedVolume, 'backup' | 'node' | 'name'>[];
  readonly images: readonly Pick<ArchivedVolume, 'backup' | 'name'>[];
  /** Backups that lose all their copies, including those that are too damaged to be listed. */
  readonly expiredBackups?: readonly string[];
  /** Called before files are deleted. It rejects if they must stay. */
  readonly confirm: () => Promise<void>;
}

/** What the heads of a listing say about its data files. */
interface Marks {
  /** The expired heads, each followed by its manifest parts, which no other head shares. */
  readonly expired: string[];
  /** The data files of all readable heads, and whether a remaining head needs them. */
  readonly isNeeded: Map<string, boolean>;
  /** Scopes in which a head with unknown contents remains. */
  readonly heldScopes: Set<string>;
}

/**
 * Deletes the requested copies, and then the packs that no other copy needs. Heads go before packs, so an interrupted prune
 * leaves no head without its data. It deletes only from `listing`, so it cannot delete what a later leader writes.
 * @returns the manifest parts of backups that the listing lacks. No pack of their volumes was deleted.
 */
export async function prune(
  files: ArchiveFiles,
  listing: readonly string[],
  request: PruneRequest,
): Promise<string[]> {
  const isExpired = expiryOf(request);
  const { expired, isNeeded, heldScopes } = await mark(files, listing, isExpired);
  const scopeOf = (file: string): string => scopeOfDataFile(files.clusterId, file) ?? '';
  const unneeded = listing.filter(
    (file) => scopeOf(file) !== '' && !heldScopes.has(scopeOf(file)) && isNeeded.get(file) !== true,
  );
  const unexplained = await manifestsOfUnlisted(
    files,
    listing,
    unneeded.filter((file) => !isNeeded.has(file)),
  );
  unexplained.forEach((file) => heldScopes.add(scopeOf(file)));
  const tarPieces = tarCopies(listing)
    .filter(({ copy }) => isExpired({ ...copy, kind: 'volume', file: '' }))
    .flatMap(({ pieces }) => pieces.toReversed());
  const packs = unneeded.filter((file) => !heldScopes.has(scopeOf(file)));
  files.throwIfAborted();
  await request.confirm();
  for (const file of new Set([...expired, ...tarPieces, ...packs])) {
    await files.remove(file);
    files.report(file, 0);
  }
  return unexplained;
}

type Expiry = (head: Omit<ReturnType<typeof headNames>[number], 'scope'>) => boolean;

function expiryOf({ volumes, images, expiredBackups = [] }: PruneRequest): Expiry {
  const backups = new Set(expiredBackups);
  // A copy with an unreadable head may be known only by the shortened names in its file name.
  const keys = new Set(volumes.map(copyKey));
  const heads = new Set([
    ...volumes.map((copy) => headFileName({ ...copy, kind: 'volume' })),
    ...images.map((copy) => headFileName({ ...copy, kind: 'image', node: '' })),
  ]);
  return (head) =>
    backups.has(head.backup) || heads.has(head.file) || (head.kind === 'volume' && keys.has(copyKey(head)));
}

async function mark(files: ArchiveFiles, listing: readonly string[], isExpired: Expiry): Promise<Marks> {
  const marks: Marks = { expired: [], isNeeded: new Map(), heldScopes: new Set() };
  const { expired, isNeeded, heldScopes } = marks;
  for (const name of headNames(listing)) {
    const { file, scope } = name;
    try {
      const head = await files.peekHead(file);
      for (const data of dataFilesOf(files.clusterId, head)) {
        isNeeded.set(data, isNeeded.get(data) === true || !isExpired(name));
      }
      if (isExpired(name)) {
        expired.push(file, ...head.manifest.map((id) => dataFileName(files.clusterId, scope, id)));
      }
    } catch (error) {
      // A damaged head expires with its backup. Otherwise it would protect the packs of its volume forever.
      if (isDataLoss(error) && isExpired(name)) {
        expired.push(file);
      } else {
        heldScopes.add(scope);
      }
    }
  }
  return marks;
}

/**
 * Each head has its own manifest parts, stamped with the time of its backup. A part without a head is a leftover if that
 * backup is listed. Otherwise it shows that the listing may lack a head, which can share any pack of its volume.
 */
async function manifestsOfUnlisted(
  files: ArchiveFiles,
  listing: readonly string[],
  orphans: readonly string[],
): Promise<string[]> {
  const headerAt = (file: string): Promise<ReturnType<typeof headerOf> | undefined> =>
    files
      .read(file)
      .then(headerOf)
      .catch((error: unknown) => {
        if (!isDataLoss(error)) {
          throw error;
        }
        return undefined;
      });
  let manifests: { readonly file: string; readonly createdAtMs: number }[] = [];
  for (const file of orphans) {
    const header = await headerAt(file);
    if (header?.archive?.type === 'manifest') {
      manifests.push({ file, createdAtMs: header.createdAtMs });
    }
  }
  for (const state of listing.filter((file) => file.endsWith('.backup'))) {
    const header = manifests.length === 0 ? undefined : await headerAt(state);
    manifests = manifests.filter(({ createdAtMs }) => createdAtMs !== header?.createdAtMs);
  }
  return manifests.map(({ file }) => file);
}
