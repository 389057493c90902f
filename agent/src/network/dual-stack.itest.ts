import { fileURLToPath } from 'node:url';

import type { WireService } from '@skep/wire';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

import { TestHosts, type ContainerInput } from './testing/hosts.ts';
import { sampleEndpoint, sampleNetwork } from './testing/sample-cluster.ts';

const SERVER = fileURLToPath(new URL('./testing/peer-server.mjs', import.meta.url));
const SENDER = fileURLToPath(new URL('./testing/udp-request.mjs', import.meta.url));
const EVENTUALLY = { timeout: 30_000 };

const dual = (id: string, index: number, isInternal = false) =>
  sampleNetwork(id, 4096 + index, `10.0.${index}.0/24`, {
    ipv6: { subnet: `fd00:${index}::/64`, gateway: `fd00:${index}::1` },
    isInternal,
  });
const NETWORKS = [
  sampleNetwork('ingress', 4096, '10.0.0.0/24', { isIngress: true }),
  dual('front', 1),
  dual('inner', 2, true),
];
const service = (name: string, more: Partial<WireService>): WireService => ({
  id: name,
  name,
  mode: 'vip',
  virtualIps: [],
  ingressPorts: [],
  aliases: [],
  ...more,
});
const SERVICES = [
  service('web', {
    virtualIps: [{ networkId: 'front', address: '10.0.1.2' }],
    aliases: [{ networkId: 'front', names: ['www'] }],
  }),
  service('legacy', {
    ingressPorts: (['tcp', 'udp'] as const).map((protocol) => ({
      protocol,
      targetPort: 80,
      publishedPort: 8080,
      publishMode: 'ingress',
    })),
  }),
];
const hostPort = (port: number, hostAddress = ''): ContainerInput['publications'] & object => [
  { containerPort: 80, protocol: 'tcp', hostPort: port, hostAddress },
];
const TASKS = [
  { name: 'web.1.a', host: 1, network: 'front', address: '10.0.1.11', listen: '::', ports: hostPort(8081) },
  { name: 'web.2.b', host: 2, network: 'front', address: '10.0.1.12', listen: '::', ports: [] },
  {
    name: 'legacy.1.c',
    host: 1,
    network: 'ingress',
    address: '10.0.0.13',
    listen: '0.0.0.0',
    ports: [...hostPort(8082), ...hostPort(8083, '::1')],
  },
  { name: 'vault.1.d', host: 1, network: 'inner', address: '10.0.2.14', listen: '', ports: [] },
];

let hosts: TestHosts;
const containerIds = new Map<string, string>();

async function push({ stopping = [] as string[], publishIpv6 = true } = {}): Promise<void> {
  const endpoints = TASKS.map(({ name, host, network, address }) => ({
    ...sampleEndpoint(name, `h${host}`, network, address),
    taskName: name,
    serviceId: name.split('.')[0] ?? '',
    isServing: !stopping.includes(name),
  }));
  const peers = hosts.all.map(({ name, address }) => ({
    nodeId: name,
    hostname: name,
    addr: address,
    isReady: true,
  }));
  await Promise.all(
    hosts.all.map((host) =>
      host.call('setClusterState', {
        self: { nodeId: host.name, dataPathAddr: host.address, dataPathPort: 4789 },
        networks: NETWORKS,
        peers,
        services: SERVICES,
        endpoints,
        publishIpv6,
      }),
    ),
  );
}

function inside(name: string, command: string): Promise<string> {
  const host = hosts.host(TASKS.find((task) => task.name === name)?.host ?? 0);
  return host.inside(containerIds.get(name) ?? '', command);
}

const tcp = (address: string, port = 80): string => `timeout 8 busybox nc ${address} ${port} </dev/null`;
const udp = (address: string, port: number, ownPort = 0): string =>
  `${process.execPath} ${SENDER} ${ownPort} ${address} ${port} 8000`;
const ping = (address: string, options = '-W 8'): string =>
  `busybox ping -c 1 ${options} ${address} >/dev/null 2>&1 && echo reached || echo lost`;
const REFUSED = 'Connection refused';

