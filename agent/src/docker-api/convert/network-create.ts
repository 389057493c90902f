import { orOmit, type DockerIpamConfig, type DockerNetworkCreate } from '@skep/docker-api';
import { SwarmError, defined } from '@skep/kernel';

import { familyOf, type PoolSpec } from '../../network/address/ipam-checks.ts';
import type { LocalNetworkSpec, NetworkDetails } from '../../network/api/network-api.ts';

/** Whether a create request is for a cluster network. @throws SwarmError if the scope does not fit the other fields. */
export function isSwarmScoped(body: DockerNetworkCreate): boolean {
  const scope = orOmit(body.Scope);
  if (
    scope !== undefined &&
    !['local', 'swarm', ...(body.Driver === 'overlay' ? ['global'] : [])].includes(scope)
  ) {
    throw new SwarmError('invalid_argument', `Scope "${scope}" is not supported; use local or swarm`);
  }
  if (body.ConfigOnly === true) {
    if ([body.Ingress, body.Internal, body.Attachable, scope === 'swarm'].includes(true)) {
      throw new SwarmError(
        'permission_denied',
        'configuration network can only contain network specific fields. ' +
          'Network operator fields like [ ingress | internal | attachable | scope ] are not supported.',
      );
    }
    return false;
  }
  if (body.Driver === 'overlay' && scope === 'local') {
    throw new SwarmError(
      'permission_denied',
      'cannot downgrade network scope for overlay networks; remove --scope',
    );
  }
  return body.Driver === 'overlay' || scope === 'swarm';
}

/** Converts a create request for a local network. @throws SwarmError that names an unsupported field. */
export function localNetworkSpecOf(body: DockerNetworkCreate): LocalNetworkSpec {
  const { Driver: ipamDriver, Options: ipamOptions, Config: pools } = body.IPAM ?? {};
  if (ipamDriver && ipamDriver !== 'default') {
    throw new SwarmError('not_found', `plugin "${ipamDriver}" not found: the only IPAM driver is default`);
  }
  if (body.Ingress === true) {
    throw new SwarmError('permission_denied', 'Ingress network can only be global scope network');
  }
  return defined({
    name: body.Name ?? '',
    driver: body.ConfigOnly === true ? undefined : checkedDriver(orOmit(body.Driver) ?? 'bridge'),
    isInternal: body.Internal ?? false,
    isAttachable: body.Attachable ?? false,
    isIpv4: body.EnableIPv4,
    isIpv6: body.EnableIPv6,
    isConfigOnly: orOmit(body.ConfigOnly),
    configFrom: orOmit(body.ConfigFrom?.Network),
    labels: body.Labels,
    options: body.Options,
    ipam: pools?.map(poolOf),
    ipamOptions: orOmit(ipamOptions),
  });
}

/** Returns a warning if the network has subnets of a disabled address family, else the empty string. */
export function unusedSubnetWarning({ ipam, isIpv4 = true, isIpv6 }: NetworkDetails): string {
  const unused = ipam.find((pool) => !(familyOf(pool) === 6 ? isIpv6 : isIpv4));
  return unused?.subnet === undefined
    ? ''
    : `subnet ${unused.subnet} is not used; create the network with ${isIpv4 ? '--ipv6' : '--ipv4'} to use it`;
}

function checkedDriver(driver: string): string {
  if (driver === 'host' || driver === 'null') {
    throw new SwarmError('permission_denied', `only one instance of "${driver}" network is allowed`);
  }
  if (driver !== 'bridge' && driver !== 'macvlan') {
    throw new SwarmError(
      'not_found',
      `plugin "${driver}" not found: the network drivers are bridge, macvlan and overlay`,
    );
  }
  return driver;
}

function poolOf({ Subnet, Gateway, IPRange, AuxiliaryAddresses }: DockerIpamConfig): PoolSpec {
  if (!Subnet && (Gateway || IPRange || orOmit(AuxiliaryAddresses))) {
    throw new SwarmError(
      'invalid_argument',
      'IPAM.Config: a gateway, IP range or auxiliary address needs a subnet; set Subnet',
    );
  }
  return {
    ...(Subnet ? { subnet: Subnet } : {}),
    ...(Gateway ? { gateway: Gateway } : {}),
    ...(IPRange ? { range: IPRange } : {}),
    ...(AuxiliaryAddresses === undefined ? {} : { auxiliary: AuxiliaryAddresses }),
  };
}
