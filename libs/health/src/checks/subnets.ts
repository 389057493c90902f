import { formatPrefix, overlapsPrefix, requirePrefix } from '@skep/kernel';
import type { Network } from '@skep/model';
import { DOCKER_ADDRESS_POOL, followsPools, isInPools } from '@skep/model/address-pools';
import { DEFAULT_ADDRESS_POOLS } from '@skep/model/defaults';
import { isSummaryRoute, likelyVpcOf, rangesOfNode } from '@skep/model/host-ranges';
import { formatNames, nodeName, stackOf } from '@skep/reasons';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { clusterHint } from './cluster-hint.ts';

/** Warns of overlay subnets that hide a network of the hosts, and hints at those that may hide one. */
export function checkSubnets({ tx }: Pick<ClusterState, 'tx'>): CheckResult {
  const networks = tx.list('network');
  const ranges = tx
    .list('node')
    .flatMap((node) => rangesOfNode(node).map(({ subnet }) => ({ node, subnet })))
    .filter(({ subnet }) => !isSummaryRoute(subnet));
  // Most hosts share a VPC, so few ranges remain to compare with each subnet.
  const vpcs = [...Map.groupBy(ranges, ({ subnet }) => formatPrefix(likelyVpcOf(subnet)))].map(
    ([vpc, hosts]) => ({ vpc: requirePrefix(vpc), hosts }),
  );
  const findings = poolHints(tx.cluster()?.addressPools ?? [], networks);
  const nearby: string[] = [];
  for (const { id, spec, ipam = [] } of networks) {
    for (const { subnet } of ipam) {
      const prefix = requirePrefix(subnet);
      const near = vpcs.filter(({ vpc }) => overlapsPrefix(vpc, prefix)).flatMap(({ hosts }) => hosts);
      const hidden = near.find((host) => overlapsPrefix(host.subnet, prefix));
      const network = `${spec.name} (${subnet})`;
      if (hidden !== undefined) {
        const params = { network, range: formatPrefix(hidden.subnet), node: nodeName(hidden.node) };
        findings.push({
          subject: { kind: 'network', id, name: spec.name, stack: stackOf(spec.labels) },
          severity: 'warning',
          reason: { code: 'subnet.overlap', params },
        });
        break;
      } else if (near.length > 0) {
        nearby.push(network);
      }
    }
  }
  if (nearby.length > 0) {
    findings.push(clusterHint('subnet.nearby', { networks: formatNames(nearby.sort()) }));
  }
  return { checked: networks.length, findings };
}

function poolHints(pools: readonly string[], networks: readonly Network[]): Finding[] {
  const subnets = networks.find(followsPools)?.ipam?.map(({ subnet }) => subnet) ?? [];
  const draining = subnets.filter((subnet) => !isInPools(subnet, pools));
  if (draining.length > 0) {
    const code = draining.length === subnets.length ? 'subnet.poolsFull' : 'subnet.draining';
    return [clusterHint(code, { subnets: draining.join(', ') })];
  }
  return pools[0] === DOCKER_ADDRESS_POOL
    ? [clusterHint('subnet.commonPool', { pools: DEFAULT_ADDRESS_POOLS.join(',') })]
    : [];
}
