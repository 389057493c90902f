import type { KeyedMutex } from '@skep/io/concurrency';
import type { RegistryConfig } from '@skep/oci';

import type { BuildRequest } from '../../api/build-api.ts';
import type { ImageApi } from '../../api/image-api.ts';
import type { ClusterImages } from '../../api/shared-images.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import type { CacheMounts } from '../cache/cache-mounts.ts';
import type { ContextCopies } from '../cache/context-copies.ts';
import type { StepCache } from '../cache/step-cache.ts';
import type { FilePool } from '../files/file-pool.ts';
import type { BuildProgress } from './progress.ts';
import type { Workspace } from './workspace.ts';

/** State that all builds of an engine share. */
export interface Builder {
  readonly context: EngineContext;
  readonly images: ImageApi;
  readonly exchange: { readonly cluster: ClusterImages | undefined };
  readonly registries: RegistryConfig;
  readonly files: FilePool;
  readonly steps: StepCache;
  readonly cacheMounts: CacheMounts;
  readonly contextCopies: ContextCopies;
  readonly locks: KeyedMutex;
  /** Whether a running build uses this cache record. */
  readonly isInUse: (id: string) => boolean;
}

export interface Build extends Builder {
  readonly request: BuildRequest;
  readonly workspace: Workspace;
  readonly progress: BuildProgress;
  /** Aborted when the client disconnects or a stage fails. */
  readonly signal: AbortSignal;
  readonly fail: (error: unknown) => void;
  /** The ids of the cache records that it uses, and the descriptions of the cache mounts. */
  readonly usedSteps: Set<string>;
  readonly usedMounts: Map<string, string>;
  /** The directories of the cache mounts that `--no-cache` has emptied, by id. */
  readonly emptiedMounts: Map<string, Promise<string>>;
}

/** Runs `work` with locks that all builds share. Cancelling the build ends the wait. Sorting prevents a deadlock. */
export async function withLocks<T>(
  build: Build,
  keys: readonly string[],
  work: () => Promise<T>,
): Promise<T> {
  const { locks, signal } = build;
  signal.throwIfAborted();
  const [first, ...others] = [...new Set(keys)].sort();
  if (first === undefined) {
    return work();
  }
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const abort = (): void => reject(signal.reason);
  signal.addEventListener('abort', abort, { once: true });
  const locked = (): Promise<T> => {
    signal.removeEventListener('abort', abort);
    return withLocks(build, others, work);
  };
  locks.run(first, locked).then(resolve, reject);
  return promise;
}

/** Returns the value for a key, and creates it on first use. */
export function memoized<K, V>(values: Map<K, V>, key: K, create: () => V): V {
  const value = values.get(key) ?? create();
  values.set(key, value);
  return value;
}
