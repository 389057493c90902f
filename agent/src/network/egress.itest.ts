import { fileURLToPath } from 'node:url';

import { until } from '@skep/kernel/testing';
import type { WireEgress } from '@skep/wire';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { TestHosts, type TestHost } from './testing/hosts.ts';
import { sampleNetwork } from './testing/sample-cluster.ts';

/** Egress limits on a real kernel. The metadata service is a mock on the client, whose addresses the host adds to its list. */
const script = (name: string): string => fileURLToPath(new URL(`./testing/${name}.mjs`, import.meta.url));

const MOCK = { ipv4: '10.88.0.201', ipv6: 'fd00:88::201' };
const OUTSIDE = { ipv4: '10.88.0.200', ipv6: 'fd00:88::200' };
const ANSWER = '10.88.0.77';
const NETWORKS = [
  sampleNetwork('ingress', 4096, '10.0.0.0/24', { isIngress: true }),
  sampleNetwork('app', 4097, '10.0.1.0/24', { ipv6: { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' } }),
  sampleNetwork('inner', 4098, '10.0.2.0/24', { isInternal: true }),
];
const TASKS = {
  web: [{ network: 'app', ipv4Address: '10.0.1.11' }],
  bare: [{ network: 'bridge' }],
  internal: [
    { network: 'ingress', ipv4Address: '10.0.0.12' },
    { network: 'inner', ipv4Address: '10.0.2.12' },
  ],
} as const;
const LIMITED = { allowsMetadata: false };
const ALL_LIMITED = { web: LIMITED, bare: LIMITED, internal: LIMITED };

let hosts: TestHosts;
let host: TestHost;
const ids = new Map<string, string>();

function push(egress: Record<string, WireEgress>, allowTo?: { cidr: string }[]): Promise<void> {
  const policies = ['web', 'bare'].map((serviceId) => ({ serviceId, allowTo }));
  const isolation = {
    projects: [],
    olderNodes: [],
    nodeAddresses: {},
    proxyPorts: [],
    policies,
    hostPorts: [],
  };
  return host.call('setClusterState', {
    self: { nodeId: 'h1', dataPathAddr: host.address, dataPathPort: 4789 },
    networks: NETWORKS,
    peers: [],
    services: [],
    endpoints: [],
    egress,
    ...(allowTo && { isolation }),
  });
}

const inside = (name: string, command: string): Promise<string> => host.inside(ids.get(name) ?? '', command);

/** Returns `open`, `refused` or `lost`. */
async function tcp(from: string, address: string, options = ''): Promise<string> {
  const target = address.includes(':') ? `[${address}]` : address;
  const output = await inside(from, `socat -u TCP:${target}:80,connect-timeout=3${options} -`);
  return output.startsWith('server') ? 'open' : output.includes('refused') ? 'refused' : 'lost';
}

const resolves = async (from: string, server: string): Promise<boolean> =>
  (await inside(from, `timeout 3 busybox nslookup -type=a name.example ${server}`)).includes(ANSWER);

beforeAll(async () => {
  hosts = await TestHosts.create(1);
  host = hosts.host(1);
  await hosts.client(`ip address add ${MOCK.ipv4}/24 dev eth0
    ip address add ${MOCK.ipv6}/64 dev eth0 nodad; ip address add ${OUTSIDE.ipv6}/64 dev eth0 nodad`);
  await host.shell('ip address add fd00:88::1/64 dev eth0 nodad');
  hosts.serveOnClient(process.execPath, [script('peer-server'), '80', 'server', '::']);
  // As on GCP, the resolver has the address of the metadata service.
  hosts.serveOnClient(process.execPath, [script('dns-responder'), ANSWER, MOCK.ipv4]);
  host.options = { nameservers: [MOCK.ipv4], metadataAddresses: [MOCK.ipv4, `${MOCK.ipv6}/128`] };
  await host.start();
  await push({});
  for (const [name, attachments] of Object.entries(TASKS)) {
    ids.set(name, (await host.run({ name, taskId: name, serviceId: name, attachments })).id);
  }
  host.serve(ids.get('internal') ?? '', process.execPath, [script('echo-server'), '80', 'internal']);
  await until(async () => /:53 /.test(await hosts.client('ss -lun')), 60_000);
  await until(async () => /:80 /.test(await hosts.client('ss -ltn')), 60_000);
  await until(async () => /:80 /.test(await inside('internal', 'ss -ltn')), 60_000);
}, 180_000);

afterAll(() => hosts.close());

test('a task without limits keeps all its access', async () => {
  expect([await tcp('web', MOCK.ipv4), await tcp('web', MOCK.ipv6), await tcp('bare', MOCK.ipv4)]).toEqual([
    'open',
    'open',
    'open',
  ]);
  expect(await tcp('internal', OUTSIDE.ipv4)).toBe('open');
  expect(await resolves('internal', '127.0.0.11')).toBe(true);
});

describe('with limits', () => {
  beforeAll(() => push(ALL_LIMITED));

  test('running tasks lose the metadata service on both families, and nothing else', async () => {
    expect([await tcp('web', MOCK.ipv4), await tcp('web', MOCK.ipv6), await tcp('bare', MOCK.ipv4)]).toEqual([
      'refused',
      'refused',
      'refused',
    ]);
    expect([
      await tcp('web', OUTSIDE.ipv4),
      await tcp('web', OUTSIDE.ipv6),
      await tcp('bare', OUTSIDE.ipv4),
    ]).toEqual(['open', 'open', 'open']);
    expect([await resolves('web', '127.0.0.11'), await resolves('bare', MOCK.ipv4)]).toEqual([true, true]);
  });

  test('a task on a bridge gains nothing from another source address', async () => {
    const other = host.containers
      .get(ids.get('bare') ?? '')
      ?.prepared.interfaces[0]?.gateway?.replace(/1$/, '99');
    await inside('bare', `ip address add ${other}/32 dev eth0`);
    expect(await tcp('bare', OUTSIDE.ipv4, `,bind=${other}`)).toBe('open');
    expect(await tcp('bare', MOCK.ipv4, `,bind=${other}`)).toBe('lost');
  });

  test('a build cannot reach it, and the next container with its address can', async () => {
    const attachments = [{ network: 'bridge' }];
    ids.set('build', (await host.run({ name: 'build', attachments, isBuild: true })).id);
    expect([await tcp('build', MOCK.ipv4), await tcp('build', OUTSIDE.ipv4)]).toEqual(['refused', 'open']);
    await host.remove(ids.get('build') ?? '');
    ids.set('standalone', (await host.run({ name: 'standalone', attachments })).id);
    await expect.poll(() => tcp('standalone', MOCK.ipv4), { timeout: 30_000 }).toBe('open');
  });

  test('an internal task on the ingress network only accepts connections', async () => {
    expect([await tcp('internal', OUTSIDE.ipv4), await resolves('internal', '127.0.0.11')]).toEqual([
      'refused',
      false,
    ]);
    expect(await host.shell('socat -u TCP:10.0.0.12:80,connect-timeout=10 -')).toMatch(/^internal/);
  });

  test('the limits outlast the assignment of a task, and a restart', async () => {
    await push({});
    await host.crash();
    await host.start();
    expect([await tcp('web', MOCK.ipv4), await tcp('internal', OUTSIDE.ipv4)]).toEqual([
      'refused',
      'refused',
    ]);
  });

  test('allow-metadata opens it for one service', async () => {
    await push({ ...ALL_LIMITED, web: { allowsMetadata: true } });
    expect([await tcp('web', MOCK.ipv4), await tcp('web', MOCK.ipv6), await tcp('bare', MOCK.ipv4)]).toEqual([
      'open',
      'open',
      'refused',
    ]);
  });

  test('DNS queries leave only if allow-to has a destination', async () => {
    await push(ALL_LIMITED, [{ cidr: '0.0.0.0/0' }]);
    expect([await resolves('web', '127.0.0.11'), await resolves('bare', MOCK.ipv4)]).toEqual([true, true]);
    expect(await tcp('web', MOCK.ipv4)).toBe('refused');
    await push(ALL_LIMITED, []);
    expect([await resolves('web', '127.0.0.11'), await resolves('bare', MOCK.ipv4)]).toEqual([false, false]);
  });
});
