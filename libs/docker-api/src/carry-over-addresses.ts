import type { PortConfig, ServiceSpec } from '@skep/model';

/**
 * Copies the stored host IPs and static VIPs into an update from a Docker client, which has no fields for them. A port
 * that lost its host IP would be exposed on all addresses.
 */
export function carryOverAddresses(sent: ServiceSpec, stored: ServiceSpec): ServiceSpec {
  const ports = carryOverPorts(sent.endpoint?.ports ?? [], stored.endpoint?.ports ?? []);
  const networks = sent.task.networks?.map((network) => {
    const before = stored.task.networks?.find(({ target }) => target === network.target);
    return before?.ipv4Address === undefined ? network : { ...network, ipv4Address: before.ipv4Address };
  });
  return {
    ...sent,
    ...(ports === undefined ? {} : { endpoint: { ...sent.endpoint, ports } }),
    ...(networks === undefined ? {} : { task: { ...sent.task, networks } }),
  };
}

const keyOf = ({ protocol, targetPort, publishedPort = 0, publishMode }: PortConfig): string =>
  `${protocol} ${String(targetPort)} ${String(publishedPort)} ${publishMode}`;

/**
 * Returns undefined if no sent port has a stored host IP. Clients deduplicate ports that look identical, so one sent
 * port can match several stored ones.
 */
function carryOverPorts(
  sent: readonly PortConfig[],
  stored: readonly PortConfig[],
): PortConfig[] | undefined {
  const bound = Map.groupBy(
    stored.filter(({ hostIp }) => hostIp !== undefined),
    keyOf,
  );
  const seen = new Set<string>();
  const hasBoundPort = sent.some((port) => bound.has(keyOf(port)));
  return hasBoundPort
    ? sent.flatMap((port) => {
        const key = keyOf(port);
        const matches = bound.get(key);
        const ports = matches === undefined ? [port] : seen.has(key) ? [] : matches;
        seen.add(key);
        return ports;
      })
    : undefined;
}
