import type { Service } from '@skep/model';

import type { Reason } from './explain.ts';

/**
 * Limits a node's port conflict to the ports of one service. Returns `undefined` if the service publishes none of them.
 * A reserved port affects every publish mode, but a port that is in use affects only the routing mesh.
 */
export function servicePortConflict(
  { endpoint }: Pick<Service, 'endpoint'>,
  reason: Reason,
): Reason | undefined {
  const published = (endpoint?.ports ?? [])
    .filter(({ publishMode }) => publishMode === 'ingress' || reason.code === 'node.portReserved')
    .map(({ publishedPort = 0, protocol }) => `${String(publishedPort)}/${protocol}`);
  const ports = (reason.params['ports']?.split(', ') ?? [])
    .filter((port) => published.includes(port))
    .join(', ');
  return ports === '' ? undefined : { ...reason, params: { ...reason.params, ports } };
}
