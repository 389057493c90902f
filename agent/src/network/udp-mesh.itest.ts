import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { TestHosts } from './testing/hosts.ts';
import { SAMPLE_CLUSTER, sampleEndpoint, sampleNetwork } from './testing/sample-cluster.ts';

/** UDP flows through published ports. A flow has no end, so a wrong conntrack entry lasts as long as its client sends. */
const PORT = 7000;
const TASKS = [
  { name: 'web1', host: 1, address: '10.0.0.11' },
  { name: 'web2', host: 2, address: '10.0.0.12' },
] as const;
const SERVER = fileURLToPath(new URL('./testing/line-server.mjs', import.meta.url));
const SENDER = fileURLToPath(new URL('./testing/udp-request.mjs', import.meta.url));

let hosts: TestHosts;
const containerIds = new Map<string, string>();

async function setServing(...names: readonly string[]): Promise<void> {
  const endpoints = TASKS.map(({ name, host, address }) => ({
    ...sampleEndpoint(name, `h${String(host)}`, 'ingress', address),
    isServing: names.includes(name),
  }));
  const services = SAMPLE_CLUSTER.services.map((service) => ({
    ...service,
    ingressPorts: [
      { protocol: 'udp', targetPort: PORT, publishedPort: PORT, publishMode: 'ingress' } as const,
    ],
  }));
  await Promise.all(
    hosts.all.map((host) =>
      host.call('setClusterState', {
        self: { nodeId: host.name, dataPathAddr: host.address, dataPathPort: 4789 },
        networks: [sampleNetwork('ingress', 4096, '10.0.0.0/24', { isIngress: true })],
        peers: hosts.all
          .filter((peer) => peer !== host)
          .map((peer) => ({ nodeId: peer.name, hostname: peer.name, addr: peer.address, isReady: true })),
        services,
        endpoints,
      }),
    ),
  );
}

const sender = (...args: readonly (string | number)[]): string =>
  [process.execPath, SENDER, ...args].join(' ');
/** Returns the name of the task that responds to a client port through a host. */
const request = (host: number, clientPort: number): Promise<string> =>
  hosts.client(sender(clientPort, hosts.host(host).address, PORT, 8_000));

beforeAll(async () => {
  hosts = await TestHosts.create(2);
  await Promise.all(hosts.all.map((host) => host.start()));
  await setServing();
  for (const { name, host, address } of TASKS) {
    const attachments = [{ network: 'ingress', ipv4Address: address }];
    const { id } = await hosts.host(host).run({ name, taskId: name, attachments });
    hosts.host(host).serve(id, process.execPath, [SERVER, String(PORT), name]);
    containerIds.set(name, id);
  }
});

afterAll(() => hosts.close());

test('a flow that began while no task served reaches the first task that does', async () => {
  await setServing();
  for (const { address } of hosts.all) {
    await hosts.client(sender(41_000, address, PORT, 0));
  }
  await setServing('web1');
  expect(await request(1, 41_000)).toBe('web1');
  expect(await request(2, 41_000)).toBe('web1');
});

test.each([
  { host: 1, clientPort: 41_001, where: 'its own host' },
  { host: 2, clientPort: 41_002, where: 'another host' },
])(
  'a late reply of a stopping task does not take its flow back, through $where',
  async ({ host, clientPort }) => {
    await setServing('web1');
    expect(await request(host, clientPort)).toBe('web1');
    await setServing('web2');
    const lateReply = sender(PORT, '10.88.0.200', clientPort, 0);
    expect(await hosts.host(1).inside(containerIds.get('web1') ?? '', lateReply)).toBe('');
    expect(await request(host, clientPort)).toBe('web2');
  },
);

test('a flow leaves its stopping task also when a rejected change replaces the table', async () => {
  await setServing('web1');
  expect(await request(1, 41_004)).toBe('web1');
  // The next transaction fails, because it deletes an element of this set.
  await hosts.host(1).shell('nft flush set ip skep udp_not_serving');
  await setServing('web2');
  await expect.poll(() => request(1, 41_004), { timeout: 20_000, interval: 300 }).toBe('web2');
});

test('a flow leaves its stopping task also when the rules are applied only by a retry', async () => {
  await setServing('web1');
  expect(await request(1, 41_003)).toBe('web1');
  // The kernel rejects every change to a table that another process owns. `nft` exits when `sleep` closes the pipe.
  const takeOver = 'delete table ip skep; add table ip skep { flags owner; }';
  const script = `exec > >(nft -i >/dev/null); echo '${takeOver}'; exec sleep infinity`;
  const owner = hosts.host(1).serveOnHost('bash', ['-c', script]);
  await expect
    .poll(() => hosts.host(1).shell('nft list table ip skep'), { timeout: 20_000 })
    .toContain('flags owner');
  await expect(setServing('web2')).rejects.toThrow('nft rejected the rules');
  owner.kill();
  await expect.poll(() => request(1, 41_003), { timeout: 20_000, interval: 300 }).toBe('web2');
});

describe('a client that keeps its source port', () => {
  const HOST_PORT = 7100;
  const IPV6 = 'fd00:88::1';

  async function publish(
    name: string,
    attachment: { network: string; ipv4Address?: string },
  ): Promise<string> {
    const publications = [{ containerPort: PORT, protocol: 'udp', hostPort: HOST_PORT } as const];
    const { id } = await hosts.host(1).run({ name, attachments: [attachment], publications });
    hosts.host(1).serve(id, process.execPath, [SERVER, String(PORT), name]);
    return id;
  }
  const send = (address: string, timeoutMs = 8_000): Promise<string> =>
    hosts.client(sender(42_000, address, HOST_PORT, timeoutMs));

  beforeAll(async () => {
    await hosts.host(1).shell(`ip address add ${IPV6}/64 dev eth0 nodad`);
    await hosts.client('ip address add fd00:88::200/64 dev eth0 nodad');
    const ipam = [{ subnet: '10.71.0.0/24' }];
    await hosts.host(1).call('createLocalNetwork', { name: 'dual', isIpv6: true, ipam });
  });

  test.each(['10.88.0.1', IPV6])(
    'reaches a port of %s that is published later, and follows it',
    async (address) => {
      await send(address, 200);
      const first = await publish('first', { network: 'dual' });
      expect(await send(address)).toBe('first');
      await hosts.host(1).remove(first);
      // Takes the addresses of the first container.
      const { id: neighbour } = await hosts
        .host(1)
        .run({ name: 'other', attachments: [{ network: 'dual' }] });
      const second = await publish('second', { network: 'dual' });
      expect(await send(address)).toBe('second');
      await Promise.all([neighbour, second].map((id) => hosts.host(1).remove(id)));
    },
  );

  test('reaches a port in host mode whose rules were missing while the daemon was down', async () => {
    const host = hosts.host(1);
    await publish('task', { network: 'ingress', ipv4Address: '10.0.0.21' });
    expect(await send(host.address)).toBe('task');
    await host.crash();
    await host.shell('nft flush map ip skep published');
    await hosts.client(sender(42_001, host.address, HOST_PORT, 0));
    await host.start();
    expect(await hosts.client(sender(42_001, host.address, HOST_PORT, 8_000))).toBe('task');
  });
});
