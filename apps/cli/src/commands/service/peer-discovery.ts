import { PEER_DISCOVERY_LABEL, type ServiceSpec } from '@skep/model';

/** Sets the label for `--peer-discovery`, or removes it for `--no-peer-discovery`. */
export function applyPeerDiscovery(spec: ServiceSpec, isEnabled: boolean | undefined): ServiceSpec {
  if (isEnabled === undefined) {
    return spec;
  }
  const { [PEER_DISCOVERY_LABEL]: _previous, ...labels } = spec.labels ?? {};
  return { ...spec, labels: isEnabled ? { ...labels, [PEER_DISCOVERY_LABEL]: 'true' } : labels };
}
