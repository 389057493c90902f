/** The rules that keep tasks and builds from the cloud's metadata service, and internal tasks from every outside address. */
import type { IpFamily } from '@skep/kernel';

import { familyOf, ruleFor } from './policy-terms.ts';
import type { NftChain, NftModel, NftSet } from './render-nft.ts';

/** The addresses of the containers that cannot reach the metadata service. */
export const NO_METADATA_SET = 'no_metadata';
/** The addresses on the ingress network that only accept connections. */
export const INBOUND_ONLY_SET = 'inbound_only';

const ipOf = (family: IpFamily): string => (family === 4 ? 'ip' : 'ip6');

function ofFamily(family: IpFamily, addresses: readonly string[]): string[] {
  return addresses.filter((address) => familyOf(address) === ipOf(family));
}

/** Returns the rules for the forward and input chains. They see each packet, so a new limit also ends open connections. */
export function egressJumps(family: IpFamily): string[] {
  const sets = family === 4 ? [NO_METADATA_SET, INBOUND_ONLY_SET] : [NO_METADATA_SET];
  return sets.map((set) => `${ipOf(family)} saddr @${set} jump ${set}`);
}

export function egressChains(family: IpFamily, metadata: readonly string[]): Record<string, NftChain> {
  // The destination as the client wrote it, because a host may redirect the address to a proxy.
  const destination = `ct original ${ipOf(family)} daddr`;
  const noMetadata = [
    // The health probes of Azure's load balancer come from a metadata address.
    'ct direction reply return',
    // Some clouds serve DNS and time at the same address.
    'meta l4proto { tcp, udp } th dport 53 return',
    'udp dport 123 return',
    ...ruleFor(destination, ofFamily(family, metadata), 'goto deny_egress'),
  ];
  return {
    [NO_METADATA_SET]: { rules: noMetadata },
    ...(family === 4
      ? { [INBOUND_ONLY_SET]: { rules: ['ct direction reply return', 'goto deny_egress'] } }
      : {}),
    // If conntrack has lost an inbound connection, its reply gets here. A reset would end that connection.
    deny_egress: { rules: ['tcp flags & (syn | ack) == syn reject with tcp reset', 'drop'] },
  };
}

/**
 * Returns the part of the bridge table for one port. On a bridge, a container with `NET_RAW` can send from any address,
 * and the rules above know it only by its own.
 */
export function bridgeEgress(port: string, address: string, metadata: readonly string[]): NftModel {
  const set = (definition: string, key: string): NftSet => ({
    kind: 'set',
    definition,
    elements: new Map([[key, '']]),
  });
  const hook = 'type filter hook prerouting priority filter - 10; policy accept;';
  return {
    sets: new Map([
      ['egress_ports', set('type ifname', `"${port}"`)],
      ['egress_sources', set('type ifname . ipv4_addr', `"${port}" . ${address}`)],
    ]),
    chains: new Map<string, NftChain>([
      ['prerouting_egress', { hook, rules: ['iifname @egress_ports goto egress'] }],
      [
        'egress',
        {
          rules: [
            // A VLAN header would hide the addresses.
            'meta protocol != { ip, ip6, arp } drop',
            'iifname . ip saddr @egress_sources accept',
            ...ruleFor('ip daddr', ofFamily(4, metadata), 'drop'),
          ],
        },
      ],
    ]),
  };
}
