import { SwarmError } from '@skep/kernel';
import { z } from 'zod';

import { runChecked } from '../kernel/checked-child.ts';
import { runChild } from '../kernel/child.ts';
import { deviceIndexOf } from '../kernel/libc.ts';
import { vlanGroup, type Naming } from '../state/naming.ts';
import type { LocalNetwork } from '../state/state.ts';
import { parseVlanName } from './macvlan-options.ts';

const VLAN_ID_MAX = 4094;
const Link = z.object({ ifname: z.string(), link_type: z.string(), address: z.string() }).partial();

async function ipLink(...args: string[]): Promise<z.infer<typeof Link>[]> {
  const stdout = await runChecked(
    { command: 'ip', args: ['-j', 'link', ...args] },
    `ip link ${args.join(' ')} failed`,
  );
  return z.array(Link).parse(JSON.parse(stdout.trim() || '[]'));
}

/** Returns the index of a parent interface. Creates a missing VLAN sub-interface, for example after a reboot. */
export async function ensureParent(naming: Naming, parent: string): Promise<number> {
  const existing = deviceIndexOf(parent);
  if (existing !== undefined) {
    return existing;
  }
  const vlan = parseVlanName(parent);
  if (vlan === undefined || deviceIndexOf(vlan.trunk) === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `parent interface was not found on the host: ${vlan?.trunk ?? parent}; "ip link" lists the interfaces`,
    );
  }
  if (vlan.id < 1 || vlan.id > VLAN_ID_MAX) {
    throw new SwarmError(
      'invalid_argument',
      `parent ${parent}: vlan id must be between 1-${VLAN_ID_MAX}, received: ${vlan.id}`,
    );
  }
  const args = `link add link ${vlan.trunk} name ${parent} group ${vlanGroup(naming)} up type vlan id ${vlan.id}`;
  const { stderr } = await runChild({ command: 'ip', args: args.split(' ') });
  // The exit code does not decide: a concurrent call may have created the interface.
  const created = deviceIndexOf(parent);
  if (created === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `failed to create ${parent} vlan link (${stderr.trim()}); check that ${vlan.trunk} is up and that the kernel has the 8021q module`,
    );
  }
  return created;
}

/** Prepares and checks the parent interface of a new network. In passthru mode, the result has the parent's MAC address. */
export async function withParent(naming: Naming, network: LocalNetwork): Promise<LocalNetwork> {
  const { macvlan } = network;
  if (macvlan?.parent === undefined) {
    return network;
  }
  await ensureParent(naming, macvlan.parent);
  const [link] = await ipLink('show', 'dev', macvlan.parent);
  if (link?.link_type !== 'ether' || link.address === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `${macvlan.parent} is not a valid macvlan parent link; use an Ethernet interface`,
    );
  }
  return macvlan.mode === 'passthru'
    ? { ...network, macvlan: { ...macvlan, macAddress: link.address } }
    : network;
}

/** Deletes the VLAN sub-interfaces of removed networks, if this daemon created them and no remaining network uses them. */
export async function releaseParents(
  naming: Naming,
  removed: readonly LocalNetwork[],
  remaining: ReadonlyMap<string, LocalNetwork>,
): Promise<void> {
  const parents = removed.flatMap(({ macvlan }) => macvlan?.parent ?? []);
  if (parents.length === 0) {
    return;
  }
  for (const { ifname = '' } of await ipLink('show', 'group', String(vlanGroup(naming)))) {
    if (
      parents.includes(ifname) &&
      ![...remaining.values()].some(({ macvlan }) => macvlan?.parent === ifname)
    ) {
      await ipLink('del', 'dev', ifname);
    }
  }
}
