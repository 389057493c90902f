import { isIP, isIPv6 } from 'node:net';

import { runChecked } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { PreparedNetwork } from '../../api/network-provider.ts';

const TABLE_PREFIX = 'skep_build_';
const NFT = { env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' }, timeoutMs: 20_000 };

/**
 * Keeps the RUN steps of a stage away from the host and from `blocked`, except for their name servers. A table in the
 * stage's namespace rejects the known addresses, and no step has the capability to change it. A table on the host also
 * drops packets to addresses that the host gets later. Returns the function that removes that table.
 */
export async function addBuildFirewall(
  id: string,
  { netnsPath, resolvConf, interfaces }: PreparedNetwork,
  blocked: readonly string[],
): Promise<() => Promise<void>> {
  const table = `${TABLE_PREFIX}${id.slice(0, 12)}`;
  const allowed = allowRules(resolvConf);
  const inside = [
    'type filter hook output priority filter;',
    'oifname "lo" accept',
    ...allowed,
    ...blocked.map((network) => `${keywordOf(network)} daddr ${network} goto blocked`),
  ];
  const reject = 'chain blocked {\nmeta l4proto tcp reject with tcp reset\ndrop\n}';
  const outside = [
    // Before destination NAT, so that it also covers published ports.
    'type filter hook prerouting priority raw;',
    ...interfaces.map(({ macAddress }) => `ether saddr ${macAddress} goto build`),
  ];
  const fromBuild = [...allowed, 'fib daddr type != unicast drop'];
  try {
    await runChecked('nsenter', [`--net=${netnsPath}`, '--', 'nft', '-f', '-'], {
      ...NFT,
      input: tableText(table, [reject, chainText('output', inside)]),
    });
    await nft(tableText(table, [chainText('build', fromBuild), chainText('prerouting', outside)]));
  } catch (cause: unknown) {
    const message = `failed to isolate the build from its host, so it did not run: ${errorMessage(cause)}`;
    throw new SwarmError('failed_precondition', message, { cause });
  }
  return () => removeTable(table);
}

/** Removes the tables that a killed daemon left on the host. */
export async function removeBuildFirewalls(): Promise<void> {
  const tables = await runChecked('nft', ['list', 'tables', 'inet'], NFT);
  for (const table of tables.split(/\s+/).filter((word) => word.startsWith(TABLE_PREFIX))) {
    await removeTable(table);
  }
}

/** Adding it first makes this idempotent: a reload of the host's firewall may have flushed the table. */
async function removeTable(table: string): Promise<void> {
  await nft(`add table inet ${table}\ndelete table inet ${table}\n`);
}

function nft(input: string): Promise<string> {
  return runChecked('nft', ['-f', '-'], { ...NFT, input });
}

function allowRules(resolvConf: string): string[] {
  const servers = [...resolvConf.matchAll(/^nameserver\s+([^\s%]+)/gm)]
    .map(([, address = '']) => address)
    .filter((address) => isIP(address) !== 0);
  return [
    'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept',
    ...servers.map(
      (address) => `${keywordOf(address)} daddr ${address} meta l4proto { tcp, udp } th dport 53 accept`,
    ),
  ];
}

const keywordOf = (network: string): string => (isIPv6(network.replace(/\/\d+$/, '')) ? 'ip6' : 'ip');

const chainText = (name: string, rules: readonly string[]): string =>
  `chain ${name} {\n${rules.join('\n')}\n}`;

const tableText = (name: string, chains: readonly string[]): string =>
  `table inet ${name} {\n${chains.join('\n')}\n}\n`;
