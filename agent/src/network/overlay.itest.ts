import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { WireEndpoint, WireNetwork, WireService } from '@skep/wire';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';

import type { ClusterNetworkState } from './state/state.ts';
import { TestHosts } from './testing/hosts.ts';
import type { TestHost } from './testing/hosts.ts';

const ECHO = fileURLToPath(new URL('./testing/echo-server.mjs', import.meta.url));

const network = (id: string, vni: number, subnet: string, more: Partial<WireNetwork> = {}): WireNetwork => ({
  id,
  name: id,
  vni,
  subnets: [{ subnet, gateway: subnet.replace(/0\/24$/, '1') }],
  isInternal: false,
  isIngress: false,
  isAttachable: true,
  ...more,
});

const NETWORKS = [
  network('ingress', 4096, '10.0.0.0/24', { isIngress: true }),
  network('front', 4097, '10.0.1.0/24'),
  network('back', 4098, '10.0.2.0/24'),
  network('inner', 4099, '10.0.3.0/24', { isInternal: true }),
];

const WEB: WireService = {
  id: 'svcweb',
  name: 'web',
  mode: 'vip',
  virtualIps: [{ networkId: 'front', address: '10.0.1.2' }],
  ingressPorts: [
    { protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' },
    { protocol: 'tcp', targetPort: 7000, publishedPort: 7000, publishMode: 'ingress' },
    { protocol: 'udp', targetPort: 7000, publishedPort: 7000, publishMode: 'ingress' },
  ],
  aliases: [{ networkId: 'front', names: ['www'] }],
};

let hosts: TestHosts;
let endpoints: WireEndpoint[] = [];
/** Containers by name: `web1` on host 1, `web2` and `tool` on host 2, `other` (network back) on host 3. */
const ids = new Map<string, { readonly host: TestHost; readonly id: string }>();

function stateFor(host: TestHost): ClusterNetworkState {
  return {
    self: { nodeId: host.name, dataPathAddr: host.address, dataPathPort: 4789 },
    networks: NETWORKS,
    peers: hosts.all
      .filter((peer) => peer !== host)
      .map((peer) => ({ nodeId: peer.name, hostname: peer.name, addr: peer.address, isReady: true })),
    services: [WEB],
    endpoints,
  };
}

async function push(): Promise<void> {
  await Promise.all(hosts.all.map((host) => host.call('setClusterState', stateFor(host))));
}

async function start(
  name: string,
  hostNumber: number,
  at: Readonly<Record<string, string>>,
  nameservers: readonly string[] = [],
): Promise<void> {
  const host = hosts.host(hostNumber);
  const { id } = await host.run({
    name,
    taskId: name,
    dns: { nameservers },
    attachments: Object.entries(at).map(([networkId, ipv4Address]) => ({ network: networkId, ipv4Address })),
  });
  ids.set(name, { host, id });
  endpoints = [
    ...endpoints,
    ...Object.entries(at).map(([networkId, address]) => ({
      id: `${name}/${networkId}`,
      taskId: name,
      taskName: name,
      serviceId: name.startsWith('web') ? WEB.id : `svc${name}`,
      nodeId: host.name,
      networkId,
      address,
      isServing: true,
    })),
  ];
}

function inside(name: string, command: string): Promise<string> {
  const container = ids.get(name);
  return container === undefined
    ? Promise.reject(new Error(name))
    : container.host.inside(container.id, command);
}

/** A reply may take seconds under load. Callers that expect none wait only one second. */
const ping = (address: string, waitSeconds = 5): string =>
  `busybox ping -c 1 -W ${String(waitSeconds)} ${address} >/dev/null 2>&1 && echo reached || echo lost`;
const netcat = (address: string, port = 80): string =>
  `timeout 8 busybox nc ${address} ${String(port)} </dev/null`;

const RESPONDER = fileURLToPath(new URL('./testing/dns-responder.mjs', import.meta.url));
const CLIENT = fileURLToPath(new URL('./testing/flow-client.mjs', import.meta.url));
const PORT = 7000;
const flowCommand = (protocol: string, address: string, durationMs: number, localPort = 0) =>
  `${process.execPath} ${CLIENT} ${protocol} ${address} ${String(PORT)} ${String(durationMs)} ${String(localPort)}`;
const EVENTUALLY = { timeout: 30_000 };

/** Starts a client with `run` that keeps sending until the test stops it or its connection fails. */
function openFlow(
  run: (command: string) => Promise<string>,
  protocol: string,
  address: string,
  localPort = 0,
) {
  const control = mkdtempSync(join(tmpdir(), 'skep-flow-'));
  const ended = run(`${flowCommand(protocol, address, 120_000, localPort)} ${control}`);
  const stop = (): Promise<string> => {
    writeFileSync(join(control, 'stop'), '');
    return ended;
  };
  onTestFinished(async () => {
    await stop();
    rmSync(control, { recursive: true });
  });
  const reaches = (server: string) =>
    expect.poll(() => existsSync(join(control, server)), EVENTUALLY).toBe(true);
  return { ended, stop, reaches };
}

const change = async (change: (endpoint: WireEndpoint) => WireEndpoint | undefined): Promise<void> => {
  endpoints = endpoints.map(change).filter((endpoint) => endpoint !== undefined);
  await push();
};
const serving = (name: string, isServing: boolean) =>
  change((endpoint) => (endpoint.taskId === name ? { ...endpoint, isServing } : endpoint));
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

beforeAll(async () => {
  hosts = await TestHosts.create(3);
  // Host 1 reports a kernel without tcx, so it attaches its programs as tc filters.
  await Promise.all(hosts.all.map((host) => host.start(host === hosts.host(1) ? '6.1.0' : undefined)));
  await push();
  await start('web1', 1, { ingress: '10.0.0.11', front: '10.0.1.11' });
  await start('web2', 2, { ingress: '10.0.0.12', front: '10.0.1.12' });
  await start('tool', 2, { front: '10.0.1.13' });
  await start('other', 3, { back: '10.0.2.11' });
  await start('shut1', 1, { inner: '10.0.3.11' });
  await start('shut3', 3, { inner: '10.0.3.13' });
  for (const name of ['web1', 'web2']) {
    const container = ids.get(name);
    container?.host.serve(container.id, process.execPath, [ECHO, '80', name]);
  }
  await push();
  // Wait until the servers respond on their loopback.
  await Promise.all(
    ['web1', 'web2'].map((name) =>
      inside(
        name,
        'for i in $(seq 100); do timeout 1 busybox nc 127.0.0.1 80 </dev/null && break; sleep 0.05; done',
      ),
    ),
  );
});

afterAll(async () => {
  await hosts.close();
});

describe('overlay networks', () => {
  test('containers on different hosts reach each other, and no other network', async () => {
    expect(await inside('web1', ping('10.0.1.12'))).toBe('reached');
    expect(await inside('tool', ping('10.0.1.11'))).toBe('reached');
    expect(await inside('tool', ping('10.0.1.12'))).toBe('reached');
    expect(await inside('tool', ping('10.0.2.11', 1))).toBe('lost');
    expect(await inside('other', ping('10.0.1.11', 1))).toBe('lost');
    expect(await inside('other', ping('10.0.0.11', 1))).toBe('lost');
  });

  test('a full-size packet passes', async () => {
    expect(await inside('tool', 'ip -o link show eth0')).toMatch(/mtu 1450/);
    // 1450 - 20 (IP) - 8 (ICMP)
    expect(await inside('tool', 'busybox ping -s 1422 -c 1 -W 5 10.0.1.11')).toMatch(/1430 bytes from/);
  });

  test('an unassigned address is unreachable at once', async () => {
    expect(await inside('tool', 'busybox nc 10.0.1.77 80')).toMatch(/No route to host|unreachable/i);
  });

  test('a container cannot spoof its source address', async () => {
    await inside('tool', 'ip address add 10.0.1.200/32 dev eth0');
    const outcome = await inside(
      'tool',
      'busybox ping -I 10.0.1.200 -c 1 -W 1 10.0.1.11 >/dev/null && echo reached || echo lost',
    );
    expect(outcome).toBe('lost');
    await inside('tool', 'ip address del 10.0.1.200/32 dev eth0');
  });

  test('an internal network has no external connectivity', async () => {
    expect(await inside('shut1', ping('10.0.3.13'))).toBe('reached');
    expect(await inside('shut1', ping('10.88.0.200', 1))).toBe('lost');
    expect(await inside('shut1', netcat('10.88.0.1', 8080))).not.toMatch(/web/);
  });

  test('other networks reach the outside through masquerading', async () => {
    expect(await inside('tool', ping('10.88.0.200'))).toBe('reached');
    expect(await inside('web1', ping('10.88.0.200'))).toBe('reached');
  });
});

describe('service VIPs', () => {
  test('balance over all tasks, including hairpin connections', async () => {
    const responses = new Set<string>();
    for (let round = 0; round < 24; round += 1) {
      responses.add(await inside('tool', netcat('10.0.1.2')));
    }
    expect([...responses].sort()).toEqual(['web1 10.0.1.13', 'web2 10.0.1.13']);
    const own = new Set<string>();
    for (let round = 0; round < 24; round += 1) {
      own.add((await inside('web1', netcat('10.0.1.2'))).split(' ')[0] ?? '');
    }
    expect([...own].sort()).toEqual(['web1', 'web2']);
  });

  test('resolve by service name, tasks.<service>, alias and task name', async () => {
    const resolve = (name: string): Promise<string> =>
      inside(
        'tool',
        `busybox nslookup -type=a ${name} 127.0.0.11 | sed -n 's/^Address: //p' | sort | tr '\\n' ' '`,
      );
    expect(await resolve('web')).toBe('10.0.1.2');
    expect(await resolve('WWW')).toBe('10.0.1.2');
    expect(await resolve('tasks.web')).toBe('10.0.1.11 10.0.1.12');
    expect(await resolve('web1')).toBe('10.0.1.11');
    expect(await resolve('other')).toBe('');
  });

  test("can serve as a container's resolver", async () => {
    for (const name of ['web1', 'web2']) {
      const container = ids.get(name);
      container?.host.serve(container.id, process.execPath, [RESPONDER, '192.0.2.53']);
    }
    await start('asker', 3, { front: '10.0.1.14' }, ['10.0.1.2']);
    await push();
    await expect
      .poll(() => inside('asker', 'busybox nslookup -type=a printer.example 127.0.0.11'), { timeout: 20_000 })
      .toContain('192.0.2.53');
  });

  test('an endpoint that no longer serves gets no new connection', async () => {
    const before = endpoints;
    endpoints = endpoints.map((endpoint) => ({ ...endpoint, isServing: endpoint.taskId !== 'web1' }));
    await push();
    for (let round = 0; round < 12; round += 1) {
      expect(await inside('tool', netcat('10.0.1.2'))).toBe('web2 10.0.1.13');
    }
    endpoints = before;
    await push();
  });
});

describe('routing mesh', () => {
  test.each([1, 2, 3])(
    'preserves the address of an external client that connects to host %i',
    async (number) => {
      for (let round = 0; round < 8; round += 1) {
        expect(await hosts.client(netcat(`10.88.0.${String(number)}`, 8080))).toMatch(
          /^web[12] 10\.88\.0\.200$/,
        );
      }
    },
  );

  test('prefers a task on the entry host', async () => {
    for (let round = 0; round < 8; round += 1) {
      expect(await hosts.client(netcat('10.88.0.1', 8080))).toBe('web1 10.88.0.200');
    }
  });

  test.each([1, 3])('host %i reaches the port on its own address and on 127.0.0.1', async (number) => {
    const host = hosts.host(number);
    expect(await host.shell(netcat(host.address, 8080))).toMatch(/^web[12] 10\.88\.0\./);
    expect(await host.shell(netcat('127.0.0.1', 8080))).toMatch(/^web[12] /);
  });

  test('containers reach it by the address of any host', async () => {
    for (const number of [1, 2, 3]) {
      expect(await inside('tool', netcat(`10.88.0.${String(number)}`, 8080))).toMatch(/^web[12] 10\./);
      expect(await inside('web2', netcat(`10.88.0.${String(number)}`, 8080))).toMatch(/^web[12] 10\./);
      expect(await inside('other', netcat(`10.88.0.${String(number)}`, 8080))).toMatch(/^web[12] 10\./);
    }
  });
});

describe('established flows', () => {
  const LINES = fileURLToPath(new URL('./testing/line-server.mjs', import.meta.url));
  const openVipFlow = (protocol: string) =>
    openFlow((command) => inside('tool', command), protocol, '10.0.1.2');

  beforeAll(async () => {
    for (const name of ['web1', 'web2']) {
      const container = ids.get(name);
      container?.host.serve(container.id, process.execPath, [LINES, String(PORT), name]);
      const listening = `ss -Hltun sport = :${String(PORT)} | wc -l`;
      await vi.waitFor(async () => expect(await inside(name, listening)).toBe('2'), EVENTUALLY);
    }
  });

  test('over UDP fail over as soon as their task stops serving', async () => {
    await serving('web2', false);
    const flow = openVipFlow('udp');
    await flow.reaches('web1');
    await serving('web2', true);
    await serving('web1', false);
    await flow.reaches('web2');
    expect(await flow.stop()).toBe('web1 web2 time');
    await serving('web1', true);
  });

  test('over TCP stay with their task while it exists, and are reset when it is gone', async () => {
    const before = endpoints;
    await serving('web2', false);
    const flow = openVipFlow('tcp');
    await flow.reaches('web1');
    await serving('web2', true);
    await serving('web1', false);
    await pause(500);
    // The host is down, so it cannot close the connection.
    await hosts.host(1).shell('ip link set eth0 down');
    await change((endpoint) => (endpoint.taskId === 'web1' ? undefined : endpoint));
    expect(await flow.ended).toBe('web1 ECONNRESET');
    await hosts.host(1).shell('ip link set eth0 up');
    endpoints = before;
    await push();
  });

  test.each(['tcp', 'udp'])(
    'over %s stay distinct when one client port reaches one task through several hosts',
    async (protocol) => {
      await serving('web2', false);
      const addresses = hosts.all.map(({ address }) => address);
      for (const round of ['at once', 'again']) {
        const outputs = addresses.map((address) =>
          hosts.client(flowCommand(protocol, address, 1500, 41_000)),
        );
        expect(await Promise.all(outputs), round).toEqual(addresses.map(() => 'web1 time'));
      }
      await serving('web2', true);
    },
  );

  /** Counts the packets from `tool` to the line servers that passed through netfilter. */
  const countFiltered = async (host = 2): Promise<number> =>
    Number(
      await hosts.host(host).shell("nft list table ip watch | sed -n 's/.*packets \\([0-9]*\\).*/\\1/p'"),
    );
  const received = async (name: string): Promise<number> =>
    Number(await inside(name, "awk '/eth/ { sum += $3 } END { print sum }' /proc/net/dev"));
  const sent = async (name: string): Promise<number> =>
    Number(await inside(name, "awk '/eth/ { sum += $11 } END { print sum }' /proc/net/dev"));
  const watch = (verdict: string, host = 2): Promise<string> => {
    const chain = 'ip watch forward { type filter hook forward priority 10; }';
    const rule = `ip saddr 10.0.1.13 th dport ${String(PORT)} counter ${verdict}`;
    const lines = `add chain ${chain}; flush chain ip watch forward; add rule ip watch forward ${rule}`;
    return hosts.host(host).shell(`nft "add table ip watch; ${lines}"`);
  };
  afterAll(() => Promise.all([1, 2].map((host) => hosts.host(host).shell('nft delete table ip watch'))));

  test('use the eBPF fast path without losing packets or counter updates', async () => {
    // The restarted network manager replaces the eBPF programs of the previous one.
    await hosts.host(2).crash();
    await hosts.host(2).start();
    await push();
    await watch('accept', 1);
    await watch('accept');
    const [web1, web2] = [await received('web1'), await received('web2')];
    const targets = ['tcp 10.0.1.11', 'udp 10.0.1.11', 'tcp 10.0.1.12'].map((target) => target.split(' '));
    const outputs = targets.map(([protocol = '', address = '']) =>
      inside('tool', flowCommand(protocol, address, 3000)),
    );
    expect(await Promise.all(outputs)).toEqual(['web1 time', 'web1 time', 'web2 time']);
    expect((await received('web1')) - web1).toBeGreaterThan(80);
    expect((await received('web2')) - web2).toBeGreaterThan(40);
    expect(await countFiltered()).toBeGreaterThan(6);
    expect(await countFiltered()).toBeLessThan(60);
    expect(await countFiltered(1)).toBeGreaterThan(4);
    expect(await countFiltered(1)).toBeLessThan(40);
    const open = `grep -c "ESTABLISHED src=10.0.1.13 .*dport=${String(PORT)}" /proc/net/nf_conntrack || true`;
    await expect.poll(() => hosts.host(2).shell(open), { timeout: 5000 }).toBe('0');
  });

  test('stop soon after a host firewall blocks them', async () => {
    await watch('accept');
    const flow = openFlow((command) => inside('tool', command), 'udp', '10.0.1.11');
    await flow.reaches('web1');
    await expect.poll(() => countFiltered(), EVENTUALLY).toBeGreaterThan(1);
    await watch('drop');
    await expect.poll(() => countFiltered(), { timeout: 6000 }).toBeGreaterThan(20);
    expect(await flow.stop()).toBe('web1 time');
  });

  test('do not open the fast path to a neighbour that spoofs their address', async () => {
    const flow = openFlow((command) => inside('web2', command), 'udp', '10.0.1.11', 41_001);
    await flow.reaches('web1');
    // The flow takes the fast path after its first packets.
    await pause(1000);
    await inside(
      'tool',
      'ip address add 10.0.1.12/32 dev eth0; ip route add 10.0.1.11 via 10.0.1.1 src 10.0.1.12',
    );
    const [sentBefore, receivedBefore] = [await sent('web2'), await received('web1')];
    expect(await inside('tool', flowCommand('udp', '10.0.1.11', 2000, 41_001))).toBe('time');
    const [receivedAfter, sentAfter] = [await received('web1'), await sent('web2')];
    // web1 must receive the packets of the real flow, but not the neighbour's 40.
    expect(receivedAfter - receivedBefore - (sentAfter - sentBefore)).toBeLessThan(10);
    await inside('tool', 'ip route del 10.0.1.11; ip address del 10.0.1.12/32 dev eth0');
    expect(await flow.stop()).toBe('web1 time');
  });
});

describe('network isolation', () => {
  test('holds between services that both publish a port', async () => {
    const before = endpoints;
    await start('lone', 3, { ingress: '10.0.0.13', back: '10.0.2.13' });
    await start('near', 1, { ingress: '10.0.0.14', back: '10.0.2.14' });
    await push();
    for (const name of ['lone', 'near']) {
      expect(await inside(name, 'busybox nslookup web 127.0.0.11 2>&1 | grep -c ^Name: || true')).toBe('0');
      expect(await inside(name, ping('10.0.0.11', 1))).toBe('lost');
      expect(await inside(name, 'timeout 2 busybox nc 10.0.0.11 80 </dev/null || echo nothing')).toBe(
        'nothing',
      );
      // Published ports stay reachable from every network.
      expect(await inside(name, netcat('10.88.0.2', 8080))).toMatch(/^web[12] 10\./);
    }
    for (const name of ['lone', 'near']) {
      const container = ids.get(name);
      await container?.host.remove(container.id);
      ids.delete(name);
    }
    endpoints = before;
    await push();
  });

  test('a service without tasks refuses each connection at once', async () => {
    const before = endpoints;
    endpoints = endpoints.map((endpoint) => ({
      ...endpoint,
      isServing: endpoint.serviceId !== WEB.id && endpoint.isServing,
    }));
    await push();
    const attempts =
      'for i in $(seq 20); do timeout 2 busybox nc 10.0.1.2 80 </dev/null 2>&1; done | sort | uniq -c';
    const responses = await Promise.all(['tool', 'web1'].map((name) => inside(name, attempts)));
    endpoints = before;
    await push();
    for (const response of responses) {
      expect(response).toMatch(/^ *20 .*Connection refused$/);
    }
  });

  test('a host-mode port is also reachable at 127.0.0.1', async () => {
    const host = hosts.host(3);
    const { id } = await host.run({
      name: 'direct',
      taskId: 'direct',
      attachments: [{ network: 'back', ipv4Address: '10.0.2.15' }],
      publications: [{ protocol: 'tcp', hostAddress: '', hostPort: 8090, containerPort: 80 }],
    });
    host.serve(id, process.execPath, [ECHO, '80', 'direct']);
    for (const address of ['127.0.0.1', '10.88.0.3']) {
      const wait = `for i in $(seq 50); do timeout 2 busybox nc ${address} 8090 </dev/null && break; sleep 0.1; done`;
      expect(await host.shell(wait)).toMatch(/^direct /);
    }
    await host.remove(id);
  });
});

describe('restart and removal', () => {
  /** Lists our kernel objects as sorted lines. */
  const listing = async (host: TestHost): Promise<string> => {
    const lines = await host.shell(
      'nft -s list ruleset; ip -o link | sed "s/^[0-9]*: //;s/@.*mtu/ mtu/"; ip -o -4 address | sed "s/^[0-9]*: //"; ' +
        'ip -4 route show table all | grep -v "^local\\|^broadcast"; ip rule; ' +
        'ip neigh show nud permanent; bridge fdb | grep dst',
    );
    return lines.split('\n').sort().join('\n');
  };

  test('a restarted network manager changes nothing and serves DNS from its saved state', async () => {
    const host = hosts.host(2);
    const before = await listing(host);
    await host.crash();
    expect(await inside('web2', ping('10.0.1.11'))).toBe('reached');
    expect(await hosts.client(netcat('10.88.0.2', 8080))).toBe('web2 10.88.0.200');
    await host.start();
    expect(await listing(host)).toBe(before);
    expect((await host.call('stats', null)).problems).toEqual([]);
    expect(await inside('tool', 'busybox nslookup -type=a web 127.0.0.11')).toContain('10.0.1.2');
    await host.call('setClusterState', stateFor(host));
    expect(await listing(host)).toBe(before);
  });

  test('repairs changes made by other programs', async () => {
    const host = hosts.host(1);
    const before = await listing(host);
    await host.shell('ip route flush table 5300; nft delete table ip skep; ip link del skx1001');
    await host.crash();
    await host.start();
    expect(await listing(host)).toBe(before);
    expect((await host.call('stats', null)).problems).toEqual([]);
    expect(await inside('web1', ping('10.0.1.12'))).toBe('reached');
  });

  test('removeAll leaves no kernel objects', async () => {
    const host = hosts.host(3);
    await host.call('removeAll', null);
    const left = await host.shell(
      'for i in $(seq 40); do ip -o link | grep -q " sk" || break; sleep 0.05; done; ip -o link | grep " sk"; ' +
        'nft list ruleset; ip rule | grep -v "^0:\\|^3276[67]:"; ip route show table all | grep "sk\\|table 53"',
    );
    expect(left).toBe('');
  });
});
