import type { Node, Service } from '@skep/model';

import type { Reason } from './explain.ts';
import { conditionReasons } from './problems.ts';

/** Returns the reasons of the nodes on which a port of the service is reserved, or a mesh port is in use. */
export function portConflictReasons(
  { endpoint }: Pick<Service, 'endpoint'>,
  nodes: readonly Node[],
): Reason[] {
  return nodes
    .flatMap(conditionReasons)
    .filter(({ code }) => code === 'node.portConflict' || code === 'node.portReserved')
    .flatMap((reason) => {
      const published = (endpoint?.ports ?? [])
        .filter(({ publishMode }) => publishMode === 'ingress' || reason.code === 'node.portReserved')
        .map(({ publishedPort = 0, protocol }) => `${String(publishedPort)}/${protocol}`);
      const ports = (reason.params['ports']?.split(', ') ?? [])
        .filter((port) => published.includes(port))
        .join(', ');
      return ports === '' ? [] : [{ ...reason, params: { ...reason.params, ports } }];
    });
}
