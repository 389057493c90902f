import { fileURLToPath } from 'node:url';

import { until } from '@skep/kernel/testing';
import type { WireService } from '@skep/wire';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';

import { TestHosts, type TestHost } from './testing/hosts.ts';
import { sampleEndpoint, sampleNetwork } from './testing/sample-cluster.ts';

/** Real firewall rules in front of published ports: 8080 and 8081 in the routing mesh, and 9090 of a dual-stack task. */
const SERVER = fileURLToPath(new URL('./testing/peer-server.mjs', import.meta.url));
const PORTS = [8080, 8081, 9090];
const SERVICE: WireService = {
  id: 'web0',
  name: 'web',
  mode: 'vip',
  virtualIps: [],
  ingressPorts: [80, 81].map((targetPort) => ({
    protocol: 'tcp',
    targetPort,
    publishedPort: 8000 + targetPort,
    publishMode: 'ingress',
  })),
  aliases: [],
};
const WAIT = { timeout: 30_000, interval: 100 };

let hosts: TestHosts;
let host: TestHost;

/** Returns the ports that the client cannot use. */
async function closedOn(address: string): Promise<number[]> {
  const outputs = await Promise.all(
    PORTS.map((port) => hosts.client(`socat -u TCP:${address}:${port},connect-timeout=1.5 -`)),
  );
  return PORTS.filter((_, index) => outputs[index]?.startsWith('server') !== true);
}

/** Returns the ports that `doctor` would report. */
async function reported(): Promise<number[]> {
  const { problems } = await host.call('stats', null);
  return problems.flatMap((problem) => /^port (\d+).* closed on IPv6/.exec(problem)?.[1] ?? []).map(Number);
}

const nft = (family: string, hook: string, rules: string, policy = 'accept'): string =>
  `nft 'table ${family} host { chain ${hook} { type filter hook ${hook} priority -200; policy ${policy}; ${rules}; }; }'`;
const NEIGHBOURS = 'meta l4proto ipv6-icmp accept';

beforeAll(async () => {
  hosts = await TestHosts.create(1);
  host = hosts.host(1);
  await hosts.client('ip address add fd00:88::200/64 dev eth0 nodad');
  await host.shell('ip address add fd00:88::1/64 dev eth0 nodad; ip route add default via 10.88.0.200');
  await host.start();
  await host.call('setClusterState', {
    self: { nodeId: 'h1', dataPathAddr: host.address, dataPathPort: 4789 },
    publishIpv6: true,
    networks: [
      sampleNetwork('ingress', 4096, '10.0.0.0/24', { isIngress: true }),
      sampleNetwork('app', 4097, '10.0.1.0/24', { ipv6: { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' } }),
    ],
    peers: [],
    services: [SERVICE],
    endpoints: [sampleEndpoint('mesh', 'h1', 'ingress', '10.0.0.11')],
  });
  const mesh = await host.run({
    name: 'mesh',
    taskId: 'mesh',
    attachments: [{ network: 'ingress', ipv4Address: '10.0.0.11' }],
  });
  const dual = await host.run({
    name: 'dual',
    taskId: 'dual',
    attachments: [{ network: 'app', ipv4Address: '10.0.1.11' }],
    publications: [{ protocol: 'tcp', containerPort: 90, hostPort: 9090 }],
  });
  for (const [{ id }, port] of [
    [mesh, '80'],
    [mesh, '81'],
    [dual, '90'],
  ] as const) {
    host.serve(id, process.execPath, [SERVER, port, 'server', '::']);
  }
  await until(async () => (await closedOn('[fd00:88::1]')).length === 0, 60_000);
}, 180_000);

afterEach(async () => {
  await host.shell(
    `for table in 'ip host' 'ip6 host' 'inet host' 'ip filter'; do nft delete table $table; done`,
  );
  await expect.poll(reported, WAIT).toEqual([]);
});

afterAll(() => hosts.close());

test.each([
  [
    'an allow list',
    nft('ip', 'forward', 'tcp dport 80 ip saddr 192.0.2.1 accept; tcp dport 80 drop'),
    [8080],
  ],
  [
    'a deny list of a port',
    nft('inet', 'forward', 'ip saddr 10.88.0.200 tcp dport { 81, 90 } drop'),
    [8081, 9090],
  ],
  ['the published port', nft('ip', 'forward', 'meta l4proto tcp ct original proto-dst 8081 drop'), [8081]],
  ['a prerouting rule', nft('ip', 'prerouting', 'ip saddr != 192.0.2.1 tcp dport 9090 drop'), [9090]],
  ['iptables', 'iptables -A FORWARD -i eth0 ! -s 192.0.2.1 -p tcp --dport 80 -j REJECT', [8080]],
  ['iptables, for all ports', 'iptables -A FORWARD -i eth0 ! -s 192.0.2.1 -j DROP', PORTS],
])('a restriction on IPv4 closes the port on IPv6: %s', async (_, command, closed) => {
  expect(await host.shell(command)).toBe('');
  await expect.poll(reported, WAIT).toEqual(closed);
  await expect
    .poll(() => Promise.all(['10.88.0.1', '[fd00:88::1]'].map(closedOn)), WAIT)
    .toEqual([closed, closed]);
});

test('default drops, sanity checks, block lists and the rules of other interfaces close nothing', async () => {
  const rules = [
    '-P FORWARD DROP',
    '-A FORWARD -m conntrack --ctstate INVALID -j DROP',
    '-A FORWARD -s 192.0.2.0/24 -j DROP',
    '-A FORWARD ! -i docker0 -o docker0 -j DROP',
    '-A FORWARD -i virbr0 -j REJECT',
    '-A FORWARD -p tcp --dport 25 -j DROP',
    // The control: once this port is reported, all rules have been read.
    '-A FORWARD -p tcp --dport 81 -j DROP',
  ];
  expect(await host.shell(rules.map((rule) => `iptables ${rule}`).join(' && '))).toBe('');
  await expect.poll(reported, WAIT).toEqual([8081]);
  await expect.poll(() => closedOn('[fd00:88::1]'), WAIT).toEqual([8081]);
});

test('an IPv6 rule that restricts the port decides instead, but one that allows everyone does not', async () => {
  await host.shell(nft('ip', 'forward', 'tcp dport { 80, 81 } drop'));
  await expect.poll(reported, WAIT).toEqual([8080, 8081]);
  await host.shell(
    nft(
      'ip6',
      'input',
      `${NEIGHBOURS}; ip6 saddr fd00:88::200 tcp dport 8080 accept; tcp dport 8081 accept`,
      'drop',
    ),
  );
  await expect.poll(reported, WAIT).toEqual([8081]);
  await expect.poll(() => closedOn('[fd00:88::1]'), WAIT).toEqual([8081]);
});
