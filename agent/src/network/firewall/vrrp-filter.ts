import { observeNftChains, observeNftJson } from '../kernel/observe.ts';
import { isPortClosed } from './closed-ports.ts';
import { filterChains, parseForeignTable } from './foreign-table.ts';

/** Returns the input chains of the host's firewalls that drop VRRP, as `FAMILY TABLE CHAIN`. */
export async function chainsDroppingVrrp(): Promise<string[]> {
  const tables = new Set(filterChains(await observeNftChains()).map(({ table }) => table));
  const chains: string[] = [];
  for (const table of [...tables].filter((each) => !each.startsWith('ip6 '))) {
    const content = parseForeignTable(await observeNftJson(table));
    const closed = [...content.values()].filter(
      (chain) => chain.hook === 'input' && isPortClosed(content, chain, { protocol: 'vrrp' }),
    );
    chains.push(...closed.map(({ name }) => `${table} ${name}`));
  }
  return chains;
}
