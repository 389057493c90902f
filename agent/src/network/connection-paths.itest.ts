import { fileURLToPath } from 'node:url';

import { until } from '@skep/kernel/testing';
import type { WireService } from '@skep/wire';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

import { TestHosts, type ContainerInput } from './testing/hosts.ts';
import { sampleEndpoint, sampleNetwork } from './testing/sample-cluster.ts';

/** Every path to a container. Host 1 has the eBPF fast path. Host 2 has none, and uses the rules for nft 1.0.2. */
const script = (name: string): string => fileURLToPath(new URL(`./testing/${name}.mjs`, import.meta.url));
const node = (name: string, ...args: readonly (string | number)[]): string =>
  [process.execPath, script(name), ...args].join(' ');

/** Longer than the conntrack timeouts of these hosts and the lifetime of a fast path entry. */
const PAUSE_MS = 2500;
const TASKS = [
  { name: 'web1', serviceId: 'web1', host: 1, number: 11 },
  { name: 'web2', serviceId: 'web2', host: 2, number: 12 },
  { name: 'next', serviceId: 'web2', host: 1, number: 13 },
] as const;
const SERVICES = [1, 2].map((number): WireService => ({
  id: `web${String(number)}`,
  name: `web${String(number)}`,
  mode: 'vip',
  virtualIps: [{ networkId: 'front', address: `10.0.1.${String(number + 1)}` }],
  ingressPorts: [{ protocol: 'tcp', targetPort: 80, publishedPort: 8000 + number, publishMode: 'ingress' }],
  aliases: [],
}));

/** The VIPs. */
const WEB1 = '10.0.1.2/80';
const WEB2 = '10.0.1.3/80';

/** By client: the name and the target of each path. */
const PATHS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  web1: { 'VIP, remote': WEB2, 'VIP, hairpin': WEB1, 'task address': '10.0.1.12/80' },
  web2: { 'VIP, nft 1.0.2': WEB1, 'mesh from a task': '10.88.0.1/8001' },
  client: {
    'mesh, local task': '10.88.0.1/8001',
    'mesh, remote task': '10.88.0.1/8002',
    'mesh, remote task with fast path': '10.88.0.2/8001',
    'host mode': '10.88.0.1/9011',
    'run -p': '10.88.0.1/9000',
  },
  h1: { 'run -p, loopback': '127.0.0.1/9000', 'run -p, ::1': '::1/9000', 'mesh, loopback': '127.0.0.1/8002' },
  plain: { 'run -p, hairpin': '10.88.0.1/9000', 'masquerade to another host': '10.88.0.2/9012' },
};

let hosts: TestHosts;
const shells = new Map<string, (command: string) => Promise<string>>();
const from = (name: string, command: string): Promise<string> =>
  shells.get(name)?.(command) ?? Promise.reject(new Error(`no client ${name}`));
const nameAt = (client: string, target: string): Promise<string> =>
  from(client, `${node('pause-client', 0, 'name', target)} | cut -d' ' -f3`);

async function setServing(...names: readonly string[]): Promise<void> {
  const endpoints = TASKS.flatMap(({ name, serviceId, host, number }) =>
    ['ingress', 'front'].map((networkId, subnet) => ({
      ...sampleEndpoint(name, `h${String(host)}`, networkId, `10.0.${String(subnet)}.${String(number)}`),
      serviceId,
      isServing: names.includes(name),
    })),
  );
  const networks = [
    sampleNetwork('ingress', 4096, '10.0.0.0/24', { isIngress: true }),
    sampleNetwork('front', 4097, '10.0.1.0/24'),
  ];
  const peers = hosts.all.map(({ name, address }) => ({
    nodeId: name,
    hostname: name,
    addr: address,
    isReady: true,
  }));
  await Promise.all(
    hosts.all.map((host) => {
      const self = { nodeId: host.name, dataPathAddr: host.address, dataPathPort: 4789 };
      return host.call('setClusterState', { self, networks, peers, services: SERVICES, endpoints });
    }),
  );
}

