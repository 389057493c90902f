import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { text as readText } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

import { present } from '@skep/kernel';
import { until } from '@skep/kernel/testing';
import type { NodeDescription } from '@skep/model';
import { wireGuardIdentityOf } from '@skep/model/network-encryption';
import type { WireGuardPeer, WireService } from '@skep/wire';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';

import { nodeMac } from './state/naming.ts';
import { TestHosts, type TestHost } from './testing/hosts.ts';
import { sampleEndpoint, sampleNetwork } from './testing/sample-cluster.ts';

/** Encrypted networks on a real kernel: with its WireGuard in the virtual machine, and otherwise with wireguard-go. */
const SECRET_VNI = 4097;
const NETWORKS = [
  sampleNetwork('secret', SECRET_VNI, '10.0.1.0/24', {
    driverOpts: { encrypted: '' },
    ipv6: { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' },
  }),
  sampleNetwork('plain', 4098, '10.0.2.0/24'),
];
const ENDPOINTS = ['1', '2'].flatMap((host) =>
  NETWORKS.map(({ id }, net) =>
    sampleEndpoint(`h${host}`, `h${host}`, id, `10.0.${String(net + 1)}.1${host}`),
  ),
);
const INGRESS = sampleNetwork('ingress', 4096, '10.0.0.0/24', {
  isIngress: true,
  driverOpts: { encrypted: '' },
});
const MESH_TASK = sampleEndpoint('mesh', 'h2', 'ingress', '10.0.0.12');
const MESH_SERVICE: WireService = {
  id: MESH_TASK.serviceId,
  name: 'web',
  mode: 'vip',
  virtualIps: [],
  ingressPorts: [{ protocol: 'udp', targetPort: 7000, publishedPort: 8080, publishMode: 'ingress' }],
  aliases: [],
};
const SERVER = fileURLToPath(new URL('./testing/line-server.mjs', import.meta.url));
const CLIENT = fileURLToPath(new URL('./testing/steady-client.mjs', import.meta.url));
const DEVICE = '$(ip -o link | grep -o "skw[0-9a-f]*")';
const WAIT = { timeout: 60_000, interval: 100 };

let hosts: TestHosts;
let h1: TestHost;
let h2: TestHost;
const containerIds = new Map<TestHost, string>();
let onSwitch: () => string;
let checkedBytes = 0;
const children: ChildProcess[] = [];

/** Starts tcpdump, optionally behind a command that enters a namespace. Returns a function for the bytes so far. */
function capture(prefix: readonly string[], device: string): () => string {
  const [command, ...args] = [...prefix, 'tcpdump', '-i', device, '--immediate-mode', '-U', '-w', '-'];
  const child = spawn(command, args);
  let bytes = '';
  child.stdout.on('data', (data: Buffer) => (bytes += data.toString('latin1')));
  children.push(child);
  return () => bytes;
}

async function publishedKeyOf(host: TestHost, generation: number): Promise<WireGuardPeer> {
  const labels = await host.call('encryptionLabels', null);
  const identity = wireGuardIdentityOf({ description: { engine: { labels } } as NodeDescription });
  const { publicKey, port } = present(identity, `the key of ${host.name}: ${JSON.stringify(labels)}`);
  return { nodeId: host.name, publicKey, port, rotation: { generation, intervalMs: 3_600_000 } };
}

/** Acts as the leader: distributes the keys that the hosts publish. */
async function distribute({ generation = 0, keysOf = hosts.all, hasMesh = false } = {}): Promise<
  WireGuardPeer[]
> {
  const wireguardPeers = await Promise.all(keysOf.map((host) => publishedKeyOf(host, generation)));
  const peers = hosts.all.map(({ name, address }) => ({
    nodeId: name,
    hostname: name,
    addr: address,
    isReady: true,
  }));
  for (const host of hosts.all) {
    const self = { nodeId: host.name, dataPathAddr: host.address, dataPathPort: 4789 };
    await host.call('setClusterState', {
      self,
      networks: hasMesh ? [...NETWORKS, INGRESS] : NETWORKS,
      peers,
      wireguardPeers,
      services: hasMesh ? [MESH_SERVICE] : [],
      endpoints: hasMesh ? [...ENDPOINTS, MESH_TASK] : ENDPOINTS,
    });
  }
  return wireguardPeers;
}

const inside = (host: TestHost, command: string): Promise<string> =>
  host.inside(containerIds.get(host) ?? '', command);
const ipv6Of = async (host: TestHost): Promise<string> =>
  /fd00:[\da-f:]+/.exec(await inside(host, 'ip -6 address show eth0'))?.[0] ?? '';
const netnsOf = (host: TestHost): string =>
  `--net=/proc/${String(host.containers.get(containerIds.get(host) ?? '')?.pid)}/ns/net`;
const inTunnel = (host: TestHost, command: string): Promise<string> =>
  host.shell(`nsenter --net=${host.tunnelNetns} sh -c '${command}'`);
const wgShow = (host: TestHost, field: string): Promise<string> =>
  inTunnel(host, `wg show ${DEVICE} ${field}`);

/** Sends a datagram from h1's container to h2's, and returns the reply. */
const send = (address: string, text: string, waitSeconds = 0.2): Promise<string> =>
  inside(h1, `echo ${text} | socat -t ${waitSeconds} - UDP:${address}:7000,readbytes=2`);
const untilConnected = (): Promise<void> =>
  vi.waitFor(async () => expect(await send('10.0.1.12', 'confidential', 2)).toBe('h2'), WAIT);

/** The plain network is the control: once its datagram is in the capture, all earlier packets are too. */
async function expectNoPlainText(marker: string): Promise<void> {
  await vi.waitFor(async () => {
    await send('10.0.2.12', marker);
    expect(onSwitch().includes(marker)).toBe(true);
  }, WAIT);
  const unchecked = onSwitch().slice(checkedBytes);
  checkedBytes += unchecked.length;
  expect(unchecked.match(/confidential[\w-]*/g)).toBeNull();
}

beforeAll(async () => {
  hosts = await TestHosts.create(2);
  [h1, h2] = [hosts.host(1), hosts.host(2)];
  [h1.wireguardPort, h2.wireguardPort] = [7947, 7950];
  onSwitch = hosts.onSwitch(() => capture([], 'sw'));
  for (const host of hosts.all) {
    // Default routes and loose reverse path filtering, so that a misrouted packet reaches the switch.
    await host.shell(`ip route add default via 10.88.0.200
      ip neigh add fe80::200 lladdr 02:00:00:00:02:00 dev eth0
      ip route add default via fe80::200 dev eth0
      sysctl net.ipv4.conf.all.rp_filter=2`);
  }
  await Promise.all(hosts.all.map((host) => host.start()));
  await distribute();
  await Promise.all(
    hosts.all.map(async (host) => {
      const attachments = ENDPOINTS.filter(({ nodeId }) => nodeId === host.name).map(
        ({ networkId, address }) => ({ network: networkId, ipv4Address: address }),
      );
      containerIds.set(host, (await host.run({ name: host.name, taskId: host.name, attachments })).id);
    }),
  );
  h2.serve(containerIds.get(h2) ?? '', process.execPath, [SERVER, '7000', 'h2']);
  await expectNoPlainText('capture-started');
});

afterAll(async () => {
  children.forEach((child) => child.kill());
  await hosts.close();
});

test('carries IPv6 and packets of the full MTU, and the switch sees no payload', async () => {
  await untilConnected();
  expect(await inside(h1, 'ip link show eth0')).toContain('mtu 1390');
  expect(await inside(h1, 'busybox ping -c 1 -W 20 -s 1362 10.0.1.12')).toContain('1 packets received');
  const ipv6 = await ipv6Of(h2);
  await vi.waitFor(async () => expect(await send(`[${ipv6}]`, 'confidential')).toBe('h2'), WAIT);
  await expectNoPlainText('first');
  const fragments = await h1.shell(
    `nstat -asz IpFragCreates; nsenter --net=${h1.tunnelNetns} nstat -asz IpFragCreates`,
  );
  expect(fragments.match(/IpFragCreates +\d+/g)?.map((line) => line.split(/ +/)[1])).toEqual(['0', '0']);
});

test('uses the WireGuard of the kernel if there is one', async () => {
  const kind = existsSync('/sys/module/wireguard') ? 'wireguard' : 'tun';
  expect(await inTunnel(h1, 'ip -d -j link')).toContain(`"info_kind":"${kind}"`);
});

test('batches received segments only on encrypted networks, and only with wireguard-go', async () => {
  const read = 'mount -t sysfs sysfs /sys && cat /sys/class/net/skx100[12]/gro_flush_timeout';
  const timeouts = (await h2.shell(`unshare --mount sh -c '${read}'`)).split('\n');
  expect(timeouts).toEqual([existsSync('/sys/module/wireguard') ? '0' : '100000', '0']);
});

test('accepts no plain packet for the encrypted network, and no plain VXLAN even without nftables', async () => {
  const received = capture(['nsenter', netnsOf(h2)], 'eth0');
  const untilReceived = (marker: string): Promise<void> =>
    vi.waitFor(async () => {
      await send('10.0.1.12', marker);
      expect(received().includes(marker)).toBe(true);
    }, WAIT);
  await untilReceived('confidential-start');
  // An established flow, which the forward chain accepts from any device.
  await vi.waitFor(
    async () =>
      expect(await inside(h1, 'echo confidential | socat -t 0.2 - UDP:10.0.1.12:7000,sp=7001')).toBe('h2'),
    WAIT,
  );
  // The client sends the datagram without VXLAN, and then acts as a node that ignores the option.
  const datagram = 'echo forged | socat -u - UDP:10.0.1.12:7000,bind=10.0.1.11:7001';
  const output = await hosts.client(`set -e
    ip link add old0 type vxlan id ${String(SECRET_VNI)} remote ${h2.address} dstport 4789
    ip link set old0 addrgenmode none up
    ip address add 10.0.1.11/24 dev old0
    ip neigh add 10.0.1.12 lladdr ${nodeMac(h2.address)} dev old0
    ip route add 10.0.1.12 via ${h2.address}
    ${datagram}
    ip route del 10.0.1.12
    ${datagram}`);
  expect(output).toBe('');
  await h2.whileStopped(async () => {
    await h2.shell('nft flush ruleset');
    await hosts.client(datagram);
    await untilReceived('confidential-end');
  });
  await vi.waitFor(() => expect(onSwitch().match(/forged/g)).toHaveLength(3), WAIT);
  expect(received().includes('forged')).toBe(false);
});

describe('while the daemon is stopped', () => {
  const TABLES = `$(ip rule | grep -o '^53..')`;
  const RULES = `for at in ${TABLES} 9396; do ip rule del priority $at; done; ip -6 rule del priority 9396`;
  const ROUTES = `for at in ${TABLES}; do ip route flush table $at; done; ip -6 route flush table 5300`;
  const BLACKHOLES = 'ip route flush type blackhole; ip -6 route flush type blackhole';
  const NFT = 'nft flush ruleset';
  let meshTaskId: string;
  let meshServer: ChildProcess;
  let ipv6: string;

  /** Sends on every path, and returns the replies. The fixed source port keeps its flow on the eBPF fast path. */
  const sendOnAllPaths = (): Promise<string[]> =>
    Promise.all([
      inside(h1, 'echo confidential-fast | socat -t 0.2 - UDP:10.0.1.12:7000,sp=7002'),
      send('10.0.1.12', 'confidential-slow'),
      send(`[${ipv6}]`, 'confidential-ipv6'),
      h1.shell(`echo confidential-mesh | socat -t 0.2 - UDP:${h1.address}:8080`),
      // As the ingress proxy does.
      h1.shell(`echo confidential-proxy | socat -t 0.2 - UDP:${MESH_TASK.address}:7000,bind=${h1.address}`),
    ]);
  const untilAllPathsWork = (): Promise<void> =>
    vi.waitFor(
      async () =>
        expect(await sendOnAllPaths()).toEqual([
          'h2',
          'h2',
          'h2',
          'confidential-reply',
          'confidential-reply',
        ]),
      // Shorter than the interval of the periodic resync.
      { ...WAIT, timeout: 30_000 },
    );

  beforeAll(async () => {
    await distribute({ hasMesh: true });
    const attachments = [{ network: 'ingress', ipv4Address: MESH_TASK.address }];
    meshTaskId = (await h2.run({ name: 'mesh', taskId: 'mesh', attachments })).id;
    meshServer = h2.serve(meshTaskId, process.execPath, [SERVER, '7000', 'confidential-reply']);
    ipv6 = await ipv6Of(h2);
    await untilAllPathsWork();
  });

  afterAll(async () => {
    await h2.remove(meshTaskId);
    await distribute();
  });

  test.each(
    Object.entries({
      'the routing rules': RULES,
      'all our routes': `${ROUTES}; ${BLACKHOLES}`,
      'the nftables ruleset': NFT,
      'the rules of both kinds, and our tables': `nft flush table ip skep; nft flush table ip6 skep; ${ROUTES}; ${RULES}`,
    }).flatMap(([what, command]) => [1, 2].map((number) => ({ what, command, number }))),
  )('h$number sends no plain text without $what, and restores them later', async ({ command, number }) => {
    const host = hosts.host(number);
    await sendOnAllPaths();
    await host.whileStopped(async () => {
      expect(await host.shell(command)).toBe('');
      await sendOnAllPaths();
    });
    await untilAllPathsWork();
    await expectNoPlainText(`control-${String(checkedBytes)}`);
  });

  test('a UDP reply that is sent after the ruleset is back does not leave in plain text', async () => {
    // The task gets the requests while nothing tracks them, and replies later.
    meshServer.kill('SIGSTOP');
    try {
      await h2.whileStopped(async () => {
        await h2.shell(NFT);
        await sendOnAllPaths();
      });
      await vi.waitFor(async () => expect(await h2.shell('nft list ruleset')).toContain('pkttype'), WAIT);
    } finally {
      meshServer.kill('SIGCONT');
    }
    await untilAllPathsWork();
    await expectNoPlainText('control-late');
  });

  test('a mesh task accepts TCP from every host, and opens outbound connections', async () => {
    for (const host of hosts.all) {
      const command = `echo confidential | socat -t 10 - TCP:${MESH_TASK.address}:7000,bind=${host.address}`;
      expect(await host.shell(command)).toBe('confidential-reply');
    }
    await h2.inside(meshTaskId, 'echo outbound | socat -u - UDP:10.88.0.200:7000');
    await vi.waitFor(() => expect(onSwitch().includes('outbound')).toBe(true), WAIT);
    await h2.inside(meshTaskId, `echo to-a-node | socat -u - UDP:${h1.address}:7000`);
    await h2.inside(meshTaskId, 'echo from-its-port | socat -u - UDP:10.88.0.200:7000,sp=7000,reuseaddr');
    await expect
      .poll(() => ['to-a-node', 'from-its-port'].filter((text) => !onSwitch().includes(text)))
      .toEqual([]);
  });
});

test('rotates both keys without a leader, at a steady UDP rate without an outage', async () => {
  // Low by default, so that no socket buffer overflows on a busy machine.
  const rate = Number(process.env['SKEP_UDP_RATE'] ?? 100);
  const client = spawn('nsenter', [netnsOf(h1), process.execPath, CLIENT, '10.0.1.12', '7000', String(rate)]);
  onTestFinished(() => void client.kill());
  const report = readText(client.stdout);
  await vi.waitFor(
    async () => expect(await inside(h1, 'ss -Huanp')).toContain(`pid=${String(client.pid)},`),
    WAIT,
  );
  const old = await distribute({ generation: 1 });
  await vi.waitFor(async () => {
    const keys = await Promise.all(hosts.all.map(async (host) => (await publishedKeyOf(host, 1)).publicKey));
    expect(keys.filter((key, at) => key === old[at]?.publicKey)).toEqual([]);
    expect([await wgShow(h2, 'peers'), await wgShow(h1, 'peers')]).toEqual(keys);
  }, WAIT);
  await untilConnected();
  client.kill();
  const { sent, lost, longestSilenceMs } = JSON.parse(await report) as {
    sent: number;
    lost: number;
    longestSilenceMs: number;
  };
  process.stdout.write(`key rotation: lost ${String(lost)} of ${String(sent)} datagrams\n`);
  // An idle machine loses none. A failed handshake loses those of 5 seconds.
  expect(lost).toBeLessThan(rate);
  // At a low rate, WireGuard's queue holds them instead.
  expect(longestSilenceMs).toBeLessThan(4500);
});

test('keeps the tunnel while the daemon is down, and adopts it afterwards', async () => {
  const state = (): Promise<string[]> =>
    Promise.all([
      inTunnel(h2, 'ip -o link'),
      wgShow(h2, 'public-key'),
      wgShow(h2, 'peers'),
      h2.shell('ip -o link show skx1001'),
    ]);
  const before = await state();
  await h2.crash();
  await untilConnected();
  await h2.start();
  expect(await state()).toEqual(before);
  await distribute({ generation: 1 });
  await untilConnected();
});

test('sends nothing to a node whose key is unknown', async () => {
  await distribute({ generation: 1, keysOf: [h1] });
  expect(await send('10.0.1.12', 'confidential')).not.toBe('h2');
  await expectNoPlainText('third');
  await distribute({ generation: 1 });
});

test('sends nothing without the device and the firewall rules, and restores both', async () => {
  await h1.crash();
  await inTunnel(h1, `ip link del ${DEVICE}`);
  await h1.shell('nft flush ruleset');
  expect(await send('10.0.1.12', 'confidential')).not.toBe('h2');
  await expectNoPlainText('fourth');
  await h1.start();
  await distribute({ generation: 1 });
  await untilConnected();
});

test('recreates a device that is deleted while the daemon runs', async () => {
  await inTunnel(h2, `ip link del ${DEVICE}`);
  await untilConnected();
});

test('removes the tunnel with the last container, and rejects containers on a node that cannot encrypt', async () => {
  await h1.remove(containerIds.get(h1) ?? '');
  await until('the tunnel is removed', () => !existsSync(h1.tunnelNetns));
  await h1.crash();
  h1.wireguardPort = 0;
  await h1.start();
  await distribute({ generation: 1, keysOf: [h2] });
  const attachments = [{ network: 'secret', ipv4Address: '10.0.1.11' }];
  await expect(h1.run({ name: 'late', attachments })).rejects.toThrow(
    'network secret is encrypted, and this node cannot encrypt: wireguard-port of swarmd is 0',
  );
});
