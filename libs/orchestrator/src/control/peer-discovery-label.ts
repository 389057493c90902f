import { PEER_DISCOVERY_LABEL, hasPeerDiscovery, isPredefinedNetwork, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { assertManagersSupport } from '../nodes/manager-level.ts';
import { invalidField } from './env.ts';

/**
 * Validates the label of peer discovery.
 * @throws SwarmError `invalid_argument`, or `failed_precondition` while a manager is too old.
 */
export function assertPeerDiscovery(tx: ReadTx, spec: ServiceSpec): void {
  if (spec.task.container.labels?.[PEER_DISCOVERY_LABEL] !== undefined) {
    throw invalidField(
      'task.container.labels',
      `label ${PEER_DISCOVERY_LABEL} has no effect on a container; set it on the service, with --label or under deploy.labels`,
    );
  }
  const text = spec.labels?.[PEER_DISCOVERY_LABEL] ?? 'false';
  if (text !== 'true' && text !== 'false') {
    throw invalidField(
      'labels',
      `label ${PEER_DISCOVERY_LABEL}: "${text.slice(0, 80)}" is not valid; use "true" or "false"`,
    );
  }
  if (!hasPeerDiscovery(spec)) {
    return;
  }
  if ((spec.task.networks ?? []).every(({ target }) => isPredefinedNetwork(target))) {
    throw invalidField(
      'task.networks',
      `peer discovery needs an overlay network; attach the service to one, or remove the label ${PEER_DISCOVERY_LABEL}`,
    );
  }
  assertManagersSupport(tx, 'storedPeerDiscovery', 'services with peer discovery');
}
