import { mkdtempSync, existsSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { until } from '@skep/kernel/testing';
import { networkPolicyOf } from '@skep/model/network-policy';
import type { WireService } from '@skep/wire';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { projectFinder, projectTags, taggedAddress } from './state/isolation.ts';
import type { ClusterNetworkState } from './state/state.ts';
import { TestHosts, type TestHost } from './testing/hosts.ts';
import { sampleEndpoint, sampleNetwork } from './testing/sample-cluster.ts';

/** Tests the rules for projects and policies in real kernels. */
const script = (name: string): string => fileURLToPath(new URL(`./testing/${name}.mjs`, import.meta.url));

const NETWORKS = [
  sampleNetwork('ingress', 4096, '10.0.0.0/24', { isIngress: true }),
  sampleNetwork('red--net', 4097, '10.0.1.0/24', { ipv6: { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' } }),
  sampleNetwork('plain', 4098, '10.0.2.0/24'),
];
const TASKS = [
  { name: 'red--db', host: 1, addresses: { 'red--net': '10.0.1.11', ingress: '10.0.0.11' } },
  { name: 'red--web', host: 2, addresses: { 'red--net': '10.0.1.12' } },
  { name: 'red--job', host: 1, addresses: { 'red--net': '10.0.1.13' } },
  { name: 'red--bare', host: 1, addresses: { bridge: undefined } },
  { name: 'bare', host: 1, addresses: { bridge: undefined } },
  { name: 'app', host: 2, addresses: { plain: '10.0.2.11' } },
  { name: 'remote', host: 3, addresses: { plain: '10.0.2.12' } },
] as const;
type Name = (typeof TASKS)[number]['name'];

const DB: WireService = {
  id: 'red--db',
  name: 'red--db',
  mode: 'vip',
  virtualIps: [{ networkId: 'red--net', address: '10.0.1.2' }],
  ingressPorts: [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' }],
  aliases: [],
};
const PROXY_PORT = 8443;
const OUTSIDE = '10.88.0.200';

let hosts: TestHosts;
const containers = new Map<Name, { host: TestHost; id: string; address: string }>();
const folder = mkdtempSync(join(tmpdir(), 'skep-isolation-'));

/** `labels` has the settings below `skep.network.`, by service. */
async function push(
  labels: Partial<Record<Name, Record<string, string>>> = {},
  projects = ['red'],
): Promise<void> {
  const policies = Object.entries(labels).map(([serviceId, settings]) => {
    const named = Object.entries(settings).map(([key, value]) => [`skep.network.${key}`, value] as const);
    return {
      serviceId,
      ...networkPolicyOf({ labels: Object.fromEntries(named) }, projectFinder(projects)(serviceId)),
    };
  });
  const endpoints = TASKS.flatMap(({ name, host, addresses }) =>
    Object.entries(addresses).flatMap(([network, address]: [string, string | undefined]) =>
      address === undefined
        ? []
        : { ...sampleEndpoint(name, `h${host}`, network, address), taskName: `${name}.1.x`, serviceId: name },
    ),
  );
  const isolation = {
    projects,
    olderNodes: [],
    nodeAddresses: {},
    proxyPorts: [PROXY_PORT],
    policies,
    hostPorts: [],
  };
  const stateOf = (host: TestHost): ClusterNetworkState => ({
    self: { nodeId: host.name, dataPathAddr: host.address, dataPathPort: 4789 },
    networks: NETWORKS,
    peers: hosts.all.map(({ name, address }) => ({
      nodeId: name,
      hostname: name,
      addr: address,
      isReady: true,
    })),
    services: [DB],
    endpoints,
    ...(projects.length + policies.length === 0 ? {} : { isolation }),
  });
  await Promise.all(hosts.all.map((host) => host.call('setClusterState', stateOf(host))));
}

function inside(name: Name, command: string): Promise<string> {
  const { host, id } = containers.get(name)!;
  return host.inside(id, command);
}

/** Returns the name of the server that responded, `refused` or `lost`. */
async function tcp(from: Name, address: string, port = 80): Promise<string> {
  const output = await inside(from, `timeout 3 busybox nc ${address} ${port} </dev/null`);
  return /refused/.test(output)
    ? 'refused'
    : output === '' || output.startsWith('nc:')
      ? 'lost'
      : output.split(' ')[0]!;
}

beforeAll(async () => {
  hosts = await TestHosts.create(3);
  await Promise.all(hosts.all.map((host) => host.start()));
  await push();
  for (const { name, host: number, addresses } of TASKS) {
    const host = hosts.host(number);
    const attachments = Object.entries(addresses).map(
      ([network, ipv4Address]: [string, string | undefined]) =>
        ipv4Address === undefined ? { network } : { network, ipv4Address },
    );
    const { id, prepared } = await host.run({
      name: `${name}.1.x`,
      taskId: name,
      serviceId: name,
      attachments,
    });
    containers.set(name, { host, id, address: prepared.interfaces[0]?.ipv4Address?.split('/')[0] ?? '' });
    if (name.endsWith('db') || name.endsWith('bare')) {
      host.serve(id, process.execPath, [script('peer-server'), '80', name, '::']);
    }
  }
  const db = containers.get('red--db')!;
  db.host.serve(db.id, process.execPath, [script('line-server'), '81', 'lines']);
  hosts.host(1).serveOnHost(process.execPath, [script('echo-server'), String(PROXY_PORT), 'proxy']);
  hosts.host(1).serveOnHost(process.execPath, [script('echo-server'), '9100', 'host']);
  await hosts.client(`busybox httpd -p 80 -h /etc && busybox httpd -p 443 -h /etc`);
  const isListening = async (name: Name, port: number) =>
    (await inside(name, 'ss -ltn')).includes(`:${port} `);
  await until(async () => (await isListening('red--db', 80)) && isListening('red--db', 81), 60_000);
  await until(async () => (await isListening('bare', 80)) && isListening('red--bare', 80), 60_000);
  await until(
    async () => /:8443 [^]*:9100 |:9100 [^]*:8443 /.test(await hosts.host(1).shell('ss -ltn')),
    60_000,
  );
}, 180_000);

afterAll(async () => {
  await hosts.client(`ss -ltnp | grep -o 'pid=[0-9]*' | cut -d= -f2 | xargs -r kill`);
  await hosts.close();
  rmSync(folder, { recursive: true });
});

const outside = async (from: Name, port: number): Promise<boolean> =>
  (await inside(from, `timeout 5 busybox wget -qO- http://${OUTSIDE}:${port}/passwd`)).includes('root');

describe('projects', () => {
  test('a published port admits its own project and those that it lists, on every node', async () => {
    const results = () =>
      Promise.all(
        (['red--web', 'app', 'bare', 'remote'] as const).map((from) => tcp(from, '10.88.0.1', 8080)),
      );
    expect(await results()).toEqual(['red--db', 'refused', 'refused', 'refused']);
    await push({ 'red--db': { 'allow-projects': 'default' } });
    expect(await results()).toEqual(['red--db', 'red--db', 'red--db', 'red--db']);
  });

  test("a project's task needs a rule for a port of the host, and no rule opens the VXLAN port", async () => {
    expect([await tcp('red--web', '10.88.0.1', 9100), await tcp('red--job', '10.0.1.1', 9100)]).toEqual([
      'refused',
      'refused',
    ]);
    expect(await tcp('app', '10.88.0.1', 9100)).toBe('host');
    await push({ 'red--web': { 'node-ports': '9100,1-65535/udp' } });
    expect(await tcp('red--web', '10.88.0.1', 9100)).toBe('host');
    for (const from of ['red--web', 'app'] as const) {
      await inside(from, `${process.execPath} ${script('udp-request')} 0 10.88.0.1 4789 200`);
      const denied = { serviceId: from, rule: 'node-ports', peer: '10.88.0.1', port: '4789/udp' };
      expect(await hosts.host(2).call('denials', null)).toContainEqual(expect.objectContaining(denied));
    }
  });

  test("the proxy's port sees the project of each container, and the address of other clients", async () => {
    const tagOf = (project: string): string => `proxy ${taggedAddress(projectTags(['red']).get(project)!)}`;
    const connect = `timeout 5 busybox nc 10.88.0.1 ${PROXY_PORT} </dev/null`;
    const seen = await Promise.all(TASKS.map(({ name }) => inside(name, connect)));
    expect(seen).toEqual(TASKS.map(({ name }) => tagOf(name.startsWith('red--') ? 'red' : 'default')));
    expect(await hosts.client(connect)).toBe(`proxy ${OUTSIDE}`);
    expect(await hosts.host(2).shell(connect)).toBe('proxy 10.88.0.2');
  });

  test('the default bridge carries nothing between projects, bridged or routed', async () => {
    const [red, plain] = [containers.get('red--bare')!.address, containers.get('bare')!.address];
    const both = () => Promise.all([tcp('red--bare', plain), tcp('bare', red)]);
    await push({}, []);
    expect(await both()).toEqual(['bare', 'red--bare']);
    await push();
    expect(await both()).toEqual(['lost', 'lost']);
    const gateway = red.replace(/\d+$/, '1');
    await inside('red--bare', `ip route add ${plain} via ${gateway}`);
    await inside('bare', `ip route add ${red} via ${gateway}`);
    expect(await both()).toEqual(['lost', 'lost']);
    expect(await outside('red--bare', 80)).toBe(true);
  });

  test('a task on the default bridge cannot leave its project by changing its address', async () => {
    const other = containers.get('red--bare')!.address.replace(/\d+$/, '99');
    const connect = (name: Name) =>
      inside(
        name,
        `ip address add ${other}/32 dev eth0; ip route add 10.88.0.1 via ${other.replace(/99$/, '1')} src ${other}; timeout 3 busybox nc 10.88.0.1 9100 </dev/null; ip address del ${other}/32 dev eth0`,
      );
    expect(await connect('red--bare')).not.toContain('host 1');
    expect(await connect('bare')).toBe(`host ${other}`);
  });

  test('names in the same project need no prefix', async () => {
    const lookUp = (from: Name, name: string) => inside(from, `busybox nslookup -type=a ${name}. 127.0.0.11`);
    expect(await lookUp('red--web', 'db')).toContain('10.0.1.2');
    expect(await lookUp('red--web', 'tasks.db.net')).toContain('10.0.1.11');
  });
});

describe('policies', () => {
  test('allow-from selects clients and ports, by address, VIP and IPv6', async () => {
    const paths = (from: Name) =>
      Promise.all(['10.0.1.11', '10.0.1.2', 'fd00:1::b', 'fd00:1::2'].map((to) => tcp(from, to)));
    await push({ 'red--db': { 'allow-from': 'web:80,job:81-90' } });
    expect(await paths('red--web')).toEqual(Array(4).fill('red--db'));
    expect(await paths('red--db')).toEqual(Array(4).fill('red--db'));
    expect(await paths('red--job')).toEqual(Array(4).fill('refused'));
    expect(await tcp('red--web', '10.0.1.2', 81)).toBe('refused');
    expect(await hosts.client('timeout 5 busybox nc 10.88.0.2 8080 </dev/null')).toContain('red--db');
    const denied = { serviceId: 'red--db', rule: 'allow-from', peer: 'red--job', port: '80/tcp', count: 4 };
    expect(await hosts.host(1).call('denials', null)).toContainEqual(denied);
  });

  test.each(['red--web', 'bare'] as const)(
    'allow-to selects the addresses and ports of %s outside',
    async (from) => {
      const ports = async () => [await outside(from, 80), await outside(from, 443)];
      await push({
        [from]: { 'allow-to': '10.88.0.0/24:443,10.88.0.128/25:443,10.99.0.1,[fd00::/8]:1-9/udp' },
      });
      expect(await ports()).toEqual([false, true]);
      await push({ [from]: { 'allow-to': '*:80' } });
      expect(await ports()).toEqual([true, false]);
      await push({ [from]: { 'allow-to': 'none' } });
      expect(await ports()).toEqual([false, false]);
      expect(await tcp('red--web', '10.0.1.2')).toBe('red--db');
    },
  );

  test.each([
    ['red--web', 'tcp', '10.0.1.11', 81, 'ECONNRESET'],
    ['red--job', 'tcp', '10.0.1.11', 81, 'ECONNRESET'],
    ['red--web', 'tcp', '10.0.1.2', 81, 'ECONNRESET'],
    ['red--web', 'udp', '10.0.1.11', 81, 'EHOSTUNREACH'],
  ] as const)('a removed rule ends the flow of %s over %s to %s', async (from, protocol, to, port, end) => {
    const control = mkdtempSync(join(folder, 'flow-'));
    await push({ 'red--db': { 'allow-from': '*' } });
    const flow = inside(
      from,
      `${process.execPath} ${script('flow-client')} ${protocol} ${to} ${port} 20000 0 ${control}`,
    );
    await until(() => existsSync(join(control, 'lines')), 30_000);
    await push({ 'red--db': { 'allow-from': 'none' } });
    expect(await flow).toBe(`lines ${end}`);
  });

  test('the rules hold while the agent restarts with an older saved state', async () => {
    const host = hosts.host(1);
    await push({ 'red--db': { 'allow-from': 'web' } });
    await host.crash();
    const results = async () => [await tcp('red--web', '10.0.1.11'), await tcp('red--job', '10.0.1.11')];
    expect(await results()).toEqual(['red--db', 'refused']);
    await host.start();
    expect(await results()).toEqual(['red--db', 'refused']);
  });

  test.each(['inet', 'bridge'])('the deleted %s table is restored', async (family) => {
    await push();
    await hosts.host(1).shell(`nft delete table ${family} skep_policy`);
    await until(
      async () => (await hosts.host(1).shell('nft list tables')).includes(`${family} skep_policy`),
      20_000,
    );
  });

  test('no table remains without projects and policies', async () => {
    await push({}, []);
    expect(await hosts.host(1).shell('nft list tables')).not.toContain('skep_policy');
    expect((await hosts.host(1).call('stats', null)).problems).toEqual([]);
  });
});
