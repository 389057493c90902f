import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { posix } from 'node:path';

import { SwarmError } from '@skep/kernel';

import type { EngineContext } from '../../context/engine-context.ts';
import type { ContainerRecord, ResolvedMount } from '../../state/container-record.ts';
import { mountImage, unmountImages } from './image-mounts.ts';
import { acquireVolume } from './volumes.ts';

/** Returns the innermost mount, other than a tmpfs, that contains a container path. */
export function mountOfPath(mounts: readonly ResolvedMount[], path: string): ResolvedMount | undefined {
  const clean = posix.normalize(`/${path}`);
  const containing = mounts.filter(
    ({ type, destination }) =>
      type !== 'tmpfs' && (clean === destination || clean.startsWith(`${destination}/`)),
  );
  return containing.sort((a, b) => a.destination.length - b.destination.length).at(-1);
}

/** A mount of a stopped container, opened as a host directory. */
export interface OpenedMount {
  readonly root: string;
  readonly destination: string;
  readonly isReadOnly: boolean;
  readonly release: () => Promise<void>;
}

/**
 * Opens the mount that contains a path of a stopped container. Returns undefined for a path in the root filesystem. A
 * new volume is first populated from the image, as on start.
 */
export async function openMountOfPath(
  context: EngineContext,
  record: ContainerRecord,
  target: { readonly path: string; readonly rootfs: string },
): Promise<OpenedMount | undefined> {
  const mount = mountOfPath(record.mounts, target.path);
  if (mount === undefined) {
    return undefined;
  }
  const { destination, isReadOnly } = mount;
  if (mount.type === 'bind') {
    return statSync(mount.source, { throwIfNoEntry: false })?.isDirectory() === true
      ? { root: mount.source, destination, isReadOnly, release: () => Promise.resolve() }
      : undefined;
  }
  if (mount.type === 'image') {
    return openImageMount(context, record, mount);
  }
  const name = mount.name ?? '';
  const holder = `files of ${record.id}`;
  const release = async (): Promise<void> => {
    await context.volumes.release(name, holder);
  };
  try {
    const directory = await acquireVolume(context, record, { mount, rootfs: target.rootfs, holder });
    const root =
      mount.subpath === undefined ? directory : context.volumes.mountSubpath(name, holder, mount.subpath);
    return { root, destination, isReadOnly, release };
  } catch (error: unknown) {
    await release();
    throw error;
  }
}

function openImageMount(context: EngineContext, record: ContainerRecord, mount: ResolvedMount): OpenedMount {
  // Recovery removes bundles that belong to no container.
  const bundle = mkdtempSync(`${context.paths.bundles}/files-`);
  const remove = (): void => {
    unmountImages(bundle);
    rmSync(bundle, { recursive: true, force: true });
  };
  try {
    const root = mountImage(context, record, mount, bundle);
    if (!statSync(root).isDirectory()) {
      throw new SwarmError(
        'failed_precondition',
        `${mount.destination} is a mounted file: start the container to copy it`,
      );
    }
    return {
      root,
      destination: mount.destination,
      isReadOnly: true,
      release: () => Promise.resolve().then(remove),
    };
  } catch (error: unknown) {
    remove();
    throw error;
  }
}
