import { z } from 'zod';

import { runChecked } from '@skep/io/process';

import { floatingLabelOf, isFloatingLabel } from '../../network/kernel/floating-label.ts';

const Links = z.array(
  z.object({
    ifname: z.string().default(''),
    addr_info: z.array(z.object({ local: z.string().optional(), label: z.string().optional() })).default([]),
  }),
);

function ip(...args: string[]): Promise<string> {
  return runChecked('ip', ['-4', ...args], { timeoutMs: 10_000 });
}

async function entriesOf(address: string): Promise<{ iface: string; isFloating: boolean }[]> {
  const links = Links.parse(JSON.parse(await ip('-json', 'address', 'show', 'to', address)));
  return links.flatMap(({ ifname, addr_info }) =>
    addr_info
      .filter(({ local }) => local === address)
      .map(({ label }) => ({ iface: ifname, isFloating: isFloatingLabel(label) })),
  );
}

/** Returns the interface that has an address. */
export async function interfaceOf(address: string): Promise<string | undefined> {
  return (await entriesOf(address))[0]?.iface;
}

/** Makes the host accept the packets that a provider routes to the address. */
export async function addToLoopback(address: string): Promise<void> {
  await ip('address', 'replace', `${address}/32`, 'dev', 'lo', 'label', floatingLabelOf('lo'));
}

/** Removes the floating IP from the host. The same address without the label belongs to an administrator, and stays. */
export async function removeFromHost(address: string): Promise<void> {
  for (const { iface } of (await entriesOf(address)).filter(({ isFloating }) => isFloating)) {
    await ip('address', 'delete', `${address}/32`, 'dev', iface);
  }
}