beforeAll(async () => {
  hosts = await TestHosts.create(2);
  await hosts.client('ip address add fd00:88::200/64 dev eth0 nodad');
  for (const [index, host] of hosts.all.entries()) {
    await host.shell(`ip address add fd00:88::${index + 1}/64 dev eth0 nodad`);
  }
  // The second host has an older nft, and disables IPv6 on new devices.
  await hosts.host(2).shell('echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6');
  await Promise.all([hosts.host(1).start(), hosts.host(2).start(undefined, 'nftables v1.0.2')]);
  await push();
  for (const { name, host, network, address, listen, ports } of TASKS) {
    const attachments = [{ network, ipv4Address: address }];
    const { id } = await hosts.host(host).run({ name, taskId: name, attachments, publications: ports });
    containerIds.set(name, id);
    if (listen !== '') {
      hosts.host(host).serve(id, process.execPath, [SERVER, '80', name, listen]);
    }
  }
  await push();
  for (const { name } of TASKS.filter(({ listen }) => listen !== '')) {
    await vi.waitFor(async () => expect(await inside(name, tcp('127.0.0.1'))).toContain(name), EVENTUALLY);
  }
});

afterAll(() => hosts.close());

describe('a dual-stack overlay network', () => {
  test('carries full-size and fragmented packets between hosts, without neighbour discovery', async () => {
    expect(await inside('web.1.a', tcp('fd00:1::c'))).toBe('web.2.b fd00:1::b');
    expect(await inside('web.2.b', ping('fd00:1::b', '-W 8 -s 4000'))).toBe('reached');
    const learned = 'ip -6 neighbour show | grep -v -e PERMANENT -e fd00:88 -e "fe80.*eth0"';
    expect([await hosts.host(1).shell(learned), await inside('web.1.a', learned)]).toEqual(['', '']);
  });

  test('resolves AAAA and PTR records', async () => {
    const lookup = (type: string, name: string): string =>
      `busybox nslookup -type=${type} ${name} 127.0.0.11`;
    for (const [name, expected] of Object.entries({
      web: ['fd00:1::2'],
      www: ['fd00:1::2'],
      'tasks.web': ['fd00:1::b', 'fd00:1::c'],
      '2.web': ['fd00:1::c'],
    })) {
      const output = await inside('web.1.a', lookup('AAAA', `${name}.`));
      expect(output.match(/fd00:\S+/g)?.sort(), name).toEqual(expected);
    }
    expect(await inside('web.1.a', 'busybox nslookup fd00:1::c 127.0.0.11')).toContain('web.2.b.front');
  });

  test.each(['web.1.a', 'web.2.b'])('balances the VIP over the tasks, from %s', async (client) => {
    const output = await inside(client, `for i in $(seq 30); do ${tcp('fd00:1::2')}; done`);
    const other = client === 'web.1.a' ? 'web.2.b fd00:1::b' : 'web.1.a fd00:1::c';
    expect(new Set(output.split('\n'))).toEqual(new Set([`${client} fd00:1::1`, other]));
  });

  test('moves a UDP flow off a stopping task, and refuses connections without tasks', async () => {
    await push({ stopping: ['web.1.a'] });
    expect(await inside('web.1.a', udp('fd00:1::2', 80, 41_000))).toBe('web.2.b fd00:1::b');
    await push({ stopping: ['web.2.b'] });
    expect(await inside('web.1.a', udp('fd00:1::2', 80, 41_000))).toBe('web.1.a fd00:1::1');
    await push({ stopping: ['web.1.a', 'web.2.b'] });
    expect(await inside('web.1.a', tcp('fd00:1::2'))).toContain(REFUSED);
    await push();
  });

  test('is isolated from other networks, and has external access unless it is internal', async () => {
    await inside('vault.1.d', 'ip -6 route add default via fd00:2::1');
    await inside('web.1.a', 'ip address add fd00:1::99/128 dev eth0 nodad preferred_lft 0');
    await hosts.client('ip route add fd00:1::/64 via fd00:88::1; ip route add fd00:2::/64 via fd00:88::1');
    const blocked = await Promise.all([
      inside('web.1.a', ping('fd00:2::e', '-W 1')),
      inside('vault.1.d', ping('fd00:1::b', '-W 1')),
      inside('vault.1.d', ping('fd00:88::200', '-W 1')),
      hosts.client(ping('fd00:1::b', '-W 1')),
      inside('web.1.a', ping('fd00:88::200', '-W 1 -I fd00:1::99')),
    ]);
    expect(new Set(blocked)).toEqual(new Set(['lost']));
    expect(await inside('web.2.b', ping('fd00:88::200'))).toBe('reached');
    expect(await inside('vault.1.d', ping('fd00:2::1'))).toBe('reached');
  });

  test('leaves the router advertisements of the host enabled', async () => {
    const conf = '/proc/sys/net/ipv6/conf';
    expect(await hosts.host(1).shell(`cat ${conf}/all/forwarding ${conf}/eth0/accept_ra`)).toBe('1\n2');
  });

  test('restores a deleted route and rule', async () => {
    await hosts.host(1).shell('ip -6 route del fd00:1::c table 5300; ip -6 rule del table 5300');
    await expect.poll(() => inside('web.1.a', ping('fd00:1::c', '-W 1')), EVENTUALLY).toBe('reached');
    expect((await hosts.host(1).call('stats', null)).problems).toEqual([]);
  });
});

