// The backups of a destination and their states. Nothing here needs the passphrase or the cluster state.
import { defined, isSwarmError, tryParseJson } from '@skep/kernel';
import { BackupRecord, type BackupState } from '@skep/model';
import {
  backupStateOf,
  describeBackups,
  isOwnBackup,
  type BackupResult,
  type BackupStatus,
  type DestinationContents,
} from '@skep/orchestrator';

import type { BackupStorage } from '../backup-storage.ts';
import { BackupKey } from '../format/backup-file.ts';
import { copyKey, damagedCopy, listImages, listVolumes, type ArchivedVolume } from './archive-catalog.ts';
import { ArchiveFiles, isShortListing } from './archive-files.ts';
import { headFileName, nameSegment } from './archive-names.ts';

const STATUS_SUFFIX = '.status';
/** A backup in progress adds files during a listing: first its state file, and then its heads. */
const LISTING_ATTEMPTS = 3;

const StatusFile = BackupRecord.omit({
  id: true,
  version: true,
  createdAtMs: true,
  updatedAtMs: true,
  place: true,
}).required({ rev: true });

export const statusFileName = (backup: string): string => backup + STATUS_SUFFIX;

/** Returns undefined if the file is missing or damaged. The leader then writes it again from its record. */
export async function readStatus(files: ArchiveFiles, backup: string): Promise<BackupStatus | undefined> {
  try {
    const value = tryParseJson(Buffer.from(await files.read(statusFileName(backup))).toString());
    // A later version may add fields.
    const isValid = (StatusFile.safeParse(value).error?.issues ?? []).every(
      ({ code }) => code === 'unrecognized_keys',
    );
    return isValid && (value as BackupStatus).name === backup ? (value as BackupStatus) : undefined;
  } catch (error) {
    if (isSwarmError(error, 'not_found')) {
      return undefined;
    }
    throw error;
  }
}

export interface ArchiveContents extends DestinationContents {
  readonly volumes: readonly ArchivedVolume[];
}

/** A backup that a record or a status describes. */
export type KnownBackup = Pick<BackupStatus, 'name' | 'volumes' | 'images'>;

/**
 * Describes a destination. A file counts as missing only after a read has confirmed it.
 * @throws SwarmError `unavailable` if the listing lacks a file of a known backup, a status or a head, although it exists.
 */
export async function listContents(
  files: ArchiveFiles,
  known: readonly KnownBackup[] = [],
): Promise<ArchiveContents & { readonly listing: readonly string[] }> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      const listing = await files.list();
      return { ...(await describeListing(files, listing, known)), listing };
    } catch (error) {
      if (!isShortListing(error) || attempt === LISTING_ATTEMPTS) {
        throw error;
      }
    }
  }
}

function filesOf({ name: backup, volumes = [], images = [] }: KnownBackup): string[] {
  const heads = [
    ...volumes.map((each) => ({ ...each, backup, kind: 'volume' as const })),
    ...images.map((each) => ({ ...each, backup, kind: 'image' as const, node: '' })),
  ].filter(({ error, errorCode }) => error === undefined || errorCode === 'damaged');
  return [backup, statusFileName(backup), ...heads.map(headFileName)];
}

async function describeListing(
  files: ArchiveFiles,
  listing: readonly string[],
  known: readonly KnownBackup[],
): Promise<ArchiveContents> {
  const isOwn = (backup: string): boolean => isOwnBackup(files.clusterId, backup);
  const statuses = new Map<string, BackupStatus>();
  for (const file of listing.filter((each) => each.endsWith(STATUS_SUFFIX))) {
    const status = await readStatus(files, file.slice(0, -STATUS_SUFFIX.length));
    if (status !== undefined && isOwn(status.name)) {
      statuses.set(status.name, status);
    }
  }
  const listed = new Set(listing);
  const expected = new Set([...known, ...statuses.values()].flatMap(filesOf));
  await files.assertAbsent([...expected].filter((file) => !listed.has(file)));
  // An unreadable head has only the shortened names in its file name.
  const identify = (copy: ArchivedVolume): ArchivedVolume => {
    const saved = copy.isDamaged === true ? statuses.get(copy.backup)?.volumes : undefined;
    const { node, name, dataId, clock } =
      saved?.find((each) => nameSegment(each.node) === copy.node && nameSegment(each.name) === copy.name) ??
      copy;
    return defined<ArchivedVolume>({ dataId, clock, ...copy, node, name });
  };
  return {
    backups: listing.filter(isOwn),
    volumes: (await listVolumes(files, listing)).filter(({ backup }) => isOwn(backup)).map(identify),
    images: (await listImages(files, listing)).filter(({ backup }) => isOwn(backup)),
    statuses,
  };
}

/** The volumes that some backups have saved, including those that were damaged later. */
export function copiesOf(
  results: readonly BackupResult[],
  stored: readonly ArchivedVolume[] = [],
): ArchivedVolume[] {
  const formats = new Map(stored.map((copy) => [copyKey(copy), copy.format]));
  return results.flatMap(({ name: backup, volumes = [] }) =>
    volumes
      .filter(({ error, errorCode }) => error === undefined || errorCode === 'damaged')
      .map(({ node, name, dataId, clock, stack, revision, sizeBytes, frozenMs, error }) => {
        const format =
          formats.get(copyKey({ backup, node, name })) ??
          ((dataId ?? frozenMs) === undefined ? 'tar' : 'chunks');
        const copy = defined<ArchivedVolume>({
          backup,
          node,
          name,
          dataId,
          clock,
          stack,
          revision,
          sizeBytes,
          format,
        });
        return error === undefined ? copy : damagedCopy(copy, error);
      }),
  );
}

export interface StoredBackup extends BackupStatus {
  readonly state: BackupState;
  /** Without a status file, `state` only means that no listed file is missing. */
  readonly hasStatus: boolean;
  readonly hasStateFile: boolean;
  readonly copies: readonly ArchivedVolume[];
}

/** Lists the backups of a cluster, oldest first. @throws SwarmError if the storage does not respond. */
export async function listStoredBackups(storage: BackupStorage, clusterId: string): Promise<StoredBackup[]> {
  const contents = await listContents(new ArchiveFiles({ storage, clusterId, key: new BackupKey('') }));
  const stored = Map.groupBy(contents.volumes, ({ backup }) => backup);
  return describeBackups(contents, { place: '', nodeId: '' }, []).map((result) => ({
    ...result,
    state: backupStateOf(result),
    hasStatus: contents.statuses.has(result.name),
    hasStateFile: contents.backups.includes(result.name),
    copies: copiesOf([result], stored.get(result.name)),
  }));
}