async function untilListening(name: string, port: number): Promise<void> {
  await until(`${name} listens`, async () => (await from(name, `ss -Htuln sport = ${String(port)}`)) !== '');
}

async function start(hostNumber: number, input: ContainerInput): Promise<string> {
  const host = hosts.host(hostNumber);
  const { id } = await host.run(input);
  host.serve(id, process.execPath, [script('pause-server'), '80', input.name, String(PAUSE_MS)]);
  shells.set(input.name, (command) => host.inside(id, command));
  await untilListening(input.name, 80);
  return id;
}

async function setTimeouts(seconds: number, ...states: readonly string[]): Promise<void> {
  const values = states.map((state) => `net.netfilter.nf_conntrack_tcp_timeout_${state}=${String(seconds)}`);
  for (const host of hosts.all) {
    expect(await host.shell(`sysctl -qw ${values.join(' ')}`)).toBe('');
  }
}

/** Runs the scenarios on all paths at once, and returns those that did not get the expected response. */
async function failures(scenarios: readonly string[]): Promise<string[]> {
  const results = await Promise.all(
    Object.entries(PATHS).map(async ([client, paths]) => {
      const command = node('pause-client', PAUSE_MS, scenarios.join(','), ...Object.values(paths));
      const lines = (await from(client, command)).split('\n');
      return Object.entries(paths).flatMap(([path, target]) =>
        scenarios.filter((one) => !lines.includes(`${target} ${one} ok`)).map((one) => `${path}: ${one}`),
      );
    }),
  );
  return results.flat();
}

beforeAll(async () => {
  hosts = await TestHosts.create(2);
  // Simulates the kernel's default of 60 seconds, which the network manager must raise.
  await setTimeouts(1, 'close_wait');
  await Promise.all([hosts.host(1).start(), hosts.host(2).start('5.4.0', 'nftables v1.0.2')]);
  shells.set('client', (command) => hosts.client(command));
  shells.set('h1', (command) => hosts.host(1).shell(command));
  await setServing('web1', 'web2');
  await hosts.host(1).call('createLocalNetwork', { name: 'dual', isIpv6: true });
  const published = (hostPort: number) => [{ containerPort: 80, protocol: 'tcp', hostPort } as const];
  const [, web2 = ''] = await Promise.all([
    ...TASKS.map(({ name, host, number }) =>
      start(host, {
        name,
        taskId: name,
        hasHealthcheck: true,
        dns: { nameservers: ['10.0.1.12'] },
        publications: published(9000 + number),
        attachments: ['ingress', 'front'].map((network, subnet) => ({
          network,
          ipv4Address: `10.0.${String(subnet)}.${String(number)}`,
        })),
      }),
    ),
    start(1, { name: 'plain', attachments: [{ network: 'dual' }], publications: published(9000) }),
  ]);
  hosts.host(2).serve(web2, process.execPath, [script('dns-responder'), '192.0.2.7']);
  await untilListening('web2', 53);
});

afterAll(() => hosts.close());

describe('every connection path', () => {
  test('carries a late message on an idle or half-closed connection', async () => {
    const [failed, ...responses] = await Promise.all([
      failures(['server-resumes', 'client-half-closes', 'server-half-closes']),
      from('web1', node('dns-tcp-client', 'web2', 1000)),
      from('web1', node('dns-tcp-client', 'web2', 'half-close')),
      from('web1', node('dns-tcp-client', 'forwarded.example', 'half-close')),
    ]);
    expect(failed).toEqual([]);
    expect(responses).toEqual(['10.0.1.3', '10.0.1.3', '192.0.2.7']);
  });

  test('resumes when the client sends after conntrack has forgotten the connection', async () => {
    await setTimeouts(1, 'established');
    onTestFinished(() => setTimeouts(432_000, 'established'));
    expect(await failures(['client-resumes'])).toEqual([]);
  });
});

