import { dockerPortOf, isProxyNode, proxySettingsOf, type Node } from '@skep/model';
import { dataPathAddressOf, isPublicAddress } from '@skep/model/node-addresses';
import { routeOwnersOf } from '@skep/orchestrator';
import { formatNames, formatNodeNames } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { isExposed, openPorts, plainNetworkNames, publicAddressesOf } from '../host/open-ports.ts';
import { clusterHint } from './cluster-hint.ts';

/** Lists what faces the internet. These are hints, because a firewall outside the hosts may already protect them. */
export function checkExposure({ tx }: Pick<ClusterState, 'tx'>): CheckResult {
  const cluster = tx.cluster();
  const nodes = tx.list('node').filter((node) => publicAddressesOf(node).length > 0);
  if (cluster === undefined || nodes.length === 0) {
    return { checked: 0, findings: [] };
  }
  const plain = plainNetworkNames(tx.list('network'));
  const settings = {
    cluster,
    hasPlainNetwork: plain.length > 0,
    hasEncryptedNetwork: plain.length < tx.count('network') || nodes.some((node) => node.hasEncryptedLinks),
    dockerPort: dockerPortOf(cluster),
  };
  const ports = nodes.flatMap((node) => openPorts(node, settings).map((reason) => ({ node, ...reason })));
  const findings = [...Map.groupBy(ports, ({ code }) => code)].map(([code, group]) =>
    clusterHint(code, {
      port: formatNames([...new Set(group.flatMap(({ params }) => params['port'] ?? []))]),
      nodes: formatNodeNames(group.map(({ node }) => node)),
    }),
  );
  const peers = nodes.filter(
    (node) => node.hasEncryptedLinks !== true && isPublicAddress(dataPathAddressOf(node)),
  );
  if (tx.count('node') > 1 && peers.length > 0 && plain.length > 0) {
    const params = { nodes: formatNodeNames(peers), networks: formatNames(plain) };
    findings.push({ ...clusterHint('exposed.plainText', params), severity: 'warning' });
  }
  return { checked: nodes.length, findings: [...findings, ...publishedPorts(tx, nodes)] };
}

function publishedPorts(tx: ReadTx, nodes: readonly Node[]): Finding[] {
  const proxy = proxySettingsOf(tx.cluster());
  const hasProxy = routeOwnersOf(tx).length > 0 && nodes.some((node) => isProxyNode(proxy, node));
  const published = tx
    .list('service')
    .flatMap(({ spec, endpoint }) =>
      (endpoint?.ports ?? []).flatMap(({ publishedPort = 0, protocol, hostIp }) =>
        publishedPort > 0 ? { hostIp, text: `${String(publishedPort)}/${protocol} (${spec.name})` } : [],
      ),
    );
  const open = [...Map.groupBy(published, ({ hostIp }) => hostIp)]
    .filter(([hostIp]) => nodes.some((node) => isExposed(node, hostIp)))
    .flatMap(([, group]) => group.map(({ text }) => text));
  const proxyPorts = hasProxy ? [proxy.httpPort, proxy.httpsPort] : [];
  const ports = formatNames([...proxyPorts.map((port) => `${String(port)}/tcp (proxy)`), ...open.sort()]);
  return ports === '' ? [] : [clusterHint('exposed.published', { ports })];
}
