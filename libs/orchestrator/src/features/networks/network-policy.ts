import { isSidecar, type ServiceSpec } from '@skep/model';
import { ALLOW_METADATA_LABEL } from '@skep/model/cloud-metadata';
import { POLICY_LABELS } from '@skep/model/network-policy';

import { invalidField } from '../../core/commands/env.ts';

/**
 * Rejects a network policy that would not be enforced.
 * @throws SwarmError `invalid_argument`.
 */
export function assertNetworkPolicy(spec: ServiceSpec): void {
  const label = [...Object.values(POLICY_LABELS), ALLOW_METADATA_LABEL].find(
    (each) => spec.labels?.[each] !== undefined,
  );
  if (label === undefined) {
    return;
  }
  if (isSidecar(spec)) {
    throw invalidField(
      `labels.${label}`,
      `label ${label} has no effect on a sidecar; set it on the service whose network the sidecar shares`,
    );
  }
  if (spec.task.networks?.some(({ target }) => target === 'host') === true) {
    throw invalidField(
      `labels.${label}`,
      `label ${label} has no effect on the host network; use an overlay network, or remove the label`,
    );
  }
}
