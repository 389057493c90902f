import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { TestHosts } from './testing/hosts.ts';
import { SAMPLE_CLUSTER, sampleEndpoint, sampleNetwork } from './testing/sample-cluster.ts';

/** UDP flows through the routing mesh. A flow has no end, so a wrong conntrack entry lasts as long as its client sends. */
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
  hosts = await TestHosts.make(2);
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

test('a flow leaves its stopping task also when the rules are applied only by a retry', async () => {
  await setServing('web1');
  expect(await request(1, 41_003)).toBe('web1');
  // The next transaction fails, because it deletes an element of this set.
  await hosts.host(1).shell('nft flush set ip skep udp_not_serving');
  await expect(setServing('web2')).rejects.toThrow('nft refused the rules');
  await expect.poll(() => request(1, 41_003), { timeout: 20_000, interval: 300 }).toBe('web2');
});
