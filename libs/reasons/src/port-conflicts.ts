import type { Node, Service } from '@skep/model';

import type { Finding } from './explain.ts';
import { conditionFindings } from './findings.ts';

/** Returns the findings of the nodes on which a port of the service is reserved, or a mesh port is in use. */
export function portConflictFindings(
  { endpoint }: Pick<Service, 'endpoint'>,
  nodes: readonly Node[],
): Finding[] {
  return nodes
    .flatMap(conditionFindings)
    .filter(({ code }) => code === 'node.portConflict' || code === 'node.portReserved')
    .flatMap((finding) => {
      const conflicting = finding.params['ports']?.split(', ') ?? [];
      const ports = (endpoint?.ports ?? [])
        .filter(({ publishMode }) => publishMode === 'ingress' || finding.code === 'node.portReserved')
        .map(({ publishedPort = 0, protocol }) => `${String(publishedPort)}/${protocol}`)
        .filter((port) => conflicting.includes(port))
        .join(', ');
      return ports === '' ? [] : [{ ...finding, params: { ...finding.params, ports } }];
    });
}
