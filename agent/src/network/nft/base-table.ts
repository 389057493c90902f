import { defined, type IpFamily } from '@skep/kernel';

import type { ActiveOverlay } from '../state/active-overlays.ts';
import {
  BRIDGE_GROUP_MASK,
  GROUP_MASK,
  MARK_MASK,
  FAST_PATH_PRIORITY,
  bridgeGroup,
} from '../state/naming.ts';
import type { PlanInput } from '../state/plan-input.ts';
import { fixedBalancers } from './balancing.ts';
import { baseChains, baseSets, hex, type BaseParameters } from './nft-base.ts';
import type { NftModel } from './render-nft.ts';
import { vxlanGuard } from './vxlan-guard.ts';

/** Returns a family's table with its sets and fixed chains. Networks, containers and services add the elements. */
export function baseTable(family: IpFamily, input: PlanInput, ingress: ActiveOverlay | undefined): NftModel {
  const { naming, host, cluster, localNetworks } = input;
  const base = defined<BaseParameters>({
    vxlanGuard: family === 4 ? vxlanGuard(input) : undefined,
    metadataAddresses: host.metadataAddresses ?? [],
    prefix: naming.devicePrefix,
    group: hex(naming.groupBase),
    groupMask: hex(GROUP_MASK),
    bridgeGroup: hex(bridgeGroup(naming, 0)),
    bridgeGroupMask: hex(BRIDGE_GROUP_MASK),
    markMask: hex(MARK_MASK),
    isSourceChecked: host.allRpFilter < 2,
    fastPathPriority: host.hasFastPath ? FAST_PATH_PRIORITY.nft : undefined,
    nodeAddress: cluster?.self.dataPathAddr,
    isolatedGroups: localNetworks
      .filter(({ isIsolated }) => isIsolated === true)
      .map(({ groupIndex }) => hex(bridgeGroup(naming, groupIndex))),
    ingressGroup: ingress === undefined ? undefined : hex(ingress.group),
  });
  const nodes = new Map(base.vxlanGuard?.addresses.map((address) => [address, '']));
  const sets = Object.entries(baseSets(family, host.hasNumberedMaps));
  return {
    sets: new Map(
      sets.map(([name, set]) => [name, { ...set, elements: name === 'node_addresses' ? nodes : new Map() }]),
    ),
    chains: new Map([
      ...Object.entries(baseChains(family, base)),
      ...(host.hasNumberedMaps ? fixedBalancers(family) : []),
    ]),
  };
}
