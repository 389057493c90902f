import type { Node, Service } from '@skep/model';

import { conditionFindings } from './find.ts';
import type { Finding } from './say.ts';

/** Returns one finding per node that cannot serve mesh ports of the service, because something else holds them there. */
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
      const held = finding.params['ports']?.split(', ') ?? [];
      const ports = published.filter((port) => held.includes(port)).join(', ');
      return ports === '' ? [] : [{ ...finding, params: { ...finding.params, ports } }];
    });
}
