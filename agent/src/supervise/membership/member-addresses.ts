import { DEFAULT_DATA_PATH_PORT } from '@skep/model';

import { fetchDataPathPort } from '../../cluster/certificate-client.ts';
import type { MembershipState } from '../../cluster/identity-store.ts';
import { chooseAddresses, managerAddress, type NodeAddresses } from '../address/address.ts';
import {
  assertDataPathPortIsFree,
  chooseDataPathPort,
  imagePortOf,
  managerPortOf,
  observePortHost,
  withManagerPortOf,
  withNodePorts,
  type NodePorts,
} from '../address/cluster-ports.ts';
import type { MembershipOptions } from './membership-options.ts';
import type { NodeControlInfo, SwarmInitOptions, SwarmJoinOptions } from './node-control.ts';

type MemberAddresses = NodePorts & { readonly dataPathPort: number };

/** Returns the addresses and ports of the first manager. A restored cluster keeps the VXLAN port of its backup. */
export function addressesForInit(request: SwarmInitOptions, parts: MembershipOptions): MemberAddresses {
  const host = observePortHost();
  return {
    ...withNodePorts(chooseAddresses(request, parts), request, parts.ports, host),
    dataPathPort: chooseDataPathPort(request.dataPathPort, host),
  };
}

/** Returns the addresses and ports of a joining node. It fails before the cluster has a record of the node. */
export async function addressesForJoin(
  request: SwarmJoinOptions,
  parts: MembershipOptions,
): Promise<MemberAddresses> {
  const host = observePortHost();
  const addresses = withNodePorts(chooseAddresses(request, parts), request, parts.ports, host);
  const dataPathPort = await fetchDataPathPort(request.remoteAddrs.map(managerAddress), request.joinToken);
  assertDataPathPortIsFree(dataPathPort, host);
  return { ...addresses, dataPathPort: dataPathPort ?? DEFAULT_DATA_PATH_PORT };
}

/** Returns the addresses that `--force-new-cluster` changes. */
export function addressesForRecovery(
  request: SwarmInitOptions,
  parts: MembershipOptions,
  state: MembershipState,
): Partial<NodeAddresses> {
  return request.advertiseAddr === undefined
    ? {}
    : withManagerPortOf(state, chooseAddresses(request, parts), request, parts.ports);
}

export function portInfoOf(
  state: MembershipState | undefined,
  { ports }: MembershipOptions,
): Pick<NodeControlInfo, 'ports'> {
  return state === undefined
    ? {}
    : {
        ports: {
          manager: managerPortOf(state),
          dataPath: state.dataPathPort,
          image: imagePortOf(state, ports),
        },
      };
}
