import { bridgedVethName, containerMac, type Naming } from '../state/naming.ts';
import type { LocalAttachment, LocalNetwork } from '../state/state.ts';
import { ruleFor } from './policy-terms.ts';
import type { NftChain, NftModel } from './render-nft.ts';

/** The interface of an isolated task on a bridge. */
export interface GuardedPort {
  readonly attachment: LocalAttachment & { readonly address: string };
  readonly network: LocalNetwork;
}

/**
 * Plans the table of the bridge family. A task without an overlay network is on the default bridge, whose frames the IP
 * rules do not see. An isolated one exchanges frames only with the host, and no other container can use its addresses.
 */
export function planBridgeGuard(naming: Naming, ports: readonly GuardedPort[]): NftModel {
  const nameOf = ({ attachment }: GuardedPort): string => bridgedVethName(naming, attachment.endpointId);
  const names = ports.map((port) => `"${nameOf(port)}"`);
  const macs = ports.map(({ attachment }) => attachment.macAddress);
  const addresses = ports.map(({ attachment }) => attachment.address);
  // Before br_netfilter, which can turn a frame for the host into a bridged one.
  const hook = (name: string): string => `type filter hook ${name} priority filter; policy accept;`;
  const prerouting = [
    `iifname != "${naming.devicePrefix}p*" accept`,
    ...ruleFor(
      'iifname vmap',
      ports.map((port) => `"${nameOf(port)}" : goto ${nameOf(port)}`),
      '',
    ),
    ...ruleFor('ether saddr', macs, 'drop'),
    ...ruleFor('ether daddr', macs, 'drop'),
    ...ruleFor('ip saddr', addresses, 'drop'),
    ...ruleFor('arp saddr ip', addresses, 'drop'),
  ];
  const forward = ['iifname', 'oifname'].flatMap((device) =>
    ruleFor(`meta pkttype { broadcast, multicast } ${device}`, names, 'drop'),
  );
  return {
    sets: new Map(),
    chains: new Map<string, NftChain>([
      ['prerouting', { hook: hook('prerouting'), rules: prerouting }],
      ['forward', { hook: hook('forward'), rules: forward }],
      ...ports.map((port) => [nameOf(port), { rules: portRules(port) }] as const),
    ]),
  };
}

function portRules({ attachment: { macAddress, address }, network }: GuardedPort): string[] {
  const host = containerMac(network.gateway ?? network.id);
  return [
    `ether saddr ${macAddress} ether daddr ${host} ip saddr ${address} accept`,
    `ether saddr ${macAddress} ether daddr { ${host}, ff:ff:ff:ff:ff:ff } arp saddr ip ${address} accept`,
    'drop',
  ];
}
