/** Coexistence with other programs on the host, which delete foreign routes and block unknown traffic. */
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { ClusterNetworkState } from './state/state.ts';
import { TestHosts } from './testing/hosts.ts';
import type { TestHost } from './testing/hosts.ts';
import { SAMPLE_CLUSTER } from './testing/sample-cluster.ts';

const ECHO = fileURLToPath(new URL('./testing/echo-server.mjs', import.meta.url));

const NETWORK = {
  id: 'front',
  name: 'front',
  vni: 4097,
  subnets: [{ subnet: '10.0.1.0/24', gateway: '10.0.1.1' }],
  isInternal: false,
  isIngress: false,
  isAttachable: true,
};
const INGRESS = {
  ...NETWORK,
  id: 'ingress',
  name: 'ingress',
  vni: 4096,
  subnets: [{ subnet: '10.0.0.0/24', gateway: '10.0.0.1' }],
  isIngress: true,
};

let hosts: TestHosts;
let host: TestHost;
let other: TestHost;
const ids = new Map<string, string>();

const inside = (at: TestHost, name: string, command: string): Promise<string> =>
  at.inside(ids.get(name) ?? '', command);
const ping = (address: string, waitSeconds = 5): string =>
  `busybox ping -c 1 -W ${String(waitSeconds)} ${address} >/dev/null 2>&1 && echo reached || echo lost`;

const netcat = (address: string, port: number): string =>
  `timeout 2 busybox nc ${address} ${String(port)} </dev/null`;

