import type { Readable } from 'node:stream';

import { unwrap } from '@skep/kernel';

import type { EngineContext } from '../context/engine-context.ts';
import { mountFlagsOf } from '../runtime/system-calls.ts';
import type { ContainerEntry } from '../state/container-record.ts';
import { resolveUser, type ResolvedUser } from '../state/user-lookup.ts';
import type { ContainerLifecycle } from './lifecycle/container-lifecycle.ts';
import { FileView } from './mounts/stopped-mounts.ts';
import { readUserDatabase } from './process/container-spec.ts';
import { discardPreparedProcess } from './process/prepared-processes.ts';
import type { ArchiveRoot } from './rootfs/archive.ts';
import { releaseHostMount, acquireHostMount, rootOfProcess } from './rootfs/root-references.ts';

interface FileTarget {
  readonly entry: ContainerEntry;
  readonly path?: string;
  readonly isWrite?: boolean;
}

interface RootLease {
  readonly at: ArchiveRoot;
  readonly release: () => void;
}

/** Gives the host access to the files of running and stopped containers. */
export class FileAccessor {
  readonly #context: EngineContext;
  readonly #lifecycle: ContainerLifecycle;

  constructor(context: EngineContext, lifecycle: ContainerLifecycle) {
    this.#context = context;
    this.#lifecycle = lifecycle;
  }

  /**
   * Runs `work` on the container's view of `path` or, without a path, on its root filesystem without mounts. Mounts
   * what is needed until `work` ends or the stream that it returns closes.
   */
  async use<T>(
    target: FileTarget,
    work: (at: ArchiveRoot) => Promise<T>,
    streamOf?: (result: T) => Readable,
  ): Promise<T> {
    const { at, release } = await this.#acquire(target);
    let stream: Readable | undefined;
    try {
      const result = await work(at);
      stream = streamOf?.(result);
      stream?.once('close', release);
      return result;
    } finally {
      if (stream === undefined) {
        release();
      }
    }
  }

  /** Resolves the container's user with its own /etc/passwd and /etc/group. */
  findUser(entry: ContainerEntry): Promise<ResolvedUser> {
    return this.use({ entry }, ({ root }) =>
      Promise.resolve(unwrap(resolveUser(entry.record.effective.user, [], readUserDatabase(root)))),
    );
  }

  #acquire({ entry, path, isWrite = false }: FileTarget): Promise<RootLease> {
    return this.#lifecycle.exclusive(entry, async () => {
      // The mounts of a prepared process would hide the container's files.
      await discardPreparedProcess(this.#context, entry);
      const { name, idMap } = entry.record;
      const owners = { containerName: name, ...(idMap === undefined ? {} : { idMap }) };
      const running = rootOfProcess(entry.record);
      if (running !== undefined && path !== undefined) {
        const readOnlyErrorAt = (resolved: string): string | undefined =>
          mountFlagsOf(`${running}${resolved}`).includes('ro')
            ? `${resolved} is on a read-only mount of the container`
            : undefined;
        return { at: { ...owners, root: running, readOnlyErrorAt }, release: () => undefined };
      }
      const rootfs = acquireHostMount(this.#context, entry.record);
      const release = once(
        () => void this.#lifecycle.exclusive(entry, () => releaseHostMount(this.#context, entry.record)),
      );
      try {
        const view =
          path === undefined
            ? undefined
            : await FileView.open(this.#context, entry.record, { path, rootfs, isWrite });
        if (view === undefined) {
          return { at: { ...owners, root: rootfs }, release };
        }
        const readOnlyErrorAt = (resolved: string): string | undefined =>
          view.isReadOnlyAt(resolved) ? 'mounted volume is marked read-only' : undefined;
        const warn = (err: unknown): void =>
          this.#context.log.warn({ err }, 'failed to unmount after a file copy');
        return {
          at: { ...owners, root: view.root, readOnlyErrorAt },
          release: once(() => void view.close().catch(warn).finally(release)),
        };
      } catch (error: unknown) {
        release();
        throw error;
      }
    });
  }
}

function once(action: () => void): () => void {
  let isDone = false;
  return () => {
    if (!isDone) {
      isDone = true;
      action();
    }
  };
}