describe('published ports on IPv6', () => {
  test.each(['fd00:88::1', 'fd00:88::2'])(
    'the mesh on %s reaches a task that has only IPv4',
    async (address) => {
      expect(await hosts.client(tcp(address, 8080))).toMatch(/^legacy/);
      expect(await hosts.client(udp(address, 8080))).toMatch(/^legacy/);
    },
  );

  test('a UDP reply comes from the address that the client used', async () => {
    await hosts.host(2).shell('ip address add fd00:88::22/64 dev eth0 nodad preferred_lft 0');
    await push({ publishIpv6: false });
    await push();
    expect(await hosts.client(udp('fd00:88::22', 8080))).toMatch(/^legacy/);
  });

  test('a port that another process holds on IPv6 is reported', async () => {
    const host = hosts.host(2);
    await push({ publishIpv6: false });
    const other = host.serveOnHost(process.execPath, [SERVER, '8080', 'other', 'fd00:88::2']);
    await expect.poll(() => hosts.client(tcp('fd00:88::2', 8080)), EVENTUALLY).toMatch(/^other/);
    await push();
    expect((await host.call('stats', null)).problems).toContainEqual(
      expect.stringContaining('tcp/8080 is published only on IPv4'),
    );
    other.kill();
    await expect
      .poll(() => push().then(() => hosts.client(tcp('fd00:88::2', 8080))), EVENTUALLY)
      .toMatch(/^legacy/);
  });

  test('host mode preserves the client address for a dual-stack task, and is relayed for others', async () => {
    expect(await hosts.client(tcp('fd00:88::1', 8081))).toBe('web.1.a fd00:88::200');
    expect(await inside('web.1.a', tcp('fd00:88::1', 8081))).toBe('web.1.a fd00:1::1');
    expect(await hosts.client(tcp('fd00:88::1', 8082))).toMatch(/^legacy/);
    expect(await hosts.client(tcp('fd00:88::1', 8083))).toContain(REFUSED);
  });

  test('the setting closes all ports but those with an IPv6 host address', async () => {
    await push({ publishIpv6: false });
    for (const port of [8080, 8081, 8082]) {
      expect(await hosts.client(tcp('fd00:88::1', port))).toContain(REFUSED);
    }
    expect(await hosts.host(1).shell(tcp('::1', 8083))).toMatch(/^legacy/);
    await push();
  });

  test('a restart without a manager keeps the ports and the network', async () => {
    await hosts.host(1).call('close', null);
    await hosts.host(1).crash();
    await hosts.host(1).start();
    expect(await hosts.client(tcp('fd00:88::1', 8080))).toMatch(/^legacy/);
    expect(await inside('web.2.b', tcp('fd00:1::b'))).toBe('web.1.a fd00:1::c');
  });
});

test('a host that loses IPv6 keeps IPv4, and rejects new containers until IPv6 returns', async () => {
  const host = hosts.host(2);
  await host.shell('echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6');
  const problem = 'network front has IPv6, which is disabled on this host';
  await expect
    .poll(async () => (await host.call('stats', null)).problems, EVENTUALLY)
    .toEqual([expect.stringContaining(problem)]);
  expect(await inside('web.2.b', ping('10.0.1.11'))).toBe('reached');
  expect(await hosts.client(tcp(host.address, 8080))).toMatch(/^legacy/);
  const attachments = [{ network: 'front', ipv4Address: '10.0.1.20' }];
  await expect(host.run({ name: 'late', attachments })).rejects.toThrow(problem);
  await host.shell('echo 0 >/proc/sys/net/ipv6/conf/all/disable_ipv6');
  await push();
  expect(await inside('web.2.b', tcp('fd00:1::b'))).toBe('web.1.a fd00:1::c');
});