async function run(at: TestHost, input: Parameters<TestHost['run']>[0]): Promise<void> {
  ids.set(input.name, (await at.run(input)).id);
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Polls until the output is the expected one, and returns the elapsed time. */
async function until(expected: string, poll: () => Promise<string>): Promise<number> {
  const started = performance.now();
  for (;;) {
    const output = await poll();
    const elapsedMs = performance.now() - started;
    if (output === expected) {
      return elapsedMs;
    }
    if (elapsedMs > 10_000) {
      throw new Error(`still ${output}, not ${expected}`);
    }
    await pause(20);
  }
}

const endpoint = (nodeId: string, address: string) => ({
  id: address,
  taskId: address,
  taskName: address,
  serviceId: 's',
  nodeId,
  networkId: 'front',
  address,
  isServing: true,
});

const stateOf = (one: TestHost): ClusterNetworkState => ({
  self: { nodeId: one.name, dataPathAddr: one.address, dataPathPort: 4789 },
  networks: [INGRESS, NETWORK],
  peers: hosts.all
    .filter((peer) => peer !== one)
    .map((peer) => ({ nodeId: peer.name, hostname: peer.name, addr: peer.address, isReady: true })),
  services: [],
  endpoints: [endpoint('h1', '10.0.1.11'), endpoint('h2', '10.0.1.12')],
});

beforeAll(async () => {
  hosts = await TestHosts.create(2);
  host = hosts.host(1);
  other = hosts.host(2);
  await Promise.all(hosts.all.map((one) => one.start()));
  for (const one of hosts.all) {
    await one.call('setClusterState', stateOf(one));
  }
  await run(host, { name: 'near', attachments: [{ network: 'front', ipv4Address: '10.0.1.11' }] });
  await run(other, { name: 'far', attachments: [{ network: 'front', ipv4Address: '10.0.1.12' }] });
  await run(host, {
    name: 'web',
    attachments: [{ network: 'bridge' }],
    publications: [{ containerPort: 80, protocol: 'tcp', hostPort: 8080 }],
  });
  host.serve(ids.get('web') ?? '', process.execPath, [ECHO, '80', 'web']);
  await until('web 127.0.0.1', () => inside(host, 'web', netcat('127.0.0.1', 80)));
});

afterAll(async () => {
  await hosts.close();
});

describe('a program that manages the host’s links', () => {
  const rules = (): Promise<string> => host.shell('ip -d rule show | sort');
  const routes = (): Promise<string> => host.shell('ip route show table all | grep "table 53" | sort');

  test('sees our rules and routes as protocol kernel', async () => {
    expect(await inside(host, 'near', ping('10.0.1.12'))).toBe('reached');
    const ours = (await rules()).split('\n').filter((line) => /^(53|93)/.test(line));
    expect(ours).toHaveLength(3);
    expect(ours.filter((line) => !line.includes('proto kernel'))).toEqual([]);
    const inTables = (await routes()).split('\n');
    expect(inTables.length).toBeGreaterThanOrEqual(5);
    expect(inTables.filter((line) => !line.includes('proto kernel'))).toEqual([]);
  });

  test('deletes them, and they are restored promptly', async () => {
    const [rulesBefore, routesBefore] = [await rules(), await routes()];
    await host.shell('ip rule del priority 5300; ip rule del priority 9396; ip rule del priority 5301');
    expect(await until(rulesBefore, rules)).toBeLessThan(2000);
    await host.shell('ip route flush table 5300; ip route flush table 5301');
    expect(await until(routesBefore, routes)).toBeLessThan(2000);
    await host.shell('ip address flush dev skb0');
    await until('172.17.0.1/16', () => host.shell("ip -o -4 address show skb0 | awk '{print $4}'"));
    expect(await inside(host, 'near', ping('10.0.1.12'))).toBe('reached');
  });

  test('sees those with another protocol converted to protocol kernel', async () => {
    const [rulesBefore, routesBefore] = [await rules(), await routes()];
    await host.crash();
    await host.shell(
      'ip rule del priority 9396; ip rule add priority 9396 lookup 5300; ' +
        'ip route replace unreachable 10.0.1.0/24 table 5300 protocol boot',
    );
    expect(await rules()).not.toBe(rulesBefore);
    await host.start();
    expect(await rules()).toBe(rulesBefore);
    expect(await routes()).toBe(routesBefore);
  });

  test('triggers no reconcile pass with unrelated changes', async () => {
    // Wait for the resync that the previous test triggered.
    await pause(1000);
    const { reconciles } = await host.call('stats', null);
    await host.shell(
      'ip address add 10.99.0.1/24 dev eth0; ip route add 10.98.0.0/24 via 10.99.0.2; ip rule add priority 99 lookup 77; ' +
        'ip route del 10.98.0.0/24; ip address del 10.99.0.1/24 dev eth0; ip rule del priority 99',
    );
    const { id } = await host.run({ name: 'short', attachments: [{ network: 'bridge' }] });
    await host.remove(id);
    await pause(1500);
    // One pass each to create, start and remove the container.
    expect((await host.call('stats', null)).reconciles - reconciles).toBeLessThanOrEqual(3);
  });
});

/** Firewalls that drop forwarded packets unless one of their rules accepts them. */
const FIREWALLS = {
  /** Like ufw and Docker, which use the iptables command. */
  policy: `
    add table ip filter
    add chain ip filter FORWARD { type filter hook forward priority filter; policy drop; }
    add chain ip filter before
    add chain ip filter logging
    add rule ip filter FORWARD counter jump before
    add rule ip filter FORWARD counter jump logging
    add rule ip filter before ct state established,related counter accept
    add rule ip filter before ip saddr 10.88.0.201 counter drop
    add rule ip filter logging limit rate 3/minute counter log prefix "blocked "`,
  /** Like firewalld: an accept policy and a final reject rule. */
  'last rule': `
    add table inet wall
    add chain inet wall forwarding { type filter hook forward priority filter + 10; policy accept; }
    add chain inet wall zone
    add rule inet wall forwarding ct state established,related accept
    add rule inet wall forwarding jump zone
    add rule inet wall zone ip saddr 10.88.0.201 drop
    add rule inet wall zone reject with icmpx admin-prohibited`,
};

const load = (rules: string, before = ''): Promise<string> =>
  host.shell(`nft -f - <<'END'\n${before}\n${rules}\nEND`);
const problems = async (): Promise<string> => (await host.call('stats', null)).problems.join('\n');

describe.each(Object.entries(FIREWALLS))('a firewall that blocks by its %s', (_, rules) => {
  const table = /add table (.*)/.exec(rules)?.[1] ?? '';
  /** Connects to the published port from the client address `source`. */
  const published = (source: string): Promise<string> =>
    hosts.client(`ip route replace 10.88.0.1 dev eth0 src ${source}; ${netcat('10.88.0.1', 8080)}`);

  async function expectAllPaths(): Promise<void> {
    await until('web 10.88.0.200', () => published('10.88.0.200'));
    expect(await inside(host, 'web', ping('10.88.0.200'))).toBe('reached');
    expect(await inside(host, 'near', ping('10.88.0.200'))).toBe('reached');
    expect(await inside(host, 'near', ping('10.0.1.12'))).toBe('reached');
    expect(await inside(other, 'far', ping('10.0.1.11'))).toBe('reached');
  }

  test('accepts container traffic and nothing else', async () => {
    await hosts.client(
      'ip address replace 10.88.0.201/24 dev eth0; ' +
        'ip route replace 172.17.0.0/16 via 10.88.0.1; ip route replace 10.77.0.0/16 via 10.88.0.1',
    );
    // An unrelated network of the host.
    await host.shell(
      'ip link add lan type veth peer name lan1; ip address add 10.77.0.1/24 dev lan; ip link set lan up; ip link set lan1 up; ' +
        'ip neighbour replace 10.77.0.2 lladdr 02:00:00:00:00:02 dev lan',
    );
    expect(await load(rules)).toBe('');
    await expectAllPaths();
    // Traffic stays blocked if the administrator denies it or our own rules do not allow it.
    expect(await published('10.88.0.201')).toBe('');
    expect(await hosts.client(netcat('172.17.0.2', 80))).not.toContain('web');
    const sent = (): Promise<string> => host.shell('cat /sys/class/net/lan/statistics/tx_packets');
    const before = await sent();
    expect(await hosts.client(ping('10.77.0.2', 1))).toBe('lost');
    expect(await sent()).toBe(before);
    expect(await problems()).toBe('');
  });

  test('accepts container traffic after a reload', async () => {
    expect(await load(rules, `delete table ${table}`)).toBe('');
    await expectAllPaths();
    expect(await load(rules, 'flush ruleset')).toBe('');
    await expectAllPaths();
    await host.crash();
    expect(await load(rules, `delete table ${table}`)).toBe('');
    await host.start();
    await expectAllPaths();
    expect(await published('10.88.0.201')).toBe('');
  });

  test('loses our rules once it blocks nothing', async () => {
    const listing = (): Promise<string> => host.shell(`nft list table ${table}`);
    expect(await listing()).toContain('skep-forward');
    const [, base = ''] = /add chain (.*) \{/.exec(rules) ?? [];
    expect(await host.shell(`nft 'add chain ${base} { policy accept; }; insert rule ${base} accept'`)).toBe(
      '',
    );
    await until('false', async () => String((await listing()).includes('skep-forward')));
    await host.shell(`nft delete table ${table}`);
  });
});

describe('a Docker Swarm', () => {
  /** Listens like docker-proxy, with SO_REUSEADDR. */
  const listen = (script: string): string =>
    `-e "const server = net.createServer((client) => client.end('docker')).listen(8090, () => { ${script} })"`;
  const dockerCanListen = (): Promise<string> =>
    host.shell(`${process.execPath} ${listen('server.close()')} 2>/dev/null && echo yes || echo no`);
  const request = (): Promise<string> =>
    hosts.client(`${netcat(host.address, 8090)} 2>/dev/null | cut -d' ' -f1`);
  const isReported = async (): Promise<string> =>
    String((await host.call('stats', null)).problems.some((problem) => problem.includes('port 8090/tcp')));
  const ingressPorts = [
    { protocol: 'tcp', targetPort: 80, publishedPort: 8090, publishMode: 'ingress' },
  ] as const;
  const publishing = (): ClusterNetworkState => ({
    ...stateOf(host),
    services: SAMPLE_CLUSTER.services
      .slice(0, 1)
      .map((one) => ({ ...one, id: 's', virtualIps: [], ingressPorts: [...ingressPorts] })),
    endpoints: [...stateOf(host).endpoints, { ...endpoint('h1', '10.0.0.11'), networkId: 'ingress' }],
  });

  test('keeps a published port until it releases it, and cannot listen on it afterwards', async () => {
    await run(host, { name: 'task', attachments: [{ network: 'ingress', ipv4Address: '10.0.0.11' }] });
    host.serve(ids.get('task') ?? '', process.execPath, [ECHO, '80', 'skep']);
    // Its connections stay in TIME_WAIT after it has released the port.
    const pid = await host.shell(`${process.execPath} ${listen('')} >/dev/null 2>&1 & echo $!`);
    try {
      await until('docker', () =>
        hosts.client(
          `${process.execPath} -e "net.connect(8090, '${host.address}').pipe(process.stdout)" 2>/dev/null || true`,
        ),
      );
      await host.call('setClusterState', publishing());
      expect([await request(), await isReported()]).toEqual(['docker', 'true']);
    } finally {
      await host.shell(`kill ${pid}`);
    }
    await until('skep', request);
    await until('false', isReported);
    expect(await dockerCanListen()).toBe('no');
  });

  test('keeps a port that its routing mesh forwards without a socket', async () => {
    await host.shell(
      'nft "add table ip nat; add chain ip nat DOCKER-INGRESS; add rule ip nat DOCKER-INGRESS tcp dport 8090 counter"',
    );
    await until('true', isReported);
    expect(await request()).toBe('');
    await host.shell('nft flush chain ip nat DOCKER-INGRESS');
    await until('skep', request);
  });

  test('can take a port back when the service is removed', async () => {
    await host.call('setClusterState', stateOf(host));
    expect(await dockerCanListen()).toBe('yes');
    await host.remove(ids.get('task') ?? '');
    await host.shell('nft delete table ip nat');
  });
});

describe('a firewall that needs manual configuration', () => {
  const closedInput = `
    add table inet wall
    add chain inet wall incoming { type filter hook input priority filter; policy drop; }
    add rule inet wall incoming iifname lo accept
    add rule inet wall incoming ct state established,related accept
    add rule inet wall incoming tcp dport 22 accept`;

  test('is reported while it blocks traffic from other hosts', async () => {
    await load(closedInput);
    const expected = 'drops overlay network traffic';
    await until('true', async () => String((await problems()).includes(expected)));
    expect(await problems()).toMatch(/"inet wall incoming".*UDP port 4789.*TCP port 2377/);
    await host.shell('nft add rule inet wall incoming udp dport 4789 accept');
    await until('', problems);
    await host.shell('nft delete table inet wall');
  });

  test('is reported when its table is locked by its owner', async () => {
    // The table is locked while its owner runs, so nft is kept waiting for input.
    const commands =
      'add table inet own { flags owner; }\\nadd chain inet own forwarding { type filter hook forward priority 10; policy drop; }\\n';
    host.serveOnHost('sh', [
      '-c',
      `pipe=$(mktemp -u); mkfifo $pipe; exec 3<>$pipe; rm $pipe; printf '${commands}' >&3; exec nft -i <&3`,
    ]);
    await until('true', async () => String((await problems()).includes('the table is locked by its owner')));
    expect(await problems()).toMatch(/"inet own".*skb\*, skv\*, skx\*/);
  });
});

test('removeAll deletes our rules from foreign tables', async () => {
  const rules = FIREWALLS.policy;
  await other.shell(`nft -f - <<'END'\n${rules}\nEND`);
  const listing = (): Promise<string> => other.shell('nft -s list table ip filter');
  await until('true', async () => String((await listing()).includes('skep-forward')));
  await other.call('removeAll', null);
  expect(await listing()).not.toContain('skep');
  expect(await listing()).toContain('jump before');
  expect(await other.shell('nft list tables; ip rule; ip route show table all')).not.toMatch(/skep|53\d\d/);
});
