import { sha256Hex } from '@skep/kernel';
import type { Cluster } from '@skep/model';

/**
 * Derives the key with which proxies identify themselves to the managers' API. The source address would not do,
 * because every container on a proxy's host shares it.
 */
export function consoleProxyKeyOf({ ca }: Pick<Cluster, 'ca'>): string {
  return sha256Hex(new TextEncoder().encode(`console proxy\n${ca.keyPem}`));
}
