import { SwarmError } from '@skep/kernel';

import { must, run } from '../command.ts';
import { addLink, inNamespace, ipBatch } from '../link.ts';
import { REGISTRY_ADDRESS, namespaceName } from '../paths.ts';
import { Switch } from '../switch.ts';
import { publicAddressOf, publicNic, type Nic, type Nics, type Site, type Topology } from './topology.ts';

const ROUTER_SETTINGS = [
  'ip_forward=1',
  // The source address check.
  'conf.all.rp_filter=1',
  'conf.default.rp_filter=1',
  'conf.all.proxy_arp=1',
  'conf.all.send_redirects=0',
  'conf.default.send_redirects=0',
].map((setting) => `net.ipv4.${setting}`);

/**
 * The network of a lab with a topology. The switch's namespace is the internet's router, and each site has a router in
 * another namespace. As in a cloud, members share no Ethernet segment.
 */
export class RoutedNetwork extends Switch {
  override readonly clientAddress: string = '198.51.100.200';
  readonly #lab: string;
  readonly #topology: Topology;
  readonly #members: ReadonlyMap<string, Nics>;
  readonly #sites: readonly Site[];

  constructor(lab: string, topology: Topology) {
    super(lab);
    this.#lab = lab;
    this.#topology = topology;
    this.#members = new Map<string, Nics>([
      ['client', [publicNic(this.clientAddress)]],
      ['registry', [publicNic(REGISTRY_ADDRESS)]],
      ...Object.entries(topology.servers ?? {}),
      ...topology.hosts.map((nics, index) => [`h${String(index + 1)}`, nics] as const),
    ]);
    this.#sites = [...new Set([...this.#members.values()].flat().flatMap(({ site }) => site ?? []))];
  }

  override async create(): Promise<void> {
    await addRouter(this.netns, 'default');
    for (const [index, site] of this.#sites.entries()) {
      await this.#addSite(site, `100.64.${String(index)}`);
    }
    for (const member of ['client', 'registry', ...Object.keys(this.#topology.servers ?? {})]) {
      await this.connect(member);
    }
  }

  /** @param transit the first three octets of the subnet between the site and the internet */
  async #addSite(site: Site, transit: string): Promise<void> {
    const router = this.#routerOf(site);
    const device = `s-${site.name}`;
    const nics = [...this.#members.values()].flat().filter((nic) => nic.site === site);
    await addRouter(router, site.cidr);
    await addLink({ netns: this.netns, device }, { netns: router, device: 'uplink' }, site.roundTripMs);
    await ipBatch(this.netns, [
      `address add ${transit}.1/30 dev ${device}`,
      `link set ${device} up`,
      ...nics.flatMap((nic) => nic.publicAddress ?? []).map((to) => `route add ${to} via ${transit}.2`),
    ]);
    await ipBatch(router, [
      `address add ${transit}.2/30 dev uplink`,
      'link set uplink up',
      `route add default via ${transit}.1`,
    ]);
    await nft(router, [
      'add chain ip lab inbound { type nat hook prerouting priority dstnat; }',
      'add chain ip lab outbound { type nat hook postrouting priority srcnat; }',
      'add chain ip lab transit { type filter hook forward priority filter; }',
      ...nics.flatMap(natRules),
    ]);
  }

  override async connect(member: string): Promise<void> {
    const netns = namespaceName(this.#lab, member);
    await must(['ip', 'netns', 'add', netns]);
    for (const [index, { site, address, prefixLength, gateway, mtu }] of this.#nicsOf(member).entries()) {
      const [router, port, device] = [this.#routerOf(site), `p-${member}`, `eth${String(index)}`];
      await addLink({ netns: router, device: port }, { netns, device });
      await ipBatch(router, [
        `link set ${port} mtu ${String(mtu)} up`,
        `ntable change name arp_cache dev ${port} proxy_delay 0`,
        `address add ${gateway}/32 dev ${port}`,
        `route add ${address} dev ${port}`,
      ]);
      await ipBatch(netns, [
        'link set lo up',
        `link set ${device} mtu ${String(mtu)} up`,
        `address add ${address}/${String(prefixLength)} dev ${device}`,
        `route add ${index > 0 && site !== undefined ? site.cidr : 'default'} via ${gateway} dev ${device} onlink`,
      ]);
    }
  }

  override async unplug(member: string): Promise<void> {
    for (const { site } of this.#nicsOf(member)) {
      await run(['ip', '-n', this.#routerOf(site), 'link', 'delete', `p-${member}`]);
    }
  }

  /** Filters at the sender's router, because a private address identifies a member only within its site. */
  override async drop(
    from: readonly string[],
    to: readonly string[],
    filters: readonly string[],
  ): Promise<void> {
    const targets = to.map((member) => this.#nicsOf(member));
    for (const member of from) {
      for (const { site } of this.#nicsOf(member)) {
        const neighbors = targets.flat().filter((nic) => nic.site === site);
        const addresses = new Set([...targets.map(publicAddressOf), ...neighbors.map((nic) => nic.address)]);
        const match = `iifname "p-${member}" ip daddr { ${[...addresses].join(', ')} }`;
        await nft(
          this.#routerOf(site),
          filters.map((filter) => `add rule ip lab cut ${match} ${filter} drop`),
        );
      }
    }
  }

  override async heal(): Promise<void> {
    for (const site of [undefined, ...this.#sites]) {
      await nft(this.#routerOf(site), ['flush chain ip lab cut']);
    }
  }

  #routerOf(site: Site | undefined): string {
    return site === undefined ? this.netns : namespaceName(this.#lab, site.name);
  }

  #nicsOf(member: string): Nics {
    const nics = this.#members.get(member);
    if (nics === undefined) {
      throw new SwarmError('not_found', `the topology has no member "${member}"`);
    }
    return nics;
  }
}

/** Creates a router that silently drops packets to the unused addresses of `range`. */
async function addRouter(netns: string, range: string): Promise<void> {
  await must(['ip', 'netns', 'add', netns]);
  await must([...inNamespace(netns), 'sysctl', '--write', ...ROUTER_SETTINGS]);
  await ipBatch(netns, ['link set lo up', `route add blackhole ${range}`]);
  await nft(netns, [
    'add table ip lab',
    'add chain ip lab cut { type filter hook prerouting priority raw; }',
  ]);
}

/** Hairpin traffic needs no rule: it leaves for the internet, which routes it back. */
function natRules({ site, address, publicAddress, isOutboundOnly = false }: Nic): string[] {
  if (publicAddress === undefined) {
    return [];
  }
  const snat = `outbound oifname uplink ip saddr ${address} snat to ${publicAddress}`;
  return [
    ...(isOutboundOnly
      ? [`${snat} fully-random`]
      : [snat, `inbound iifname uplink ip daddr ${publicAddress} dnat to ${address}`]),
    ...(site?.hasHairpin === true && !isOutboundOnly ? [] : [`transit ip daddr ${publicAddress} drop`]),
  ].map((rule) => `add rule ip lab ${rule}`);
}

async function nft(netns: string, commands: readonly string[]): Promise<void> {
  await must([...inNamespace(netns), 'nft', '-f', '-'], { input: `${commands.join('\n')}\n` });
}
