import { defined } from '@skep/kernel';
import { SESSION_LEVEL, dockerPortOf, sessionSupports, type Cluster } from '@skep/model';
import type { WirePortSettings } from '@skep/wire';

/** Returns the port settings that an agent of this session level can parse, or undefined if all are off. */
export function portSettingsOf(
  cluster: Cluster | undefined,
  level: number = SESSION_LEVEL,
): WirePortSettings | undefined {
  const publishIpv6 = cluster?.publishIpv6 === true && sessionSupports(level, 'ipv6');
  const reserved = sessionSupports(level, 'reservedPorts')
    ? defined<Omit<WirePortSettings, 'publishIpv6'>>({
        reservedPorts: cluster?.reservedPorts,
        dockerPort: dockerPortOf(cluster),
        takeoverDelayMs: cluster?.portTakeoverDelayMs,
        strictNodeAddresses: cluster?.strictNodeAddresses,
      })
    : {};
  return publishIpv6 || Object.keys(reserved).length > 0 ? { publishIpv6, ...reserved } : undefined;
}
