import { PEER_DISCOVERY_LABEL, hasPeerDiscovery, isPredefinedNetwork, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { assertManagersSupport } from '../nodes/manager-level.ts';
import { assertBooleanLabel } from './boolean-label.ts';
import { invalidField } from './env.ts';

/**
 * Validates the label of peer discovery.
 * @throws SwarmError `invalid_argument`, or `failed_precondition` while a manager is too old.
 */
export function assertPeerDiscovery(tx: ReadTx, spec: ServiceSpec): void {
  assertBooleanLabel(PEER_DISCOVERY_LABEL, spec);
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
