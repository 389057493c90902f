import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { syncDirectory } from '@skep/io/fs';
import { isDeepEqual } from '@skep/kernel';
import { isNodeLocal, volumeStorageOf } from '@skep/model';

import {
  newCopyId,
  type CopyDisk,
  type CopyRecord,
  type CopyState,
  type DiskReading,
  type SavedState,
} from '../copies/copy-state.ts';
import {
  readLineageAttribute,
  readLineageFile,
  writeLineageAttribute,
  writeLineageFile,
} from '../copies/saved-lineage.ts';
import type { HostPaths } from '../disk/host-paths.ts';
import { readVolumeFacts } from '../disk/path-facts.ts';
import { isMountNeeded } from './mount-options.ts';
import type { VolumeRecord } from './volume-records.ts';

/** Returns undefined for a volume that has no lineage. */
export function volumeDisk(record: VolumeRecord, root: string, paths: HostPaths): CopyDisk | undefined {
  const { name, options, labels, plugin, copyId, createdAtMs } = record;
  if (record.isAnonymous || !isNodeLocal({ storage: volumeStorageOf(options, labels, plugin?.driver) })) {
    return undefined;
  }
  if (plugin !== undefined || isMountNeeded(options)) {
    return deviceDisk(record, paths);
  }
  const path = join(root, name, '_data');
  let saved: SavedState | undefined;
  return {
    record,
    mustExist: true,
    read: (known) => {
      saved = readLineageFile(root, name);
      const facts = readVolumeFacts(path);
      // Files that have lost their lineage are of unknown age, like those on a disk snapshot without the file.
      const isLost = saved === undefined && known?.revision !== undefined && facts?.hasData === true;
      return { facts, saved: isLost ? { lineage: { ...known.lineage, clock: {} }, hadData: true } : saved };
    },
    save: async ({ lineage, hadData, missing }) => {
      // A file below the mount point of a missing disk would make the file on that disk look like a rollback.
      const isSkipped =
        saved === undefined
          ? missing !== undefined
          : saved.hadData === hadData && isDeepEqual(saved.lineage, lineage);
      if (isSkipped) {
        return undefined;
      }
      const file = { name, copyId, createdAtMs, labels, lineage, hadData, revision: newCopyId() };
      await writeLineageFile(root, file);
      saved = file;
      return file.revision;
    },
    recreate: (state) => recreate(path, state),
  };
}

/** Inspects the source of a bind mount, or the node of a block device, without mounting it. */
function deviceDisk(record: VolumeRecord, paths: HostPaths): CopyDisk {
  const { device = '' } = record.options;
  if (record.plugin !== undefined || !device.startsWith('/')) {
    return { record, read: () => ({}) };
  }
  return {
    record,
    read: async (known, isPoll) => ({ facts: await inspect(paths, device, known, isPoll) }),
    recreate: async (state) => (state.identity?.isDirectory === true ? recreate(device, state) : undefined),
  };
}

/** Several nodes can see one directory, so its attribute counts only for a node that has no record of it. */
export function directoryDisk(record: CopyRecord, paths: HostPaths): CopyDisk {
  const { name } = record;
  return {
    record,
    read: async (known, isPoll) => {
      const facts = await inspect(paths, name, known, isPoll);
      return { facts, saved: known === undefined ? await readDirectoryState(paths, name, facts) : undefined };
    },
    save: async (state, known) => {
      if (state.missing === undefined && !isDeepEqual(state, known)) {
        await paths.access(name, ({ real }) => writeLineageAttribute(real, name, state.lineage));
      }
      return undefined;
    },
    recreate: (state) => recreate(name, state),
  };
}

/** The attribute of an empty directory describes files that are gone, and is ignored. */
export async function readDirectoryState(
  paths: HostPaths,
  name: string,
  facts: DiskReading['facts'],
): Promise<SavedState | undefined> {
  const lineage =
    facts?.hasData === true
      ? await paths.access(name, ({ real }) => readLineageAttribute(real, name))
      : undefined;
  return lineage && { lineage, hadData: true };
}

/** A network mount needs a child process, so it is inspected only on its first use. */
async function inspect(
  paths: HostPaths,
  path: string,
  known: CopyState | undefined,
  isPoll: boolean,
): Promise<DiskReading['facts']> {
  const facts = await paths.inspectLocal(path);
  if (facts !== undefined) {
    return facts;
  }
  if (known?.identity?.isNetwork === true) {
    return { identity: known.identity, hasData: known.hadData };
  }
  return isPoll && known !== undefined ? undefined : paths.inspect(path);
}

async function recreate(path: string, { identity }: CopyState): Promise<void> {
  const isFile = identity?.isDirectory === false;
  await mkdir(isFile ? dirname(path) : path, { recursive: true, mode: 0o755 });
  if (isFile) {
    await writeFile(path, '', { flag: 'a' });
  }
  await syncDirectory(dirname(path));
}
