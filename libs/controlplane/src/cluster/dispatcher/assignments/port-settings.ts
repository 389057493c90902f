import { defined } from '@skep/kernel';
import { dockerPortOf, type Cluster } from '@skep/model';
import type { WirePortSettings } from '@skep/wire';

export function portSettingsOf(cluster: Cluster | undefined): WirePortSettings | undefined {
  return (
    cluster &&
    defined<WirePortSettings>({
      publishIpv6: cluster.publishIpv6,
      reservedPorts: cluster.reservedPorts,
      dockerPort: dockerPortOf(cluster),
      takeoverDelayMs: cluster.portTakeoverDelayMs,
      strictNodeAddresses: cluster.strictNodeAddresses,
    })
  );
}
