import { isEncryptedNetwork } from '@skep/model/network-encryption';
import type { WireNetwork } from '@skep/wire';

import { MAIN_TABLE, type Route } from '../kernel/kernel-object.ts';
import type { Naming } from '../state/naming.ts';

/**
 * Returns the routes for the unused addresses of an overlay network's subnet. An encrypted network also has one in the
 * main table, so that its packets cannot take the default route if our rules or our table are deleted.
 */
export function subnetRoutes({ routeTable }: Naming, network: WireNetwork, destination: string): Route[] {
  const route = { kind: 'route', table: routeTable, destination, type: 'unreachable' } as const;
  if (!isEncryptedNetwork(network.driverOpts)) {
    return [route];
  }
  // An ICMP error quotes the payload, and would not return through the tunnel to a client of the mesh.
  const blackhole = { ...route, type: 'blackhole' } as const;
  return [network.isIngress ? blackhole : route, { ...blackhole, table: MAIN_TABLE, metric: routeTable }];
}
