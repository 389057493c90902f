import { chownSync, readdirSync, statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';

import { isHostVolume, isPluginDriver } from '@skep/model';

import type { EngineContext } from '../../context/engine-context.ts';
import { existsInRoot } from '../../runtime/system-calls.ts';
import type { ContainerRecord, ResolvedMount } from '../../state/container-record.ts';
import { hostRoot } from '../../state/user-namespaces.ts';
import { isTaskContainer } from '../../volume/local/host-volumes.ts';
import { mayHoldSlotData } from './slot-volumes.ts';

/**
 * Acquires a volume for `holder` and returns its directory. Mounts it if necessary, and populates it from the image on
 * first use. The holder must release it.
 */
export async function acquireVolume(
  context: EngineContext,
  record: ContainerRecord,
  use: { readonly mount: ResolvedMount; readonly rootfs: string; readonly holder: string },
): Promise<string> {
  const { mount, rootfs, holder } = use;
  const name = mount.name ?? '';
  const { driver, options, isAnonymous } = await context.volumes.inspect(name);
  return context.volumes.acquire(name, holder, async (directory) => {
    if (!isPluginDriver(driver) && options['device'] === undefined) {
      chownNewVolume(directory, record);
    }
    if (isPluginDriver(driver) && !isAnonymous && isTaskContainer(record.config)) {
      await context.volumes.plugins.checkForTask(name);
    }
    // Copying the image's files would write to a host directory that the task may only read.
    const isProtected = mount.isReadOnly && isHostVolume(options, driver) && isTaskContainer(record.config);
    if (mount.noCopy !== true && mount.subpath === undefined && !isProtected) {
      await populateVolume(context, { rootfs, target: mount.destination, directory });
    }
  });
}

export async function releaseVolumes(context: EngineContext, { id, mounts }: ContainerRecord): Promise<void> {
  context.volumes.directories.release(id);
  const volumes = mounts.filter(({ type }) => type === 'volume');
  for (const name of new Set(volumes.map((mount) => mount.name ?? ''))) {
    if (await context.volumes.release(name, id)) {
      volumes
        .filter((mount) => mount.name === name)
        .forEach((mount) => publishVolumeEvent(context, mount, { action: 'unmount', container: id }));
    }
  }
}

/** Publishes a volume's mount or unmount event. There is one event per mount point. */
export function publishVolumeEvent(
  { events }: Pick<EngineContext, 'events'>,
  mount: ResolvedMount,
  { action, container }: { readonly action: 'mount' | 'unmount'; readonly container: string },
): void {
  const mountAttributes = {
    destination: mount.destination,
    propagation: mount.propagation,
    'read/write': String(!mount.isReadOnly),
  };
  events.publish({
    kind: 'volume',
    action,
    actorId: mount.name ?? '',
    attributes: {
      container,
      driver: mount.driver ?? 'local',
      ...(action === 'mount' ? mountAttributes : {}),
    },
  });
}

/** Gives a new, empty volume to the remapped root user of the first container that mounts it. */
function chownNewVolume(directory: string, { idMap }: ContainerRecord): void {
  const { uid, gid } = statSync(directory);
  if (idMap !== undefined && uid === 0 && gid === 0 && readdirSync(directory).length === 0) {
    chownSync(directory, hostRoot(idMap).uid, hostRoot(idMap).gid);
  }
}

/** Copies the image's content, owner and mode at the mount point into an empty volume. */
async function populateVolume(
  context: EngineContext,
  copy: { readonly rootfs: string; readonly target: string; readonly directory: string },
): Promise<void> {
  const { rootfs, target, directory } = copy;
  if (!existsInRoot(rootfs, target) || (await readdir(directory)).length > 0) {
    return;
  }
  const [stat] = await context.pool.stat({ kind: 'stat', root: rootfs, paths: [target] });
  if (stat === undefined || stat.isDangling) {
    return;
  }
  const [resolved] = await context.pool.stat({ kind: 'stat', root: rootfs, paths: [stat.resolvedPath] });
  if (resolved === undefined || (resolved.mode & 0o170000) !== 0o040000) {
    return;
  }
  const tar = context.pool.pack({
    kind: 'pack',
    root: rootfs,
    path: stat.resolvedPath,
    name: '',
    asLayer: false,
  });
  await context.pool.unpack(
    { kind: 'unpack', root: directory, directory: '', asLayer: false },
    { input: tar },
  );
  const { mode, uid, gid } = resolved;
  await context.pool.adjust({ kind: 'adjust', root: directory, directories: [{ path: '', mode, uid, gid }] });
}

/** Removes a container's anonymous volumes, except those with the data of a slot. Failures are only logged. */
export async function removeAnonymousVolumes(context: EngineContext, record: ContainerRecord): Promise<void> {
  for (const mount of record.mounts) {
    if (mount.type === 'volume' && mount.isAnonymous === true && mount.name !== undefined) {
      try {
        if (await mayHoldSlotData(context, record, mount)) {
          context.log.warn(
            { volume: mount.name, container: record.name, target: mount.destination },
            'kept an anonymous volume that may hold the data of a task',
          );
        } else {
          // With `force`, the volume of a stopped plugin would lose its record.
          await context.volumes.remove(mount.name, { force: !isPluginDriver(mount.driver) });
        }
      } catch (err) {
        context.log.warn({ err, volume: mount.name }, 'failed to remove an anonymous volume');
      }
    }
  }
}
