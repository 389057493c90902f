import { isIP } from 'node:net';

import { containsIp, defined, parseIp, parsePrefix } from '@skep/kernel';
import { z } from 'zod';

import { ENGINE_INTERFACE, type HostAddress } from './address.ts';

/** Where an address of this node was last seen on the host. An address that was never local (NAT) has no binding. */
export const AddressBinding = z.object({
  address: z.string(),
  iface: z.string(),
  cidr: z.string().optional(),
  /** The other addresses of the interface at that time. */
  siblings: z.array(z.string()),
  /** All interfaces that had an address at that time. */
  interfaces: z.array(z.string()),
});
export type AddressBinding = z.infer<typeof AddressBinding>;

/** `<data root>/node/addresses.json`. */
export const AddressRecord = z.object({
  advertiseAddr: AddressBinding.optional(),
  dataPathAddr: AddressBinding.optional(),
  /** The `advertise-addr` and `data-path-addr` settings that were last applied. */
  settings: z.object({ advertiseAddr: z.string().optional(), dataPathAddr: z.string().optional() }),
  /** The advertised address has changed at least once. */
  hasMoved: z.boolean().optional(),
  /** The certificate does not name the advertised address yet. */
  isCertificateOutdated: z.boolean().optional(),
});
export type AddressRecord = z.infer<typeof AddressRecord>;

/** Undefined if the host does not have the address. */
export function bindingOf(address: string, host: readonly HostAddress[]): AddressBinding | undefined {
  const own = host.find((each) => each.address === address);
  if (own === undefined) {
    return undefined;
  }
  const { iface, cidr } = own;
  const siblings = host.filter((each) => each.iface === iface && each !== own).map((each) => each.address);
  const interfaces = host.map((each) => each.iface).filter((name) => !ENGINE_INTERFACE.test(name));
  return defined({
    address,
    iface,
    cidr,
    siblings: siblings.toSorted(),
    interfaces: [...new Set(interfaces)].toSorted(),
  });
}

export interface Successors {
  /** The address can be followed only if there is exactly one. */
  readonly candidates: readonly string[];
  /** The candidates are not new addresses of the same interface, so the old address gets more time to return. */
  readonly isFallback: boolean;
}

/**
 * The addresses that may have replaced a lost one. An interface that already led to another network is never a
 * candidate: when a private link fails, unencrypted VXLAN traffic must not move to the public one.
 */
export function successorsOf(lost: AddressBinding, host: readonly HostAddress[]): Successors {
  const usable = host.filter(
    ({ address, internal }) =>
      !internal && isIP(address) === isIP(lost.address) && !address.startsWith('169.254.'),
  );
  // Single-address prefixes are usually floating IPs, which move between hosts.
  const stable = usable.filter(({ cidr }) => !isSingleAddress(cidr) || isSingleAddress(lost.cidr));
  const sameInterface = stable.filter(({ iface }) => iface === lost.iface);
  const elsewhere = stable.filter(({ iface }) => iface !== lost.iface && !ENGINE_INTERFACE.test(iface));
  const isInSubnet = ({ address }: HostAddress): boolean => isWithin(lost.cidr, address);
  const tiers = [
    sameInterface.filter(({ address }) => !lost.siblings.includes(address)),
    sameInterface,
    elsewhere.filter(isInSubnet),
    elsewhere.filter(({ iface }) => !lost.interfaces.includes(iface)),
  ];
  const index = tiers.findIndex((tier) => tier.length > 0);
  const found = tiers[index] ?? [];
  const best = found.some(isInSubnet) ? found.filter(isInSubnet) : found;
  return { candidates: best.map(({ address }) => address), isFallback: index !== 0 };
}

function isSingleAddress(cidr = ''): boolean {
  return cidr.endsWith(cidr.includes(':') ? '/128' : '/32');
}

function isWithin(cidr: string | undefined, address: string): boolean {
  const [prefix, ip] = [parsePrefix(cidr ?? ''), parseIp(address)];
  return prefix !== undefined && ip !== undefined && containsIp(prefix, ip);
}
