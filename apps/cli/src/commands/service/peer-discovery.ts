import { PEER_DISCOVERY_LABEL, type ServiceSpec } from '@skep/model';

import { changeLabels } from './change-labels.ts';

/** Sets the label for `--peer-discovery`, or removes it for `--no-peer-discovery`. */
export function applyPeerDiscovery(spec: ServiceSpec, isEnabled: boolean | undefined): ServiceSpec {
  return changeLabels(spec, { [PEER_DISCOVERY_LABEL]: isEnabled === true ? 'true' : isEnabled });
}
