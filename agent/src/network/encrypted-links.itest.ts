import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { present } from '@skep/kernel';
import type { NodeDescription } from '@skep/model';
import { wireGuardIdentityOf } from '@skep/model/network-encryption';
import type { WireGuardPeer, WireService } from '@skep/wire';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { TestHosts, type TestHost } from './testing/hosts.ts';
import { sampleEndpoint, sampleNetwork } from './testing/sample-cluster.ts';

/** Plain networks on three hosts, of which h3 gets encrypted links, as a node with a public address does. */
const NETWORKS = [
  sampleNetwork('ingress', 4096, '10.0.0.0/24', { isIngress: true }),
  sampleNetwork('app', 4097, '10.0.1.0/24', { ipv6: { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' } }),
];
const ENDPOINTS = [
  ...['1', '2', '3'].map((host) => sampleEndpoint(`h${host}`, `h${host}`, 'app', `10.0.1.1${host}`)),
  sampleEndpoint('h3', 'h3', 'ingress', '10.0.0.13'),
];
const SERVICE: WireService = {
  id: 'web0',
  name: 'web',
  mode: 'vip',
  virtualIps: [],
  ingressPorts: [{ protocol: 'tcp', targetPort: 7001, publishedPort: 8080, publishMode: 'ingress' }],
  aliases: [],
};
const SERVER = fileURLToPath(new URL('./testing/line-server.mjs', import.meta.url));
const WAIT = { timeout: 60_000, interval: 100 };

let hosts: TestHosts;
let capture: ChildProcess;
/** The UDP packets on the switch, which are those between the hosts. */
let captured = '';
const ids = new Map<number, string>();

async function keyOf(host: TestHost): Promise<WireGuardPeer> {
  const labels = await host.call('encryptionLabels', null);
  const identity = wireGuardIdentityOf({ description: { engine: { labels } } as NodeDescription });
  const { publicKey, port } = present(identity, `the key of ${host.name}`);
  return { nodeId: host.name, publicKey, port };
}

async function distribute(isEncrypted: boolean, keysOf = hosts.all, receivers = hosts.all): Promise<void> {
  const wireguardPeers = await Promise.all(keysOf.map(keyOf));
  const linksOf = (name: string) =>
    isEncrypted && name === 'h3' ? ({ hasEncryptedLinks: true } as const) : {};
  const peers = hosts.all.map(({ name, address }) => ({
    nodeId: name,
    hostname: name,
    addr: address,
    isReady: true,
    ...linksOf(name),
  }));
  for (const host of receivers) {
    await host.call('setClusterState', {
      self: { nodeId: host.name, dataPathAddr: host.address, dataPathPort: 4789 },
      portSettings: linksOf(host.name),
      networks: NETWORKS,
      peers,
      wireguardPeers,
      services: [SERVICE],
      endpoints: ENDPOINTS,
    });
  }
}

const inside = (host: number, command: string): Promise<string> =>
  hosts.host(host).inside(ids.get(host) ?? '', command);
const send = (from: number, address: string, text: string): Promise<string> =>
  inside(from, `echo ${text} | socat -t 1 - UDP:${address}:7000,readbytes=2`);
const untilReached = (from: number, to: number, text: string): Promise<void> =>
  vi.waitFor(async () => expect(await send(from, `10.0.1.1${to}`, text)).toBe(`h${to}`), WAIT);

/** The private link is the control: once its datagram is in the capture, all earlier packets are too. */
async function expectNoPlainText(marker: string): Promise<void> {
  await vi.waitFor(async () => {
    await send(1, '10.0.1.12', marker);
    expect(captured.includes(marker)).toBe(true);
  }, WAIT);
  expect(captured.includes('confidential')).toBe(false);
}

/** Sends a megabyte through an echo server, and returns the number of bytes that come back. */
const bulk = (address: string): string =>
  `yes confidential | head -c 1000000 | timeout 40 socat -t 30 - TCP:${address} | wc -c`;

beforeAll(async () => {
  hosts = await TestHosts.create(3);
  capture = hosts.onSwitch(() => spawn('tcpdump', ['-i', 'sw', '--immediate-mode', '-U', '-w', '-', 'udp']));
  capture.stdout?.on('data', (data: Buffer) => (captured += data.toString('latin1')));
  hosts.all.forEach((host) => (host.wireguardPort = 7947));
  await Promise.all(hosts.all.map((host) => host.start()));
  await distribute(false);
  for (const [index, host] of hosts.all.entries()) {
    const attachments = ENDPOINTS.filter(({ nodeId }) => nodeId === host.name).map(
      ({ networkId, address }) => ({ network: networkId, ipv4Address: address }),
    );
    const { id } = await host.run({ name: host.name, taskId: host.name, attachments });
    ids.set(index + 1, id);
    host.serve(id, process.execPath, [SERVER, '7000', host.name]);
  }
  hosts.host(3).serve(ids.get(3) ?? '', 'socat', ['-t', '30', 'TCP6-LISTEN:7001,fork,reuseaddr', 'EXEC:cat']);
  await untilReached(1, 3, 'before');
  await expectNoPlainText('started');
}, 180_000);

afterAll(async () => {
  capture.kill();
  await hosts.close();
});

test('running containers reach the node through the tunnel, and the others as before', async () => {
  await distribute(true);
  await untilReached(1, 3, 'confidential');
  await untilReached(3, 2, 'confidential');
  await expectNoPlainText('private-link');
  for (const host of hosts.all) {
    expect((await host.call('stats', null)).problems).toEqual([]);
  }
});

test('full-size packets pass on both families, and through the mesh without ICMP', async () => {
  const ipv6 = /fd00:[\da-f:]+/.exec(await inside(3, 'ip -6 address show'))?.[0] ?? '';
  expect(await inside(1, bulk('10.0.1.13:7001'))).toBe('1000000');
  expect(await inside(1, bulk(`[${ipv6}]:7001`))).toBe('1000000');
  await hosts.client(
    `nft 'table ip test { chain input { type filter hook input priority 0; ip protocol icmp drop; }; }'`,
  );
  expect(await hosts.client(bulk('10.88.0.1:8080'))).toBe('1000000');
  await untilReached(2, 3, 'confidential'.repeat(118));
  await expectNoPlainText('after-bulk');
});

test('a restarted swarmd keeps the link encrypted before it has a leader', async () => {
  for (const host of [hosts.host(1), hosts.host(3)]) {
    await host.crash();
    await host.start();
  }
  await untilReached(1, 3, 'confidential');
  await untilReached(3, 2, 'confidential');
  await expectNoPlainText('restarted');
});

test('without a key nothing is sent, and plain packets are not accepted', async () => {
  await distribute(true, hosts.all.slice(0, 2));
  expect([await send(1, '10.0.1.13', 'confidential'), await send(3, '10.0.1.11', 'confidential')]).toEqual([
    '',
    '',
  ]);
  await expectNoPlainText('no-key');
  const received = (): Promise<string> =>
    hosts.host(3).shell(`ip -j -s link show skx1001 | grep -o '"rx":{"bytes":[0-9]*'`);
  const before = await received();
  await distribute(false, hosts.all, [hosts.host(1)]);
  await send(1, '10.0.1.13', 'plain-to-h3');
  await vi.waitFor(() => expect(captured.includes('plain-to-h3')).toBe(true), WAIT);
  expect([before.includes('bytes'), await received()]).toEqual([true, before]);
});
