import type { SwarmError } from '@skep/kernel';
import { staticAddressProblem, type Network, type ServiceSpec } from '@skep/model';
import { isIpv6Pool } from '@skep/model/dual-stack';
import { projectOf, projectState, type Owner, type ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';

/**
 * Validates a service's static VIPs. The spec must reference its networks by ID.
 * @throws SwarmError `invalid_argument` with the cause and a remedy.
 */
export function assertStaticAddresses(tx: ReadTx, spec: ServiceSpec, ownId: string | undefined): void {
  spec.task.networks?.forEach(({ target, ipv4Address }, index) => {
    if (ipv4Address === undefined) {
      return;
    }
    const invalidAddress = (reason: string): SwarmError =>
      invalidField(
        `task.networks[${String(index)}].ipv4Address`,
        `service ${spec.name}: the address ${ipv4Address} ${reason}`,
      );
    if (spec.endpoint?.mode === 'dnsrr') {
      throw invalidAddress(
        'is a virtual IP, which endpoint mode dnsrr does not use; remove the address, or use endpoint mode vip',
      );
    }
    const network = tx.get('network', target);
    const subnets = network === undefined ? [] : configuredSubnets(network);
    if (network === undefined || subnets.length === 0) {
      throw invalidAddress(
        `requires a network with a user-configured subnet; ${network?.spec.name ?? target} has none`,
      );
    }
    const problem = staticAddressProblem(ipv4Address, subnets);
    if (problem !== undefined) {
      throw invalidAddress(`on network ${network.spec.name} ${problem}`);
    }
    const owner = tx.ownerOfAddress(target, ipv4Address);
    if (owner !== undefined && owner.id !== ownId) {
      throw invalidAddress(
        `on network ${network.spec.name} is in use by ${describeOwner(projectState(tx, projectOf(tx, spec.name)), owner)}; choose another, preferably outside the network's ip_range, which is used for dynamic allocation`,
      );
    }
  });
}

/** Returns the user-configured IPv4 subnets. A dynamic subnet can change when the network is recreated. */
function configuredSubnets({ spec }: Network): NonNullable<NonNullable<Network['spec']['ipam']>['configs']> {
  return (spec.ipam?.configs ?? []).filter(({ subnet = '' }) => subnet !== '' && !isIpv6Pool({ subnet }));
}

export function describeOwner(tx: ReadTx, { kind, id }: Owner): string {
  if (kind === 'attachment') {
    return `container ${tx.get('attachment', id)?.name ?? id}`;
  }
  const service = tx.get('service', id);
  if (kind === 'service') {
    return `service ${service?.spec.name ?? id}${service?.pendingDelete === true ? ', which is being removed' : ''}`;
  }
  return `a task of service ${tx.get('task', id)?.serviceName ?? id}`;
}