describe.each([
  { place: 'remote', client: 'web1', target: WEB2 },
  { place: 'local', client: 'next', target: WEB1 },
])('a bulk connection to the VIP of a $place task', ({ client, target }) => {
  const host = (command: string): Promise<string> => hosts.host(1).shell(command);
  const transfer = (megabytes: number, scenario: string, pauseMs = PAUSE_MS): Promise<string> =>
    from(client, `BULK_MB=${String(megabytes)} ${node('pause-client', pauseMs, scenario, target)}`);

  /** Returns the share of a transfer that passes through netfilter on the client's host. */
  async function filteredShare(): Promise<number> {
    const chain = 'ip watch forward { type filter hook forward priority 10; }';
    await host(`nft "add table ip watch; add chain ${chain}; add rule ip watch forward counter"`);
    expect(await transfer(50, 'client-resumes', 0)).toBe(`${target} client-resumes ok`);
    const counter = await host('nft list table ip watch; nft delete table ip watch');
    return Number(/bytes (\d+)/.exec(counter)?.[1]) / (2 * 50 * 2 ** 20);
  }

  test('takes the fast path, with valid checksums', async () => {
    expect(await filteredShare()).toBeLessThan(0.1);
    // Without offloading, the sending host computes the checksums and the receiver verifies them.
    const offload = (state: string): Promise<string[]> =>
      Promise.all(hosts.all.map((each) => each.shell(`ethtool -K eth0 tx ${state}`)));
    expect((await offload('off')).join()).toMatch(/tx-checksum.*: off/);
    onTestFinished(async () => void (await offload('on')));
    expect(await filteredShare()).toBeLessThan(0.1);
  });

  test('survives a pause, a half-close and a restart of the daemon', async () => {
    await setTimeouts(1, 'unacknowledged', 'max_retrans');
    onTestFinished(() => setTimeouts(300, 'unacknowledged', 'max_retrans'));
    const scenarios = ['server-resumes', 'client-half-closes', 'server-half-closes'];
    const output = transfer(20, scenarios.join(','));
    await hosts.host(1).crash();
    await hosts.host(1).start();
    await setServing('web1', 'web2');
    expect((await output).split('\n')).toEqual(scenarios.map((one) => `${target} ${one} ok`));
  });

  test('stays half-closed in conntrack after the acknowledgement of its FIN', async () => {
    const output = transfer(20, 'client-half-closes');
    const entries = `grep 'dst=${target.split('/')[0] ?? ''} ' /proc/net/nf_conntrack`;
    await until('the entry is half-closed', async () => (await host(entries)).includes('CLOSE_WAIT'));
    expect(await output).toBe(`${target} client-half-closes ok`);
  });

  test('stays on the slow path without the timeout policy, which returns after a firewall reload', async () => {
    await host('nft flush table ip skep_timeouts');
    expect(await filteredShare()).toBeGreaterThan(0.9);
    await host('nft flush ruleset');
    await until('the table is restored', async () =>
      (await host('nft list tables')).includes('skep_timeouts'),
    );
    expect(await filteredShare()).toBeLessThan(0.1);
  });
});

test('a reset arrives after conntrack has missed more than half of the sequence numbers', async () => {
  const command = `BULK_MB=2200 ${node('pause-client', 0, 'server-resets', WEB1)}`;
  expect(await from('next', command)).toBe(`${WEB1} server-resets ECONNRESET`);
});

test.each([
  { entry: 1, target: '10.88.0.1/8002' },
  { entry: 2, target: '10.88.0.2/8001' },
])(
  'a large response passes mesh entry host $entry, whose route to the client has a smaller MTU',
  async ({ entry, target }) => {
    expect(await hosts.host(entry).shell('ip route add 10.88.0.200/32 dev eth0 mtu lock 1280')).toBe('');
    expect(await hosts.client(node('pause-client', 0, 'large', target))).toBe(`${target} large 500000`);
  },
);

test('a task reaches itself at its virtual address until it is healthy, and not while it stops', async () => {
  expect(await nameAt('next', WEB2)).toBe('next');
  expect(await nameAt('web1', WEB2)).toBe('web2');
  expect(await nameAt('next', WEB1)).toBe('web1');
  await setServing('web1');
  expect(await nameAt('next', WEB2)).toBe('next');
  await setServing('web1', 'next');
  await setServing('web1', 'web2');
  expect(await nameAt('next', WEB2)).toBe('web2');
});
