import { historyKeyOf, type ControlPlane } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';

import { HistoryCipher } from './history-cipher.ts';

/** @throws SwarmError `unavailable` until a joining manager has received the cluster's state. */
export function historyCipherOf(state: Pick<ControlPlane, 'view'>): HistoryCipher {
  const cluster = state.view((tx) => tx.cluster());
  if (cluster === undefined) {
    throw new SwarmError('unavailable', 'this manager has not received the cluster state yet');
  }
  return new HistoryCipher(historyKeyOf(cluster));
}
