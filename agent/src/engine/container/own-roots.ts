import { closeSync, constants, openSync } from 'node:fs';

import { isErrno } from '@skep/oci';

import { closeInBackground, unmount, unmountInBackground } from '../runtime/system-calls.ts';
import { isAlive, type ContainerRecord } from '../state/container-record.ts';
import type { EngineContext } from '../state/engine-context.ts';
import { isMounted, mountChanges, mountRootfs, unmountRootfs } from './rootfs.ts';

/** Of containers whose process has a root that the host does not see: where it is, and what keeps it. */
const own = new Map<string, { readonly path: string; readonly fd: number }>();
/** How many read or write a container's files where the host sees them. */
const borrowers = new Map<string, number>();

/**
 * Takes a container's root away from the mounts of the host as soon as its process has it: the kernel copies all of them for
 * each new container, and the runtime reads their list, so that each start would take longer than the one before.
 * It is held open until {@link letRootGo}: whoever is the last to leave waits until the disk has everything, and that
 * must not be the process that ends.
 */
export function leaveRootTo(
  pid: number,
  context: Pick<EngineContext, 'paths'>,
  { id, idMap }: ContainerRecord,
): void {
  // With owners of its own it could not be mounted a second time for those who take files out.
  if (idMap !== undefined || own.has(id) || borrowers.has(id)) {
    return;
  }
  const path = `/proc/${String(pid)}/root`;
  try {
    own.set(id, { path, fd: openSync(path, constants.O_RDONLY | constants.O_DIRECTORY) });
  } catch (error: unknown) {
    if (isErrno(error, 'ENOENT') || isErrno(error, 'ESRCH')) {
      return; // It was killed: what is mounted goes with all the rest.
    }
    throw error;
  }
  unmount(context.paths.container(id).merged);
}

/**
 * Lets go of the root of a container that has ended, wherever it is. The kernel first writes down what was changed, and
 * whatever else waits for the same disk; not so for a passing one.
 */
export async function letRootGo(
  { paths }: Pick<EngineContext, 'paths'>,
  { id, config }: ContainerRecord,
): Promise<void> {
  const { merged } = paths.container(id);
  const root = own.get(id);
  const isPassing = config.autoRemove === true;
  own.delete(id);
  if (isMounted(merged)) {
    if (isPassing || root !== undefined) {
      unmount(merged);
    } else {
      await unmountInBackground(merged);
    }
  }
  if (root !== undefined) {
    if (isPassing) {
      closeSync(root.fd);
    } else {
      await closeInBackground(root.fd);
    }
  }
}

/** The root of a container as its process sees it, with all that is mounted there; undefined when there is no process. */
export function rootOfProcess({ id, state }: ContainerRecord): string | undefined {
  return own.get(id)?.path ?? (isAlive(state.status) ? `/proc/${String(state.pid)}/root` : undefined);
}

/** Mounts a container's own files, without what is mounted among them, where the host sees them, until {@link giveRootBack}. */
export function lendRoot(context: EngineContext, record: ContainerRecord): string {
  const { id } = record;
  const rootfs = own.has(id) ? mountChanges(context.paths, record) : mountRootfs(context, record);
  borrowers.set(id, (borrowers.get(id) ?? 0) + 1);
  return rootfs;
}

/** The last one who gives it back unmounts it, unless the container has been started with it. */
export function giveRootBack(context: EngineContext, { id, state }: ContainerRecord): void {
  const left = (borrowers.get(id) ?? 1) - 1;
  if (left > 0) {
    borrowers.set(id, left);
    return;
  }
  borrowers.delete(id);
  if (own.has(id) || !isAlive(state.status)) {
    unmountRootfs(context.paths, id);
  }
}
