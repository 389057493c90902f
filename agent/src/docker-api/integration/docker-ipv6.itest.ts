import { existsSync } from 'node:fs';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

const OUTSIDE = '2001:db8:99::254';
const HOST = '2001:db8:99::1';

/** The test server listens again after each connection, so it is briefly unreachable in between. */
const POLL = { timeout: 10_000 };

/** Tests IPv6 on bridge networks with the unmodified docker CLI. Needs root and a kernel with IPv6. */
describe.skipIf(!hasDockerCli() || !existsSync('/proc/net/if_inet6'))('IPv6 on bridge networks', () => {
  let host: SwarmdFixture;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    // Simulates an external host at the other end of the uplink.
    host.onHost(
      [
        'ip netns add outside',
        'ip link set up1 netns outside',
        'ip netns exec outside ip link set lo up',
        'ip netns exec outside ip addr add 10.99.0.254/24 dev up1',
        `ip netns exec outside ip addr add ${OUTSIDE}/64 dev up1 nodad`,
        'ip netns exec outside ip link set up1 up',
        `ip addr add ${HOST}/64 dev up0 nodad`,
      ].join('; '),
    );
    await host.ok('network create --ipv6 --subnet 10.71.0.0/24 --subnet fd00:71::/64 six');
    await host.ok('run -d --name web --network six --network-alias www -p 8080:80', ...sender('web'));
    await host.ok('run', '-d', '--name', 'box', '--network', 'six', ...SLEEP);
  });

  afterAll(async () => {
    host.onHost('ip netns del outside');
    await host.stop();
  });

  const SLEEP = ['busybox', 'sleep', '1000'];
  const sender = (word: string): string[] => [
    'busybox',
    'sh',
    '-c',
    `while :; do echo ${word} | nc -l -p 80; done`,
  ];
  const ping = (address: string): string =>
    `ping -6 -c 1 -W 1 ${address} >/dev/null 2>&1 && echo reached || echo lost`;
  const inside = (container: string, script: string): Promise<string> =>
    host.ok('exec', container, 'sh', '-c', script);
  const outside = (script: string): string => host.onHost(`ip netns exec outside sh -c '${script}'`);
  const read = (address: string, port: number): string =>
    `timeout 3 busybox nc -w 2 ${address} ${String(port)} </dev/null 2>&1`;
  interface Endpoint {
    readonly [field: string]: unknown;
  }
  const endpoint = async (container: string, network: string): Promise<Endpoint> =>
    JSON.parse(
      await host.ok('inspect', '-f', `{{json (index .NetworkSettings.Networks "${network}")}}`, container),
    ) as Endpoint;
  const lookUp = (name: string, type = 'aaaa'): string =>
    `nslookup -type=${type} ${name} 127.0.0.11 | sed -n "s/^Address: //p"`;

  test('inspect reports addresses, gateways and address pools', async () => {
    expect(await endpoint('web', 'six')).toMatchObject({
      IPAddress: '10.71.0.2',
      GlobalIPv6Address: 'fd00:71::2',
      GlobalIPv6PrefixLen: 64,
      IPv6Gateway: 'fd00:71::1',
      MacAddress: expect.stringMatching(/^02:42:/),
    });
    const [network] = JSON.parse(await host.ok('network', 'inspect', 'six'));
    expect(network).toMatchObject({
      EnableIPv4: true,
      EnableIPv6: true,
      IPAM: {
        Config: [
          { Subnet: '10.71.0.0/24', Gateway: '10.71.0.1' },
          { Subnet: 'fd00:71::/64', Gateway: 'fd00:71::1' },
        ],
      },
    });
    const containers = Object.values(network.Containers as Record<string, Endpoint>);
    expect(containers.map((container) => container['IPv6Address']).sort()).toEqual([
      'fd00:71::2/64',
      'fd00:71::3/64',
    ]);
    expect(await host.ok('network', 'ls', '--filter', 'name=six', '--format', '{{.IPv6}}')).toBe('true');
  });

  test("allocates a subnet from the host's ULA prefix by default", async () => {
    await host.ok('network', 'create', '--ipv6', 'chosen');
    await host.ok('network', 'create', '--ipv6', 'chosen2');
    const subnets = await Promise.all(
      ['chosen', 'chosen2'].map((name) =>
        host.ok('network', 'inspect', '-f', '{{(index .IPAM.Config 1).Subnet}}', name),
      ),
    );
    expect(subnets[0]).toMatch(/^fd[0-9a-f]{2}:[0-9a-f:]+::\/64$/);
    expect(subnets[1]).toBe(subnets[0]?.replace('::/64', ':1::/64'));
    await host.ok('network', 'rm', 'chosen', 'chosen2');
  });

  test.each([
    [['--ipv6', '--subnet', 'fd00:71:0:0::/48'], 'Pool overlaps with other one on this address space'],
    [['--ipv6', '--subnet', '2001:db8:99::/64'], 'Pool overlaps with other one on this address space'],
    [['--ipv6', '--subnet', 'fd00:72::1/64'], 'invalid subnet fd00:72::1/64: it should be fd00:72::/64'],
    [['--ipv6', '--subnet', 'fd00:72::/64', '--subnet', 'fd00:73::/64'], 'at most one IPv6 subnet'],
    [['--ipv4=false'], 'IPv4 or IPv6 must be enabled'],
  ])('rejects %o', async (options, message) => {
    expect(await host.fails('network', 'create', ...options, 'bad')).toContain(message);
  });

  test('containers immediately reach each other, the gateway and external hosts', async () => {
    expect(await inside('box', ping('fd00:71::2'))).toBe('reached');
    expect(await inside('box', ping('fd00:71::1'))).toBe('reached');
    expect(await inside('box', ping(OUTSIDE))).toBe('reached');
    // The first packet succeeds, because nothing waits for duplicate address detection.
    expect(await host.ok('run', '--rm', '--network', 'six', 'busybox', 'sh', '-c', ping(OUTSIDE))).toBe(
      'reached',
    );
    expect(await inside('box', 'cat /proc/sys/net/ipv6/conf/eth0/accept_ra')).toBe('0');
  });

  test('serves AAAA and PTR records in addition to A records', async () => {
    for (const name of ['web', 'www', 'web.six']) {
      expect([name, await inside('box', lookUp(name))]).toEqual([name, 'fd00:71::2']);
    }
    expect(await inside('box', lookUp('web', 'a'))).toBe('10.71.0.2');
    expect(await inside('box', 'nslookup fd00:71::2 127.0.0.11')).toContain('web.six');
    expect(await inside('box', 'ping -6 -c 1 -W 2 web >/dev/null && echo reached')).toBe('reached');
    expect(await inside('web', 'grep -c fd00:71::2 /etc/hosts')).toBe('1');
  });

  test('an IPv4-only network gets no IPv6 addresses', async () => {
    await host.ok('network', 'create', '--subnet', '10.74.0.0/24', 'four');
    await host.ok('run', '-d', '--name', 'old', '--network', 'four', '-p', '8084:80', ...SLEEP);
    expect(await endpoint('old', 'four')).toMatchObject({ GlobalIPv6Address: '', IPv6Gateway: '' });
    expect(await inside('old', 'cat /proc/net/if_inet6 | grep -c eth0; true')).toBe('0');
    expect(await host.ok('port', 'old')).toBe('80/tcp -> 0.0.0.0:8084');
    expect(
      await host.fails('run', '--rm', '--network', 'four', '--ip6', 'fd00:74::9', 'busybox', 'true'),
    ).toContain('network four has no IPv6 subnet');
    expect(
      await host.fails('run', '--rm', '--network', 'four', '-p', '[::1]:8085:80/sctp', 'busybox', 'true'),
    ).toContain('SCTP cannot be proxied to an IPv4-only container');
    await host.ok('rm', '-f', 'old');
    await host.ok('network', 'rm', 'four');
  });

  test('--ip6 assigns a static address and rejects one that is in use', async () => {
    const run = ['run', '-d', '--name', 'wish', '--network', 'six', '--ip6', 'fd00:71::00ff'];
    await host.ok(...run, ...SLEEP);
    expect(await endpoint('wish', 'six')).toMatchObject({ GlobalIPv6Address: 'fd00:71::ff' });
    expect(
      await host.fails('run', '--rm', '--network', 'six', '--ip6', 'fd00:71::2', 'busybox', 'true'),
    ).toContain('already in use');
    expect(
      await host.fails('run', '--rm', '--network', 'six', '--ip6', 'fd00:72::2', 'busybox', 'true'),
    ).toContain('fd00:72::2');
    await host.ok('rm', '-f', 'wish');
  });

  test('respects IP ranges and auxiliary addresses', async () => {
    await host.ok(
      ...['network', 'create', '--ipv6', '--subnet', 'fd00:75::/64', '--gateway', 'fd00:75::fe'],
      ...['--ip-range', 'fd00:75::100/120', '--aux-address', 'nas=fd00:75::100', 'ranged'],
    );
    await host.ok('run', '-d', '--name', 'ranger', '--network', 'ranged', ...SLEEP);
    expect(await endpoint('ranger', 'ranged')).toMatchObject({
      GlobalIPv6Address: 'fd00:75::101',
      IPv6Gateway: 'fd00:75::fe',
    });
    await host.ok('rm', '-f', 'ranger');
    await host.ok('network', 'rm', 'ranged');
  });

  test('updates the default route when a running container connects and disconnects', async () => {
    await host.ok('network', 'create', '--ipv6', '--subnet', 'fd00:76::/64', 'other');
    await host.ok('run', '-d', '--name', 'mover', '--network', 'other', ...SLEEP);
    expect(await inside('mover', ping('fd00:71::2'))).toBe('lost');
    await host.ok('network', 'connect', '--ip6', 'fd00:71::aa', 'six', 'mover');
    expect(await endpoint('mover', 'six')).toMatchObject({ GlobalIPv6Address: 'fd00:71::aa' });
    expect(await inside('mover', ping('fd00:71::2'))).toBe('reached');
    await host.ok('network', 'disconnect', 'other', 'mover');
    expect(await inside('mover', 'ip -6 route | grep default')).toContain('via fd00:71::1 dev eth1');
    expect(await inside('mover', ping(OUTSIDE))).toBe('reached');
    await host.ok('rm', '-f', 'mover');
    await host.ok('network', 'rm', 'other');
  });

  test('isolates networks from each other, and an internal network from external hosts', async () => {
    await host.ok('network', 'create', '--ipv6', '--subnet', 'fd00:77::/64', 'apart');
    await host.ok('network', 'create', '--ipv6', '--subnet', 'fd00:78::/64', '--internal', 'vault');
    await host.ok('run', '-d', '--name', 'apart', '--network', 'apart', ...sender('apart'));
    await host.ok('run', '-d', '--name', 'vault', '--network', 'vault', '-p', '8087:80', ...sender('vault'));
    expect(await inside('box', ping('fd00:77::2'))).toBe('lost');
    expect(await inside('box', `${read('fd00:77::2', 80)}; true`)).not.toContain('apart');
    expect(await inside('box', ping('fd00:78::2'))).toBe('lost');
    expect(await inside('vault', ping(OUTSIDE))).toBe('lost');
    expect(await inside('vault', ping('fd00:71::2'))).toBe('lost');
    expect(await inside('vault', 'ip -6 route | grep -c default; true')).toBe('0');
    expect(await host.ok('port', 'vault')).toBe('');
    // An internal network cannot reach the host's listening ports either.
    expect(await inside('vault', `${read('fd00:78::1', 8080)}; true`)).not.toContain('web');
    await expect
      .poll(
        () => host.ok('run', '--rm', '--network', 'vault', 'busybox', 'sh', '-c', read('fd00:78::2', 80)),
        POLL,
      )
      .toBe('vault');
    // An external host cannot reach a container by its address.
    outside(`ip -6 route add fd00:71::/64 via ${HOST}`);
    expect(outside(read('fd00:71::2', 80))).not.toContain('web');
    await host.ok('rm', '-f', 'apart', 'vault');
    await host.ok('network', 'rm', 'apart', 'vault');
  });

  describe('published ports', () => {
    test('are reachable over IPv4 and IPv6', async () => {
      expect((await host.ok('port', 'web')).split('\n').sort()).toEqual([
        '80/tcp -> 0.0.0.0:8080',
        '80/tcp -> [::]:8080',
      ]);
      await expect.poll(() => outside(read(HOST, 8080)), POLL).toBe('web');
      await expect.poll(() => outside(read('10.99.0.1', 8080)), POLL).toBe('web');
      for (const address of [HOST, 'fd00:71::1', '::1', '127.0.0.1']) {
        await expect.poll(() => [address, host.onHost(read(address, 8080))], POLL).toEqual([address, 'web']);
      }
      // Containers reach the port too, including the server itself (hairpin NAT).
      await expect.poll(() => inside('box', read(HOST, 8080)), POLL).toBe('web');
      await expect.poll(() => inside('box', read('fd00:71::1', 8080)), POLL).toBe('web');
      await expect.poll(() => inside('web', read(HOST, 8080)), POLL).toBe('web');
    });

    test("preserve the client's source address", async () => {
      const pid = await host.ok('inspect', '-f', '{{.State.Pid}}', 'box');
      const script = 'require("net").createServer((s) => s.end(s.remoteAddress + "\\n")).listen(90, "::")';
      await host.ok('run', '-d', '--name', 'teller', '--network', 'six', '-p', '8090:90', ...SLEEP);
      const serverPid = await host.ok('inspect', '-f', '{{.State.Pid}}', 'teller');
      expect(pid).not.toBe(serverPid);
      const server = host.inNamespaces('nsenter', ['-t', serverPid, '-n', process.execPath, '-e', script]);
      await expect.poll(() => outside(read(HOST, 8090)), POLL).toBe(OUTSIDE);
      await server.stop();
      await host.ok('rm', '-f', 'teller');
    });

    test('bind only to the specified host address', async () => {
      const ports = [
        '-p',
        '[::1]:8081:80',
        '-p',
        `[${HOST}]:8082:80`,
        '-p',
        '0.0.0.0:8083:80',
        '-p',
        '[::]:8084:80',
      ];
      await host.ok('run', '-d', '--name', 'chosen', '--network', 'six', ...ports, ...sender('chosen'));
      expect((await host.ok('port', 'chosen')).split('\n').sort()).toEqual([
        '80/tcp -> 0.0.0.0:8083',
        `80/tcp -> [${HOST}]:8082`,
        '80/tcp -> [::1]:8081',
        '80/tcp -> [::]:8084',
      ]);
      await expect.poll(() => host.onHost(read('::1', 8081)), POLL).toBe('chosen');
      expect(outside(read(HOST, 8081))).not.toContain('chosen');
      expect(host.onHost(read('127.0.0.1', 8081))).not.toContain('chosen');
      await expect.poll(() => outside(read(HOST, 8082)), POLL).toBe('chosen');
      expect(host.onHost(read('::1', 8082))).not.toContain('chosen');
      await expect.poll(() => outside(read('10.99.0.1', 8083)), POLL).toBe('chosen');
      expect(outside(read(HOST, 8083))).not.toContain('chosen');
      await expect.poll(() => outside(read(HOST, 8084)), POLL).toBe('chosen');
      expect(outside(read('10.99.0.1', 8084))).not.toContain('chosen');
      expect(
        await host.fails('run', '--rm', '--network', 'six', '-p', '[2001:db8::9]:80:80', 'busybox', 'true'),
      ).toContain('2001:db8::9 is not an address of this host');
      await host.ok('rm', '-f', 'chosen');
    });

    test('conflict on either address family, and get the same ephemeral port on both', async () => {
      const run = ['run', '--rm', '--network', 'six'];
      expect(await host.fails(...run, '-p', '[::]:8080:80', 'busybox', 'true')).toContain(
        'Bind for [::]:8080 failed: port is already allocated',
      );
      await host.ok('run', '-d', '--name', 'free', '--network', 'six', '-p', '80', ...SLEEP);
      const ports = (await host.ok('port', 'free')).split('\n').map((line) => line.split(':').at(-1));
      expect(ports).toHaveLength(2);
      expect(new Set(ports).size).toBe(1);
      await host.ok('rm', '-f', 'free');
    });

    test('forward UDP', async () => {
      await host.ok('run', '-d', '--name', 'udp', '--network', 'six', '-p', '5353:5300/udp', ...SLEEP);
      const pid = await host.ok('inspect', '-f', '{{.State.Pid}}', 'udp');
      const echo =
        'const s = require("dgram").createSocket("udp6"); s.bind(5300);' +
        's.on("message", (m, from) => s.send("echo " + m, from.port, from.address))';
      const server = host.inNamespaces('nsenter', ['-t', pid, '-n', process.execPath, '-e', echo]);
      const udpRequest =
        `ip netns exec outside ${process.execPath} -e '` +
        'const s = require("dgram").createSocket("udp6");' +
        's.on("message", (m) => { console.log(String(m)); process.exit(); });' +
        `s.send("ask", 5353, "${HOST}"); setTimeout(() => process.exit(), 1000)'`;
      await expect.poll(() => host.onHost(udpRequest), { timeout: 15_000 }).toBe('echo ask');
      await server.stop();
      await host.ok('rm', '-f', 'udp');
    });
  });

  test('IPv6 networking survives a daemon crash, and a restart restores deleted rules and addresses', async () => {
    await host.killDaemon();
    await expect.poll(() => outside(read(HOST, 8080)), POLL).toBe('web');
    host.onHost(
      'nft delete table ip6 skep; sysctl -w net.ipv6.conf.all.forwarding=0; ip -6 addr flush dev $(ip -br link show type bridge | grep -o "skb[0-9a-f]\\{12\\}" | head -1) scope global',
    );
    await host.startDaemon();
    await expect.poll(() => outside(read(HOST, 8080)), POLL).toBe('web');
    await expect.poll(() => host.onHost(read('::1', 8080)), POLL).toBe('web');
    expect(await inside('box', ping(OUTSIDE))).toBe('reached');
    expect(await inside('box', lookUp('www'))).toBe('fd00:71::2');
    expect(await endpoint('web', 'six')).toMatchObject({ GlobalIPv6Address: 'fd00:71::2' });
    const taken = ['run', '--rm', '--network', 'six', '--ip6', 'fd00:71::2', 'busybox', 'true'];
    expect(await host.fails(...taken)).toContain('already in use');
    await host.ok('restart', '-t', '0', 'web');
    await expect.poll(() => outside(read(HOST, 8080)), POLL).toBe('web');
  });

  test('the host still accepts router advertisements with forwarding enabled', async () => {
    expect(
      host.onHost('cat /proc/sys/net/ipv6/conf/up0/accept_ra /proc/sys/net/ipv6/conf/all/forwarding'),
    ).toBe('2\n1');
  });

  test('deletes the ip6 table with the last IPv6 network, and rejects IPv6 on a host that disables it', async () => {
    await host.ok('rm', '-f', 'web', 'box');
    await host.ok('network', 'rm', 'six');
    expect(host.onHost('nft list tables')).not.toContain('ip6 skep');
    host.onHost('sysctl -qw net.ipv6.conf.all.disable_ipv6=1');
    expect(await host.fails('network', 'create', '--ipv6', 'late')).toContain(
      'IPv6 is disabled on this host (net.ipv6.conf.all.disable_ipv6 is 1)',
    );
    host.onHost('sysctl -qw net.ipv6.conf.all.disable_ipv6=0');
    await host.ok('network', 'create', '--ipv6', 'late');
    await host.ok('network', 'rm', 'late');
  });
});
