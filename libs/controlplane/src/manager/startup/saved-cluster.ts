import { SwarmError } from '@skep/kernel';
import { trustedRootsOf } from '@skep/orchestrator/admin/cluster/ca-rotation';
import { Store } from '@skep/store';

import type { RootCa } from '../../cluster/ca/authority.ts';

/** The facts about a saved state that a manager needs before it can start from it. */
export interface SavedCluster {
  readonly logIndex: number;
  readonly identity: { readonly clusterId: string; readonly root: RootCa; readonly caPem: string };
  readonly dataPathPort: number;
  /** Present if autolock is enabled. */
  readonly unlockKey: string | undefined;
}

/** @throws SwarmError `data_loss` if the data is not a cluster state. */
export function readSavedCluster(data: Uint8Array): SavedCluster {
  const store = new Store();
  store.restore(data);
  const cluster = store.view().cluster();
  if (cluster === undefined) {
    throw new SwarmError(
      'data_loss',
      'the saved state contains no cluster: it was saved before the cluster was created',
    );
  }
  return {
    logIndex: store.logIndex,
    identity: { clusterId: cluster.id, root: cluster.ca, caPem: trustedRootsOf(cluster) },
    dataPathPort: cluster.dataPathPort,
    unlockKey: cluster.unlockKey,
  };
}
