import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { unmountImages } from './container/mounts/image-mounts.ts';
import { removeFileView } from './container/mounts/stopped-mounts.ts';
import { isMounted } from './container/rootfs/rootfs.ts';
import type { EngineContext } from './context/engine-context.ts';
import { deleteContainer } from './runtime/oci-runtime.ts';
import { cleanUpOrphanedExecs, killInterruptedStart } from './runtime/orphaned-processes.ts';
import { unmount } from './runtime/system-calls.ts';
import { removeMapped } from './state/user-namespaces.ts';

const CONTAINER_ID = /^[0-9a-f]{64}$/;

/**
 * Removes mounts, bundles, runtime states and directories that no container owns. Call it before the engine starts any
 * container or exec. An orphan that cannot be removed is logged and stays until the next start.
 */
export async function removeOrphans(context: EngineContext): Promise<void> {
  const { paths, runtimes, log } = context;
  const each = async (
    directory: string,
    isOrphan: (id: string) => boolean,
    remove: (id: string) => Promise<void> | void,
  ): Promise<void> => {
    for (const id of (await readdir(directory)).filter(isOrphan)) {
      try {
        await remove(id);
      } catch (err) {
        log.warn({ err, path: join(directory, id) }, 'failed to remove an orphaned resource');
      }
    }
  };
  const isUnowned = (id: string): boolean => context.containers.find(id) === undefined;
  const removeTree = (path: string): Promise<void> => rm(path, { recursive: true, force: true });
  await each(
    paths.fileViews,
    () => true,
    (name) => removeFileView(join(paths.fileViews, name)),
  );
  // These mounts exist only during a start, so all of them are from interrupted starts.
  await each(
    paths.mapped,
    () => true,
    (id) => removeMapped(join(paths.mapped, id)),
  );
  await each(paths.bundles, isUnowned, (id) => killInterruptedStart(join(paths.bundles, id)));
  for (const runtime of runtimes.values()) {
    await each(
      runtime.stateRoot,
      (id) => isUnowned(id) && CONTAINER_ID.test(id),
      (id) => deleteContainer(runtime, id),
    );
  }
  await each(paths.secrets, isUnowned, async (id) => {
    const stateRoot = paths.container(id).privateRuntime;
    // crun names its state file `status`, and runc `state.json`.
    const runtime = runtimes.get(existsSync(join(stateRoot, id, 'state.json')) ? 'runc' : 'crun');
    if (runtime !== undefined && existsSync(join(stateRoot, id))) {
      await deleteContainer({ ...runtime, stateRoot }, id);
    }
  });
  await each(paths.bundles, isUnowned, (id) => {
    const { shm, userNamespace, bundle } = paths.container(id);
    unmount(shm);
    unmount(userNamespace);
    unmountImages(bundle);
    return removeTree(bundle);
  });
  await each(paths.containers, isUnowned, (id) => {
    if (isMounted(paths.container(id).merged)) {
      unmount(paths.container(id).merged);
    }
    return removeTree(join(paths.containers, id));
  });
  await each(paths.exits, isUnowned, (id) => context.exits.forget(id));
  await each(paths.secrets, isUnowned, (id) => removeTree(join(paths.secrets, id)));
  await cleanUpOrphanedExecs(paths.execs, log);
  await context.images.content.removeLeftovers();
}
