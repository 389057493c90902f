import { containsIp, formatIp, lastOf, parseIp, parsePrefix } from '@skep/kernel';

import type { IpamConfig } from './network.ts';

/**
 * Returns why a static address is invalid on a network with these subnets, as a sentence predicate, or undefined if it
 * is valid. Does not check whether the address is in use.
 */
export function staticAddressProblem(text: string, configs: readonly IpamConfig[]): string | undefined {
  const address = parseIp(text);
  if (address?.family !== 4) {
    return 'is not a valid IPv4 address; example: 10.20.0.5';
  }
  const subnets = configs.flatMap((config) => {
    const prefix = parsePrefix(config.subnet ?? '');
    return prefix === undefined ? [] : [{ config, prefix }];
  });
  const match = subnets.find(({ prefix }) => containsIp(prefix, address));
  if (match === undefined) {
    const names = subnets.map(({ config }) => config.subnet).join(', ');
    return `is not in the network's subnet ${names}; choose an address in that subnet`;
  }
  const { config, prefix } = match;
  const first = formatIp({ family: 4, value: prefix.first + 1n });
  if (address.value === prefix.first || address.value === lastOf(prefix)) {
    return `is the network or broadcast address of ${config.subnet ?? ''}; choose another`;
  }
  if (text === (config.gateway === undefined || config.gateway === '' ? first : config.gateway)) {
    return "is the network's gateway; choose another";
  }
  const reserved = Object.entries(config.auxAddresses ?? {}).find(([, auxAddress]) => auxAddress === text);
  return reserved === undefined
    ? undefined
    : `is reserved for ${reserved[0]} by the network's aux_addresses; choose another`;
}
