import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { cgroupDirectories } from '../runtime/cgroup-host.ts';
import { forgetConmon } from '../runtime/conmon.ts';
import { deleteContainer, removeEndedContainer } from '../runtime/oci-runtime.ts';
import { unmount } from '../runtime/system-calls.ts';
import type { ContainerEntry } from '../state/container-record.ts';
import { cgroupsPathOf, type EngineContext } from '../state/engine-context.ts';
import { networkRequest } from './container-namespaces.ts';
import { releaseVolumes } from './container-volumes.ts';
import { letRootGo } from './own-roots.ts';
import { unmountImages } from './image-mounts.ts';

/**
 * Unmakes what `createProcess` made: processes, cgroup, mounts, network, bundle. Idempotent; goes on after a
 * failure and logs it, because what is left is collected when the engine opens the next time. `hasEnded` says that the
 * container's first process is known to have ended.
 */
export async function teardown(
  context: EngineContext,
  entry: ContainerEntry,
  { hasEnded = false }: { readonly hasEnded?: boolean } = {},
): Promise<void> {
  await endProcesses(context, entry, { hasEnded });
  await giveBack(context, entry);
  await removeBundle(context, entry);
}

/** The part of {@link teardown} that ends what still runs, and removes the cgroup and what the runtime knows. */
export async function endProcesses(
  context: EngineContext,
  entry: ContainerEntry,
  { hasEnded }: { readonly hasEnded: boolean },
): Promise<void> {
  const { record } = entry;
  forgetConmon(record.id);
  const runtime = context.runtimes.get(record.runtime);
  if (runtime !== undefined && existsSync(join(runtime.stateRoot, record.id))) {
    await attemptsOf(context, entry)('runtime', async () => {
      const cgroups = cgroupDirectories(context.cgroups, cgroupsPathOf(context, record));
      if (!hasEnded || !removeEndedContainer(runtime, record.id, cgroups)) {
        await deleteContainer(runtime, record.id);
      }
    });
  }
}

/** The part of {@link teardown} that others may be waiting for: addresses, ports, volumes, mounts of layers. */
export async function giveBack(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const { record } = entry;
  const attempt = attemptsOf(context, entry);
  await Promise.all([
    attempt('rootfs', () => letRootGo(context, record)),
    attempt('network', async () => {
      if (networkRequest(record) !== undefined) {
        await context.networks?.release(record.id);
      }
    }),
    attempt('volumes', () => releaseVolumes(context, record)),
  ]);
}

/** The rest of {@link teardown}: files that only the runtime and conmon had. */
export async function removeBundle(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const paths = context.paths.container(entry.record.id);
  await attemptsOf(context, entry)('bundle', () => {
    unmount(paths.shm);
    unmount(paths.userNamespace);
    unmountImages(paths.bundle);
    rmSync(paths.bundle, { recursive: true, force: true });
  });
}

type Attempt = (what: string, work: () => Promise<void> | void) => Promise<void>;

function attemptsOf(context: EngineContext, { record }: ContainerEntry): Attempt {
  return async (what, work) => {
    try {
      await work();
    } catch (err: unknown) {
      context.log.warn({ err, containerId: record.id, op: what }, 'failed to clean up after a container');
    }
  };
}
