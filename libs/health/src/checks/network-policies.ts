import type { Service } from '@skep/model';
import { needsIsolation } from '@skep/orchestrator';
import { projectOf, type ReadTx } from '@skep/store';

import type { CheckResult, ClusterState, Denial } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';

/** The most frequent denials of a service that are shown. */
const PER_SERVICE_MAX = 5;

const CODES = {
  'allow-from': 'policy.deniedFrom',
  'allow-to': 'policy.deniedTo',
  'node-ports': 'policy.deniedNodePort',
} as const;

const keyOf = ({ serviceId, rule, peer, port }: Denial): string =>
  `denied:${serviceId}:${rule}:${peer}:${port}`;

/** Reports the connections that the nodes have denied recently. That may be intended, so it raises no alert. */
export function checkNetworkPolicies({
  tx,
  nodes,
  services,
  usage,
}: Pick<ClusterState, 'tx' | 'nodes' | 'services' | 'usage'>): CheckResult {
  const sums = new Map<string, Denial>();
  for (const reported of nodes.flatMap(({ id }) => usage.denials?.(id) ?? [])) {
    const denial = withoutForeignPeer(tx, reported);
    sums.set(keyOf(denial), { ...denial, count: denial.count + (sums.get(keyOf(denial))?.count ?? 0) });
  }
  const byService = Map.groupBy(
    [...sums.values()].sort((a, b) => b.count - a.count),
    ({ serviceId }) => serviceId,
  );
  return {
    checked: services.filter(({ service }) => needsIsolation(tx, service) || byService.has(service.id))
      .length,
    findings: services.flatMap(
      ({ service }) =>
        byService
          .get(service.id)
          ?.slice(0, PER_SERVICE_MAX)
          .map((denial) => findingOf(tx, service, denial)) ?? [],
    ),
  };
}

/** A finding must not name a service of another project, so such a client has an empty name. */
function withoutForeignPeer(tx: ReadTx, denial: Denial): Denial {
  const owner = projectOf(tx, tx.get('service', denial.serviceId)?.spec.name ?? '');
  return denial.rule === 'allow-from' && projectOf(tx, denial.peer) !== owner
    ? { ...denial, peer: '' }
    : denial;
}

function findingOf(tx: ReadTx, service: Service, denial: Denial): Finding {
  const { rule, peer, port, count } = denial;
  const self = service.spec.name;
  const client = rule === 'allow-from' ? tx.byName('service', peer) : undefined;
  // With brackets, the remedy is a valid rule for an IPv6 address too.
  const params = { self, peer: peer.includes(':') ? `[${peer}]` : peer, port, count: String(count) };
  return {
    key: keyOf(denial),
    subject: serviceSubject(service),
    severity: 'info',
    reason: { code: peer === '' ? 'policy.deniedFromProject' : CODES[rule], params },
    affects: client && [serviceSubject(client)],
  };
}
