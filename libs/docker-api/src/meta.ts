import type { ObjectMeta } from '@skep/model';

import { formatTimeMs } from './timestamps.ts';

/** The metadata of every swarm object. Updates send `Version.Index` back for optimistic locking. */
export interface DockerMeta {
  readonly Version: { readonly Index?: number };
  readonly CreatedAt: string;
  readonly UpdatedAt: string;
}

export function metaToDocker(meta: Pick<ObjectMeta, 'version' | 'createdAtMs' | 'updatedAtMs'>): DockerMeta {
  return {
    Version: { Index: meta.version },
    CreatedAt: formatTimeMs(meta.createdAtMs),
    UpdatedAt: formatTimeMs(meta.updatedAtMs),
  };
}
