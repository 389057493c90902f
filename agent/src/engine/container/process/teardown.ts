import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { removeTreeSync } from '@skep/io/fs';

import { cgroupsPathOf, findRuntime, type EngineContext } from '../../context/engine-context.ts';
import { cgroupDirectories } from '../../runtime/cgroup-host.ts';
import { forgetConmon } from '../../runtime/conmon.ts';
import { deleteContainer, removeExitedContainer } from '../../runtime/oci-runtime.ts';
import { unmount } from '../../runtime/system-calls.ts';
import type { ContainerEntry } from '../../state/container-record.ts';
import { unmountImages } from '../mounts/image-mounts.ts';
import { releaseVolumes } from '../mounts/volumes.ts';
import { releaseRootfs } from '../rootfs/root-references.ts';
import { networkRequest } from './namespaces.ts';

/**
 * Undoes `createProcess`: processes, cgroup, mounts, network and bundle. Idempotent. Logs failures and continues,
 * because the next startup removes leftovers. Set `hasEnded` if the main process is known to have exited.
 */
export async function teardown(
  context: EngineContext,
  entry: ContainerEntry,
  { hasEnded = false }: { readonly hasEnded?: boolean } = {},
): Promise<void> {
  await killProcesses(context, entry, { hasEnded });
  await releaseResources(context, entry);
  await removeBundle(context, entry);
}

/** The first phase of {@link teardown}: kills remaining processes, and removes the cgroup and the runtime's state. */
export async function killProcesses(
  context: EngineContext,
  entry: ContainerEntry,
  { hasEnded }: { readonly hasEnded: boolean },
): Promise<void> {
  const { record } = entry;
  forgetConmon(record.id);
  const runtime = findRuntime(context, record);
  if (runtime !== undefined && existsSync(join(runtime.stateRoot, record.id))) {
    await bestEffort(context, entry)('runtime', async () => {
      const cgroups = cgroupDirectories(context.cgroups, cgroupsPathOf(context, record));
      if (!hasEnded || !removeExitedContainer(runtime, record.id, cgroups)) {
        await deleteContainer(runtime, record.id);
      }
    });
  }
}

/**
 * The second phase of {@link teardown}: releases addresses, ports, volumes and layer mounts, which other containers may
 * need.
 */
export async function releaseResources(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const { record } = entry;
  const attempt = bestEffort(context, entry);
  await Promise.all([
    attempt('rootfs', () => releaseRootfs(context, record)),
    attempt('network', async () => {
      if (networkRequest(record) !== undefined) {
        await context.networks?.release(record.id);
      }
    }),
    attempt('volumes', () => releaseVolumes(context, record)),
  ]);
}

/** The last phase of {@link teardown}: removes the files of the runtime and conmon. */
export async function removeBundle(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const paths = context.paths.container(entry.record.id);
  await bestEffort(context, entry)('bundle', () => {
    unmount(paths.shm);
    unmount(paths.userNamespace);
    unmountImages(paths.bundle);
    removeTreeSync(paths.bundle);
  });
}

type Attempt = (operation: string, work: () => Promise<void> | void) => Promise<void>;

function bestEffort(context: EngineContext, { record }: ContainerEntry): Attempt {
  return async (operation, work) => {
    try {
      await work();
    } catch (err: unknown) {
      context.log.warn(
        { err, containerId: record.id, op: operation },
        'failed to clean up after a container',
      );
    }
  };
}
