import type { Client } from '@skep/contract';
import type { Node } from '@skep/model';
import { unprobedNodes, type Reader } from '@skep/reasons';

import { formatNodeNames } from './doctor-network.ts';

/** Lists what `swarm why` could not verify for an object that runs on the nodes `ids`. */
export async function uncheckedOf(
  client: Client,
  { ids, nodes }: { readonly ids: ReadonlySet<string>; readonly nodes: readonly Node[] },
  { texts: { labels } }: Reader,
): Promise<string[]> {
  const unprobed = unprobedNodes(nodes).filter(({ id }) => ids.has(id));
  const { hasQuorum } = await client.call('getRaft', {});
  return [
    ...(hasQuorum ? [] : [labels.uncheckedQuorum]),
    ...(unprobed.length === 0
      ? []
      : [labels.uncheckedDataPath.replace('{nodes}', () => formatNodeNames(unprobed))]),
  ];
}
