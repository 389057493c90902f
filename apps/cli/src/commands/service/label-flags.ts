import { AT_MOST_ONCE_LABEL, PEER_DISCOVERY_LABEL, type ServiceSpec } from '@skep/model';

import { changeLabels } from './change-labels.ts';

/** Sets the label of each boolean flag, or removes it for the flag's `--no-` form. */
export function applyLabelFlags(
  spec: ServiceSpec,
  { peerDiscovery, atMostOnce }: { readonly peerDiscovery?: boolean; readonly atMostOnce?: boolean },
): ServiceSpec {
  return changeLabels(spec, {
    [PEER_DISCOVERY_LABEL]: peerDiscovery === true ? 'true' : peerDiscovery,
    [AT_MOST_ONCE_LABEL]: atMostOnce === true ? 'true' : atMostOnce,
  });
}
