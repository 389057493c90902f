import { randomBytes } from 'node:crypto';
import { chownSync, lstatSync, mkdirSync } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { SwarmError, errorMessage, isSwarmError, newHexId } from '@skep/kernel';
import { isPluginDriver } from '@skep/model';

import type { CheckOptions } from '../../api/container-api.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import { volumeNamesOf, type ContainerRecord } from '../../state/container-record.ts';
import { hostRoot } from '../../state/user-namespaces.ts';
import { storeFiles } from '../mounts/managed-files.ts';
import { createProcess } from './start.ts';
import { teardown } from './teardown.ts';
import { executablePaths, trialRecord } from './trial-record.ts';

/**
 * Implements `ContainerApi.check`. The runtime creates a temporary copy of the container and never starts it, so the
 * kernel judges every setting. After a crash, the copy is an orphan, which the next startup removes.
 */
export async function checkStart(
  context: EngineContext,
  record: ContainerRecord,
  { files, heldPorts }: CheckOptions,
): Promise<void> {
  const id = newHexId(randomBytes);
  for (const name of new Set(volumeNamesOf(record))) {
    await checkVolume(context, record, { name, holder: id }).catch((error: unknown) => {
      throw withReason(error, { reason: 'start.volume' });
    });
  }
  const others = context.containers.list().map((entry) => entry.record);
  const paths = context.paths.container(id);
  try {
    for (const directory of [paths.upper, paths.work, paths.merged]) {
      mkdirSync(directory, { recursive: true, mode: 0o755 });
    }
    chownSync(paths.upper, hostRoot(record.idMap).uid, hostRoot(record.idMap).gid);
    const trial = {
      ...trialRecord(record, { id, others, heldPorts }),
      files: storeFiles(paths, files, record.idMap),
    };
    const entry = { record: trial, health: undefined };
    await createProcess(context, entry);
    await teardown(context, entry);
  } catch (error) {
    const isExecutable = isSwarmError(error) && error.details['exitCode'] !== undefined;
    if (!isExecutable || !mayRunFromVolume(record)) {
      throw withReason(error, { reason: 'start.runtime' });
    }
  } finally {
    await rm(paths.root, { recursive: true, force: true });
    await rm(paths.files, { recursive: true, force: true });
  }
}

/** A plugin's volume or a block device is not mounted, because the old task may be writing to it on another node. */
async function checkVolume(
  { volumes }: EngineContext,
  { mounts }: ContainerRecord,
  { name, holder }: { readonly name: string; readonly holder: string },
): Promise<void> {
  const { driver, options } = await volumes.inspect(name);
  if (isPluginDriver(driver)) {
    await volumes.plugins.registry.require(driver);
    return;
  }
  if ((await stat(options['device'] ?? '').catch(() => undefined))?.isBlockDevice() === true) {
    return;
  }
  const subpaths = mounts.filter((mount) => mount.name === name).map(({ subpath }) => subpath);
  try {
    await volumes.acquire(name, holder);
    // A mount of the entire volume may copy the subpath from the image.
    if (subpaths.every((subpath) => subpath !== undefined)) {
      subpaths.forEach((subpath) => volumes.mountSubpath(name, holder, subpath));
    }
  } finally {
    await volumes.release(name, holder);
  }
}

/** Whether a volume may provide the executable, directly or through a symbolic link in the image. */
function mayRunFromVolume({ mounts, effective, lower }: ContainerRecord): boolean {
  const targets = mounts.filter(({ type }) => type === 'volume').map(({ destination }) => `${destination}/`);
  return executablePaths(effective).some((path) =>
    targets.some((target) => `${path}/`.startsWith(target) || lower.some((layer) => hasLink(layer, path))),
  );
}

/** The links from /bin and /sbin into /usr, which most images have, do not count. */
function hasLink(layer: string, path: string): boolean {
  let current = '';
  for (const name of path.split('/').slice(1)) {
    current = `${current}/${name}`;
    const found = lstatSync(join(layer, current), { throwIfNoEntry: false });
    if (found?.isDirectory() !== true) {
      return found?.isSymbolicLink() === true && !/^(?:\/usr)?\/s?bin$/.test(current);
    }
  }
  return false;
}

function withReason(error: unknown, { reason }: { readonly reason: string }): SwarmError {
  const why = errorMessage(error);
  return isSwarmError(error) && error.details['reason'] !== undefined
    ? error
    : new SwarmError('failed_precondition', why, { cause: error, details: { reason, params: { why } } });
}
