import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

const HOST = '10.99.0.1';
const HOST6 = '2001:db8:99::1';
const ROUTER = '10.99.0.254';
const ROUTER6 = '2001:db8:99::254';
/** An address behind the router. */
const REMOTE = '192.0.2.1';
const BRIDGE = 'com.docker.network.bridge';
const POLL = { timeout: 20_000 };
const DNS_RESPONDER = fileURLToPath(new URL('../../network/testing/dns-responder.mjs', import.meta.url));

describe.skipIf(!hasDockerCli() || !existsSync('/proc/net/if_inet6'))('network drivers and options', () => {
  let host: SwarmdFixture;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    host.onHost(`
      ip netns add lan
      ip link set up1 netns lan
      ip -n lan addr add ${ROUTER}/24 dev up1
      ip -n lan addr add ${ROUTER6}/64 dev up1 nodad
      ip -n lan addr add ${REMOTE}/32 dev lo
      ip -n lan link set lo up
      ip -n lan link set up1 up
      ip addr add ${HOST6}/64 dev up0 nodad
      ip link add eth0 mtu 1400 up type veth peer name lan0 netns lan
      ip -n lan addr add 10.98.0.1/24 dev lan0
      ip -n lan link set lan0 up`);
  });

  afterAll(async () => {
    await host.stop();
  });

  /** Starts a container that sends its name to every client of port 80. */
  const serve = (name: string, flags: string): Promise<string> =>
    host.ok(`run -d --name ${name} ${flags} busybox nc -ll -p 80 -e echo ${name}`);
  const inside = (name: string, script: string): Promise<string> => host.ok('exec', name, 'sh', '-c', script);
  const onLan = (script: string): string => host.onHost(`ip netns exec lan sh -c '${script}'`);
  const read = (address: string, port = 80): string =>
    `busybox nc -w 2 ${address} ${port} </dev/null 2>&1; true`;
  /** Returns the addresses that reply to a ping. */
  const reachable = async (name: string, ...addresses: string[]): Promise<string[]> => {
    const output = await inside(
      name,
      `for a in ${addresses.join(' ')}; do ping -c 1 -W 2 $a >/dev/null 2>&1 && echo $a & done; wait`,
    );
    return addresses.filter((address) => output.split('\n').includes(address));
  };
  const runNode = async (name: string, ...args: string[]): Promise<{ stop: () => Promise<void> }> =>
    host.inNamespaces('nsenter', [
      '-t',
      await host.ok(`inspect -f {{.State.Pid}} ${name}`),
      '-n',
      process.execPath,
      ...args,
    ]);

  test('enable_icc=false blocks bridged and routed traffic between containers, and nothing else', async () => {
    await host.ok(
      `network create -o ${BRIDGE}.enable_icc=false --ipv6 --subnet 10.60.0.0/24 --subnet fd00:60::/64 quiet`,
    );
    await serve('q1', '--network quiet --cap-add NET_ADMIN -p 8060:80');
    await serve('q2', '--network quiet --cap-add NET_ADMIN');
    // Most hosts do not pass bridged frames to the packet filter.
    host.onHost('sysctl -w net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0');
    await expect.poll(() => reachable('q2', ROUTER, ROUTER6), POLL).toEqual([ROUTER, ROUTER6]);
    expect(await reachable('q2', '10.60.0.2', 'fd00:60::2')).toEqual([]);
    await inside('q1', 'ip route add 10.60.0.3 via 10.60.0.1');
    await inside('q2', 'ip route add 10.60.0.2 via 10.60.0.1');
    host.onHost('for file in /proc/sys/net/ipv4/conf/*/send_redirects; do echo 0 >$file; done');
    expect(await reachable('q2', '10.60.0.2')).toEqual([]);
    await expect.poll(() => onLan(read(HOST, 8060)), POLL).toBe('q1');
  });

  test('bridge.name cannot take over an interface that is not a bridge', async () => {
    expect(await host.fails(`network create -o ${BRIDGE}.name=eth0 clash`)).toContain('eth0 is not a bridge');
    expect(host.onHost('ip -4 addr show eth0')).toBe('');
  });

  test('macvlan containers are on the LAN with their own addresses', async () => {
    const ipv4 = `--subnet 10.99.0.0/24 --gateway ${ROUTER} --ip-range 10.99.0.128/28 --aux-address nas=10.99.0.128`;
    const ipv6 = `--ipv6 --subnet 2001:db8:99::/64 --gateway ${ROUTER6} --ip-range 2001:db8:99::100/120`;
    await host.ok(`network create --config-only -o parent=up0 ${ipv4} ${ipv6} template`);
    await host.ok('network create -d macvlan --config-from template lan');
    await serve('m1', '--network lan -p 8061:80');
    await serve('m2', '--network lan --ip 10.99.0.50 --mac-address 02:00:00:00:00:50 --dns 10.99.0.129');
    await expect.poll(() => onLan(read('10.99.0.129')), POLL).toBe('m1');
    await expect.poll(() => onLan(read('2001:db8:99::100')), POLL).toBe('m1');
    await host.ok('restart -t 0 m2');
    await expect.poll(() => onLan(read('10.99.0.50')), POLL).toBe('m2');
    expect(onLan('ip neigh show 10.99.0.50')).toContain('02:00:00:00:00:50');
    expect(await reachable('m2', 'm1', REMOTE)).toEqual(['m1', REMOTE]);
    expect(await host.ok('port m1')).toBe('');
    expect(host.onHost('nft list ruleset')).not.toContain('10.99.0.');
  });

  test('a resolver on a macvlan network is queried although the host cannot reach it', async () => {
    const resolver = await runNode('m1', DNS_RESPONDER, REMOTE);
    await expect.poll(() => inside('m2', 'nslookup -type=a example.test; true'), POLL).toContain(REMOTE);
    await resolver.stop();
  });

  test('the default route and published ports follow connect and disconnect', async () => {
    await host.ok(`network create -o ${BRIDGE}.host_binding_ipv4=127.0.0.1 private`);
    await host.ok('network connect bridge m1');
    expect(await host.ok('port m1')).toBe('80/tcp -> 0.0.0.0:8061');
    await host.ok('network connect private m1');
    await host.ok('network disconnect bridge m1');
    expect(await inside('m1', 'ip route')).toContain(`default via ${ROUTER}`);
    expect(await host.ok('port m1')).toBe('80/tcp -> 127.0.0.1:8061');
    expect(host.onHost(read('127.0.0.1', 8061))).toBe('m1');
    await host.ok('network disconnect lan m1');
    expect(onLan(read(HOST, 8061))).toContain('refused');
    await host.ok('network disconnect private m1');
    expect(host.onHost('nft list ruleset')).not.toContain('8061');
    await host.ok('network connect lan m1');
    expect(await reachable('m1', REMOTE)).toEqual([REMOTE]);
  });

  test('a failed connect changes nothing; endpoint options name and configure the interface', async () => {
    const option = '--driver-opt com.docker.network.endpoint';
    const state = (): Promise<string> => inside('m1', 'ls /sys/class/net; ip route');
    const before = await state();
    expect(
      await host.fails(`network connect ${option}.sysctls=net.ipv4.conf.IFNAME.nope=1 bridge m1`),
    ).toContain('cannot set sysctl net.ipv4.conf.eth1.nope=1');
    expect(await host.fails(`network connect ${option}.ifname=eth0 bridge m1`)).toContain(
      'already has an interface eth0',
    );
    await serve('rival', '-p 8061:80');
    expect(await host.fails('network connect bridge m1')).toContain('port is already allocated');
    expect(await state()).toBe(before);
    await host.ok(
      `network connect ${option}.ifname=back ${option}.sysctls=net.ipv4.conf.IFNAME.arp_ignore=2 private rival`,
    );
    expect(await inside('rival', 'cat /proc/sys/net/ipv4/conf/back/arp_ignore')).toBe('2');
  });

  test.each(['private', 'vepa'])(
    'macvlan_mode=%s sends all frames to the parent; --internal has no default route',
    async (mode) => {
      await host.ok(
        `network create -d macvlan -o parent=eth0 -o macvlan_mode=${mode} --internal --subnet 10.98.0.0/24 modes`,
      );
      await serve('p1', '--network modes');
      await serve('p2', '--network modes');
      expect(await reachable('p2', '10.98.0.1', '10.98.0.2', REMOTE)).toEqual(['10.98.0.1']);
      const pid = await host.ok('inspect -f {{.State.Pid}} p2');
      expect(host.onHost(`nsenter -t ${pid} -n ip -d -o link show eth0`)).toMatch(
        new RegExp(`mtu 1400 .*macvlan mode ${mode}`),
      );
      await host.ok('rm -f p1 p2');
      await host.ok('network rm modes');
    },
  );

  test('macvlan_mode=passthru gives the parent to one container', async () => {
    await host.ok(
      'network create -d macvlan -o parent=eth0 -o macvlan_mode=passthru --subnet 10.98.0.0/24 direct',
    );
    await serve('only', '--network direct');
    await host.ok('restart -t 0 only');
    await expect.poll(() => onLan(read('10.98.0.2')), POLL).toBe('only');
    expect(host.onHost('ip link show eth0')).toContain(
      `ether ${await host.ok('inspect -f {{.NetworkSettings.Networks.direct.MacAddress}} only')} `,
    );
    expect(await host.fails('run --rm --network direct busybox true')).toContain('allows one container');
    expect(await host.fails('network create -d macvlan -o parent=eth0 second')).toContain(
      'already using parent',
    );
  });

  test('a macvlan network without a parent connects only its containers; full subnets overflow to the next', async () => {
    await host.ok(
      'network create -d macvlan --subnet 10.62.0.0/29 --ip-range 10.62.0.2/31 --subnet 10.63.0.0/29 --ip-range 10.63.0.2/31 closed',
    );
    for (const name of ['c1', 'c2', 'c3']) {
      await serve(name, '--network closed');
    }
    expect(await reachable('c1', 'c2', 'c3', '10.62.0.1', '10.63.0.1', ROUTER)).toEqual(['c2']);
  });

  test('an IPv6 host port is relayed to an IPv4-only container, for TCP and UDP', async () => {
    await serve('four', '-p 0.0.0.0:8064:80 -p [::]:8064:80 -p [::1]:8065:80 -p [::]:8064:53/udp');
    await expect.poll(() => onLan(read(HOST6, 8064)), POLL).toBe('four');
    expect(onLan(read(HOST, 8064))).toBe('four');
    expect(host.onHost(read('::1', 8065))).toBe('four');
    expect(onLan(read(HOST6, 8065))).toContain('refused');
    const resolver = await runNode('four', DNS_RESPONDER, REMOTE);
    await expect
      .poll(() => onLan(`busybox nslookup -type=a example.test [${HOST6}]:8064`), POLL)
      .toContain(REMOTE);
    await resolver.stop();
  });

  test('--ipv4=false gives containers only IPv6', async () => {
    await host.ok('network create --ipv4=false --ipv6 --subnet fd00:66::/64 six');
    await serve('s1', '--network six -p 8066:80 -p 127.0.0.1:8067:80');
    await serve('s2', '--network six');
    expect(await inside('s2', 'ip -4 addr show eth0; ip -4 route')).toBe('');
    await expect.poll(() => reachable('s2', 's1', ROUTER6), POLL).toEqual(['s1', ROUTER6]);
    await expect.poll(() => onLan(read(HOST6, 8066)), POLL).toBe('s1');
    expect(host.onHost(read('127.0.0.1', 8067))).toBe('s1');
    expect(await host.ok('network inspect -f {{.EnableIPv4}} six')).toBe('false');
  });

  test('networks survive a crash of the daemon, which restores port isolation', async () => {
    const inspect = async (): Promise<unknown> =>
      JSON.parse(await host.ok('network inspect quiet template lan direct closed six'));
    const before = await inspect();
    await host.killDaemon();
    host.onHost(
      'for port in $(bridge link | grep -o "skp[0-9a-f]*"); do bridge link set dev $port isolated off; done',
    );
    await host.startDaemon();
    expect(await inspect()).toEqual(before);
    expect(await reachable('q2', 'fd00:60::2', ROUTER)).toEqual([ROUTER]);
    expect(await inside('m2', read('m1'))).toBe('m1');
    expect(await inside('s2', read('s1'))).toBe('s1');
    expect(onLan(read(HOST6, 8064))).toBe('four');
    expect(await host.fails('run --rm --network lan --ip 10.99.0.50 busybox true')).toContain(
      'already in use',
    );
  });

  test('prune leaves only the interfaces that the host had before', async () => {
    host.onHost('ip link add up0.7 type veth peer name lan7 netns lan');
    await host.ok('network create -d macvlan -o parent=up0.7 existing');
    await host.ok('rm', '-f', ...(await host.ok('ps -aq')).split('\n'));
    await host.ok('network prune -f');
    await expect
      .poll(
        () =>
          host
            .onHost('ip -br link')
            .match(/^[^@ ]+/gm)
            ?.sort(),
        POLL,
      )
      .toEqual(['eth0', 'lo', 'skb0', 'up0', 'up0.7']);
  });
});
