import { observeNftJson } from '../kernel/observe.ts';
import { plainElements } from '../nft/parse-nft.ts';
import { nftTableOf } from '../nft/render-nft.ts';
import type { Naming } from '../state/naming.ts';
import type { HostNetwork } from './host-network.ts';

/** Returns the running containers that predate the `told_apart` set: none of their addresses is in it. */
export async function findEarlierContainers(naming: Naming, host: HostNetwork): Promise<ReadonlySet<string>> {
  const sets = await observeNftJson(nftTableOf(4, naming.nftTable), 'sets');
  const zoned = plainElements(sets, 'told_apart');
  const containers = zoned === undefined ? [] : [...host.containers.values()];
  return new Set(
    containers
      .filter(({ attachments }) => !attachments.some(({ address = '' }) => zoned?.has(address)))
      .map(({ containerId }) => containerId),
  );
}
