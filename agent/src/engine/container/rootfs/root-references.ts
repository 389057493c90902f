import { closeSync, constants, openSync } from 'node:fs';

import { isErrno } from '@skep/io/fs';
import type { EngineContext } from '../../context/engine-context.ts';
import { closeInBackground, unmount, unmountInBackground } from '../../runtime/system-calls.ts';
import { isAlive, type ContainerRecord } from '../../state/container-record.ts';
import { isMounted, mountChanges, mountRootfs } from './rootfs.ts';

/**
 * Root filesystems that are mounted only in their container's namespace, by container ID. `fd` keeps the mount alive.
 */
const detached = new Map<string, { readonly path: string; readonly fd: number }>();
/** Reference counts of the host mounts that {@link acquireHostMount} made, by container ID. */
const hostMountRefs = new Map<string, number>();

/**
 * Unmounts a container's root from the host once its process has it. The kernel copies every host mount for each new
 * container and the runtime parses the list, so starts would otherwise slow down linearly. The root stays open until
 * {@link releaseRootfs}: dropping the last reference syncs the disk, which must not delay the process's exit.
 */
export function detachRootfs(
  pid: number,
  context: Pick<EngineContext, 'paths'>,
  { id, idMap }: ContainerRecord,
): void {
  // An ID-mapped root could not be mounted a second time for file access.
  if (idMap !== undefined || detached.has(id) || hostMountRefs.has(id)) {
    return;
  }
  const path = `/proc/${String(pid)}/root`;
  try {
    detached.set(id, { path, fd: openSync(path, constants.O_RDONLY | constants.O_DIRECTORY) });
  } catch (error: unknown) {
    if (isErrno(error, 'ENOENT') || isErrno(error, 'ESRCH')) {
      return; // The process was killed. The teardown removes the mount.
    }
    throw error;
  }
  unmount(context.paths.container(id).merged);
}

/**
 * Releases the root filesystem of an exited container. Unless the mount is volatile, the kernel first syncs the entire
 * underlying filesystem, so this runs in the background.
 */
export async function releaseRootfs(
  { paths }: Pick<EngineContext, 'paths'>,
  { id, config }: ContainerRecord,
): Promise<void> {
  const { merged } = paths.container(id);
  const root = detached.get(id);
  const isVolatile = config.autoRemove === true;
  detached.delete(id);
  if (isMounted(merged)) {
    if (isVolatile || root !== undefined) {
      unmount(merged);
    } else {
      await unmountInBackground(merged);
    }
  }
  if (root !== undefined) {
    if (isVolatile) {
      closeSync(root.fd);
    } else {
      await closeInBackground(root.fd);
    }
  }
}

/** Returns the root as the container's process sees it, including its mounts. Undefined without a process. */
export function rootOfProcess({ id, state }: ContainerRecord): string | undefined {
  return detached.get(id)?.path ?? (isAlive(state.status) ? `/proc/${String(state.pid)}/root` : undefined);
}

/** Mounts a container's root filesystem on the host, without its other mounts, until {@link releaseHostMount}. */
export function acquireHostMount(context: EngineContext, record: ContainerRecord): string {
  const { id } = record;
  const rootfs = detached.has(id) ? mountChanges(context.paths, record) : mountRootfs(context, record);
  hostMountRefs.set(id, (hostMountRefs.get(id) ?? 0) + 1);
  return rootfs;
}

/** Unmounts the root with the last reference, unless a running container uses that mount. */
export function releaseHostMount(context: EngineContext, { id, state }: ContainerRecord): void {
  const remaining = (hostMountRefs.get(id) ?? 1) - 1;
  if (remaining > 0) {
    hostMountRefs.set(id, remaining);
    return;
  }
  hostMountRefs.delete(id);
  if (detached.has(id) || !isAlive(state.status)) {
    unmount(context.paths.container(id).merged);
  }
}
