import type { DockerEndpointConfig } from '@skep/docker-api';
import { SwarmError, containsIp, isSwarmError, requireIp, requirePrefix, type IpFamily } from '@skep/kernel';

import type { NetworkDetails } from '../../network/api/network-api.ts';
import type { DockerApiContext } from '../context.ts';

/** Rejects a connect or disconnect in the host, none or container network mode. @throws SwarmError as Docker does. */
export async function checkNetworkMode(
  { engine, networks }: DockerApiContext,
  change: { readonly network: string; readonly container: string },
): Promise<void> {
  const { mode = 'bridge' } = (await engine.containers.inspect(change.container)).config.network ?? {};
  const driver = findNetwork(networks, change.network)?.driver;
  const forbidden = (reason: string): SwarmError => new SwarmError('permission_denied', reason);
  if (driver === 'host') {
    throw forbidden('container cannot be disconnected from host network or connected to host network');
  }
  if (driver === 'null' || mode === 'none') {
    throw new SwarmError(
      'invalid_argument',
      'container cannot be connected to multiple networks with one of the networks in private (none) mode',
    );
  }
  if (mode === 'host' || mode.startsWith('container:')) {
    throw forbidden(
      'container sharing network namespace with another container or host cannot be connected to any other network',
    );
  }
}

/**
 * Validates endpoint settings by network, so that a mistake fails the request and not a later start. A network that this
 * host does not know is checked at the start.
 * @throws SwarmError `invalid_argument`.
 */
export function checkEndpoints(
  { networks }: DockerApiContext,
  endpoints: Readonly<Record<string, DockerEndpointConfig | null | undefined>> = {},
): void {
  for (const [reference, config] of Object.entries(endpoints)) {
    const { IPAMConfig: addresses = {}, NetworkID: id } = config ?? {};
    for (const address of addresses.LinkLocalIPs ?? []) {
      requireIp(address, 'IPAMConfig.LinkLocalIPs');
    }
    for (const family of [4, 6] as const) {
      const address = addresses[`IPv${family}Address`];
      if (address) {
        checkAddress(address, family, findNetwork(networks, reference));
      }
    }
    const named = id ? findNetwork(networks, id) : undefined;
    if (named !== undefined && named.id !== (findNetwork(networks, reference) ?? named).id) {
      throw new SwarmError(
        'invalid_argument',
        `NetworkID names network ${named.name}, not ${reference}; remove the field`,
      );
    }
  }
}

function checkAddress(text: string, family: IpFamily, network: NetworkDetails | undefined): void {
  const address = requireIp(text, `IPAMConfig.IPv${family}Address`, family);
  const subnets = network?.ipam.flatMap(({ subnet }) => subnet ?? []) ?? [];
  if (
    network?.scope === 'local' &&
    subnets.length > 0 &&
    !subnets.some((subnet) => containsIp(requirePrefix(subnet), address))
  ) {
    throw new SwarmError(
      'invalid_argument',
      `network ${network.name} has no IPv${family} subnet for the address ${text}: it is not in ${subnets.join(' or ')}`,
    );
  }
}

function findNetwork(networks: DockerApiContext['networks'], reference: string): NetworkDetails | undefined {
  try {
    return networks.inspectNetwork(reference);
  } catch (error) {
    if (isSwarmError(error, 'not_found')) {
      return undefined;
    }
    throw error;
  }
}
