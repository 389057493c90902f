import { hkdfSync } from 'node:crypto';

import { sha256Hex } from '@skep/kernel';
import type { Cluster } from '@skep/model';

/** These keys are derived from the cluster's first CA key. They are stored in the cluster object when that key changes. */

/**
 * Returns the key with which proxies identify themselves to the managers' API. The source address would not do,
 * because every container on a proxy's host shares it.
 */
export function consoleProxyKeyOf({ ca }: Pick<Cluster, 'ca'>): string {
  return ca.consoleProxyKey ?? sha256Hex(new TextEncoder().encode(`console proxy\n${ca.keyPem}`));
}

function storedOrDerived(
  { id, ca }: Pick<Cluster, 'id' | 'ca'>,
  stored: string | undefined,
  purpose: string,
): Uint8Array {
  return stored === undefined
    ? new Uint8Array(hkdfSync('sha256', ca.keyPem, id, purpose, 32))
    : Buffer.from(stored, 'hex');
}

/** Returns the key that encrypts the history database. */
export function historyKeyOf(cluster: Pick<Cluster, 'id' | 'ca'>): Uint8Array {
  return storedOrDerived(cluster, cluster.ca.historyKey, 'skep history');
}

/** Returns the key that encrypts the credentials of notification channels. */
export function channelKeyOf(cluster: Pick<Cluster, 'id' | 'ca'>): Uint8Array {
  return storedOrDerived(cluster, cluster.ca.channelKey, 'skep notification channels');
}
