import { historyKeyOf, type ControlPlane } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import { supports, type Cluster, type Node, type Upgrade } from '@skep/model';

import { HistoryCipher } from './history-cipher.ts';

/** Releases that cannot read an encrypted history. */
const OLDER_RELEASE = /^0\.[12]\./;

interface EncryptionPolicy {
  readonly isEncrypted: boolean;
  /** Whether an older manager is in the cluster; it writes plaintext rows to a shared database. */
  readonly hasOlderWriter: boolean;
}

export interface HistoryEncryption extends EncryptionPolicy {
  readonly cipher: HistoryCipher;
}

interface PolicyFacts {
  readonly isAutoLocked: boolean;
  readonly nodes: readonly Pick<Node, 'manager' | 'description'>[];
  readonly upgrades: readonly Pick<Upgrade, 'state' | 'packages'>[];
}

/**
 * The history is encrypted unless an older release has to read it: a manager still runs one, or a rollback to one is in
 * progress. With auto-lock it is always encrypted.
 */
export function encryptionPolicy({ isAutoLocked, nodes, upgrades }: PolicyFacts): EncryptionPolicy {
  const hasOlderWriter = nodes.some(isOlderManager);
  const isRollingBack = upgrades.some(
    ({ state, packages }) =>
      (state === 'running' || state === 'paused') &&
      packages.some(({ version }) => OLDER_RELEASE.test(version)),
  );
  return { isEncrypted: isAutoLocked || !(hasOlderWriter || isRollingBack), hasOlderWriter };
}

/** A manager that has just joined has no level yet, so a missing level alone is no evidence. */
function isOlderManager({ manager, description }: PolicyFacts['nodes'][number]): boolean {
  return (
    manager !== undefined &&
    ((manager.level !== undefined && !supports({ manager }, 'historyEncryption')) ||
      OLDER_RELEASE.test(description?.engine.version ?? ''))
  );
}

type StateReader = Pick<ControlPlane, 'view'>;

/** @throws SwarmError `unavailable` until a joining manager has received the cluster's state. */
export function historyCipherOf(state: StateReader): HistoryCipher {
  return new HistoryCipher(historyKeyOf(clusterOf(state)));
}

/** @throws SwarmError `unavailable` until a joining manager has received the cluster's state. */
export function historyEncryptionOf(state: StateReader): HistoryEncryption {
  const isAutoLocked = clusterOf(state).spec.autoLockManagers;
  const policy = state.view((tx) =>
    encryptionPolicy({
      isAutoLocked,
      nodes: tx.list('node'),
      upgrades: tx.list('upgrade'),
    }),
  );
  return { ...policy, cipher: historyCipherOf(state) };
}

function clusterOf(state: StateReader): Cluster {
  const [cluster] = state.view((tx) => tx.list('cluster'));
  if (cluster === undefined) {
    throw new SwarmError('unavailable', 'this manager has not received the cluster state yet');
  }
  return cluster;
}
