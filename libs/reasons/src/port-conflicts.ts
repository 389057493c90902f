import type { Node, Service } from '@skep/model';

import type { Finding } from './explain.ts';
import { conditionFindings } from './findings.ts';

/** Returns one finding per node on which another process uses one of the service's routing mesh ports. */
export function portConflictFindings(
  { endpoint }: Pick<Service, 'endpoint'>,
  nodes: readonly Node[],
): Finding[] {
  const published = (endpoint?.ports ?? [])
    .filter(({ publishMode }) => publishMode === 'ingress')
    .map(({ publishedPort = 0, protocol }) => `${String(publishedPort)}/${protocol}`);
  return nodes
    .flatMap(conditionFindings)
    .filter(({ code }) => code === 'node.portConflict')
    .flatMap((finding) => {
      const conflicting = finding.params['ports']?.split(', ') ?? [];
      const ports = published.filter((port) => conflicting.includes(port)).join(', ');
      return ports === '' ? [] : [{ ...finding, params: { ...finding.params, ports } }];
    });
}
