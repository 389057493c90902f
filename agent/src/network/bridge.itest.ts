import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { TestHosts } from './testing/hosts.ts';
import type { TestHost } from './testing/hosts.ts';

const ECHO = fileURLToPath(new URL('./testing/echo-server.mjs', import.meta.url));

let hosts: TestHosts;
let host: TestHost;
const ids = new Map<string, string>();

const id = (name: string): string => ids.get(name) ?? '';
const inside = (name: string, command: string): Promise<string> => host.inside(id(name), command);
const netcat = (address: string, port: number): string =>
  `timeout 8 busybox nc ${address} ${String(port)} </dev/null`;
/** A reply may take seconds under load. Callers that expect none wait only one second. */
const ping = (address: string, waitSeconds = 5): string =>
  `busybox ping -c 1 -W ${String(waitSeconds)} ${address} >/dev/null 2>&1 && echo reached || echo lost`;

async function serve(name: string, port: number): Promise<void> {
  host.serve(id(name), process.execPath, [ECHO, String(port), name]);
  await inside(
    name,
    `for i in $(seq 100); do timeout 1 busybox nc 127.0.0.1 ${String(port)} </dev/null && break; sleep 0.05; done`,
  );
}

beforeAll(async () => {
  hosts = await TestHosts.create(1);
  host = hosts.host(1);
  await host.start();
  await host.call('createLocalNetwork', { name: 'app' });
  await host.call('createLocalNetwork', { name: 'vault', isInternal: true });
  const run = async (name: string, input: Omit<Parameters<TestHost['run']>[0], 'name'>): Promise<void> => {
    ids.set(name, (await host.run({ name, ...input })).id);
  };
  await run('plain', { attachments: [{ network: 'bridge' }] });
  await run('web', {
    attachments: [{ network: 'bridge' }],
    publications: [
      { containerPort: 80, protocol: 'tcp', hostPort: 8080 },
      { containerPort: 80, protocol: 'tcp', hostAddress: '127.0.0.1', hostPort: 8081 },
      { containerPort: 80, protocol: 'tcp' },
    ],
  });
  await run('a', { attachments: [{ network: 'app', aliases: ['alpha'] }] });
  await run('b', { attachments: [{ network: 'app' }] });
  await run('v', { attachments: [{ network: 'vault' }] });
  await serve('web', 80);
});

afterAll(async () => {
  await hosts.close();
});

describe('bridge networks', () => {
  test('containers reach their own network and the outside, but not other networks', async () => {
    const web = host.containers.get(id('web'))?.prepared.interfaces[0]?.ipv4Address?.split('/')[0] ?? '';
    const b = host.containers.get(id('b'))?.prepared.interfaces[0]?.ipv4Address?.split('/')[0] ?? '';
    expect(web).toBe('172.17.0.3');
    expect(await inside('plain', ping(web))).toBe('reached');
    expect(await inside('a', ping(b))).toBe('reached');
    expect(await inside('a', ping(web, 1))).toBe('lost');
    expect(await inside('plain', ping(b, 1))).toBe('lost');
    expect(await inside('plain', ping('10.88.0.200'))).toBe('reached');
    expect(await inside('a', ping('10.88.0.200'))).toBe('reached');
    expect(await inside('v', ping('10.88.0.200', 1))).toBe('lost');
    expect(await hosts.client(`ip route add 172.17.0.0/16 via 10.88.0.1; ${ping(web, 1)}`)).toBe('lost');
  });

  test('names and aliases resolve on user-defined networks only', async () => {
    const resolve = (from: string, name: string): Promise<string> =>
      inside(from, `busybox nslookup -type=a ${name} 127.0.0.11 | sed -n 's/^Address: //p'`);
    expect(await resolve('b', 'a')).toMatch(/^172\.18\.0\.2$/);
    expect(await resolve('b', 'alpha.app')).toMatch(/^172\.18\.0\.2$/);
    expect(await resolve('v', 'a')).toBe('');
    expect(host.containers.get(id('b'))?.prepared.resolvConf).toMatch(/^nameserver 127\.0\.0\.11\n/);
    expect(host.containers.get(id('plain'))?.prepared.resolvConf).not.toMatch(/127\.0\.0\.11/);
  });
});

describe('a container that runs a DNS server', () => {
  /** Binds port 53 on all addresses, as DNS servers do, and prints the outcome. */
  const serveDns = (protocol: 'udp' | 'tcp'): string => {
    const bound = `() => { console.log('bound'); process.exit(); }`;
    const script =
      protocol === 'tcp'
        ? `require('net').createServer().listen(53, '0.0.0.0', ${bound})`
        : `require('dgram').createSocket('udp4').bind(53, '0.0.0.0', ${bound})`;
    return `${process.execPath} -e "${script}" 2>&1 | grep -o 'bound\\|EADDRINUSE'`;
  };
  const names = (): Promise<string> =>
    inside('b', `busybox nslookup -type=a a 127.0.0.11 | sed -n 's/^Address: //p'`);

  test('can bind port 53 while the embedded DNS keeps working', async () => {
    expect(await inside('b', serveDns('udp'))).toBe('bound');
    expect(await inside('b', serveDns('tcp'))).toBe('bound');
    expect(await names()).toBe('172.18.0.2');
    // Responses that are too long for a datagram use TCP.
    expect(await inside('b', 'busybox nc -w 1 127.0.0.11 53 </dev/null && echo open')).toBe('open');
  });

  test('can bind port 53 after a daemon restart that restores a missing redirect', async () => {
    await host.crash();
    await inside('b', 'nft delete table ip skep_dns');
    expect(await names()).not.toContain('172.18.0.2');
    // A process in the container occupies the port that the embedded DNS server would use.
    host.serve(id('b'), process.execPath, [ECHO, '65053', 'b']);
    await inside('b', `for i in $(seq 100); do ${netcat('127.0.0.1', 65_053)} && break; sleep 0.05; done`);
    await host.start();
    expect(await names()).toBe('172.18.0.2');
    expect(await inside('b', serveDns('udp'))).toBe('bound');
    expect(await inside('b', netcat('127.0.0.1', 65_053))).toBe('b 127.0.0.1');
  });
});

describe('published ports', () => {
  test('are reachable from outside and preserve the client address', async () => {
    expect(await hosts.client(netcat('10.88.0.1', 8080))).toBe('web 10.88.0.200');
    expect(await hosts.client(netcat('10.88.0.1', 8081))).toMatch(/refused/);
  });

  test('are reachable from the host at its address and at 127.0.0.1', async () => {
    expect(await host.shell(netcat('10.88.0.1', 8080))).toMatch(/^web /);
    expect(await host.shell(netcat('127.0.0.1', 8080))).toMatch(/^web /);
    expect(await host.shell(netcat('127.0.0.1', 8081))).toMatch(/^web /);
    const chosen = host.containers.get(id('web'))?.prepared.ports[2]?.hostPort ?? 0;
    expect(chosen).toBeGreaterThanOrEqual(32_768);
    expect(await host.shell(netcat('127.0.0.1', chosen))).toMatch(/^web /);
  });

  test('are reachable from containers, including the publishing one', async () => {
    expect(await inside('plain', netcat('10.88.0.1', 8080))).toMatch(/^web /);
    expect(await inside('plain', netcat('172.17.0.1', 8080))).toMatch(/^web /);
    expect(await inside('web', netcat('10.88.0.1', 8080))).toMatch(/^web /);
    expect(await inside('a', netcat('10.88.0.1', 8080))).toMatch(/^web /);
    expect(await inside('v', netcat('10.88.0.1', 8080))).toMatch(/unreachable/);
  });

  test('use the default address of their network, unless they name one', async () => {
    const options = { 'com.docker.network.bridge.host_binding_ipv4': '127.0.0.1' };
    await host.call('createLocalNetwork', { name: 'private', options });
    const { id: containerId, prepared } = await host.run({
      name: 'private',
      attachments: [{ network: 'private' }],
      publications: [
        { containerPort: 80, protocol: 'tcp', hostPort: 8090 },
        { containerPort: 80, protocol: 'tcp', hostPort: 8091, hostAddress: '0.0.0.0' },
      ],
    });
    ids.set('private', containerId);
    await serve('private', 80);
    expect(prepared.ports.map(({ hostAddress }) => hostAddress)).toEqual(['127.0.0.1', '0.0.0.0']);
    expect(await host.shell(netcat('127.0.0.1', 8090))).toMatch(/^private /);
    expect(await hosts.client(netcat(host.address, 8090))).toContain('refused');
    expect(await hosts.client(netcat(host.address, 8091))).toMatch(/^private /);
    await host.remove(containerId);
  });

  test("reject a port in use and release the container's resources", async () => {
    const attempt = host.run({
      name: 'second',
      attachments: [{ network: 'bridge' }],
      publications: [{ containerPort: 80, protocol: 'tcp', hostPort: 8080 }],
    });
    await expect(attempt).rejects.toThrow('port is already allocated');
    host.serveOnHost(process.execPath, [ECHO, '9090', 'host']);
    await host.shell(`for i in $(seq 100); do ${netcat('127.0.0.1', 9090)} && break; sleep 0.05; done`);
    const other = host.run({
      name: 'third',
      attachments: [{ network: 'bridge' }],
      publications: [{ containerPort: 80, protocol: 'tcp', hostPort: 9090 }],
    });
    await expect(other).rejects.toThrow('port is already allocated');
    const next = await host.run({ name: 'next', attachments: [{ network: 'bridge' }] });
    expect(next.prepared.interfaces[0]?.ipv4Address).toBe('172.17.0.4/16');
    await host.remove(next.id);
  });
});

describe('changes to a running container', () => {
  test('connects and disconnects networks', async () => {
    const after = await host.call('connect', { containerId: id('plain'), network: 'app' });
    expect(after.interfaces.map((item) => item.interfaceName)).toEqual(['eth0', 'eth1']);
    expect(await inside('plain', ping('172.18.0.2'))).toBe('reached');
    expect(await inside('plain', 'busybox nslookup -type=a a 127.0.0.11')).toContain('172.18.0.2');
    const left = await host.call('disconnect', { containerId: id('plain'), network: 'bridge' });
    expect(left.interfaces.map((item) => item.networkName)).toEqual(['app']);
    // The default route moved to the remaining network.
    expect(await inside('plain', ping('10.88.0.200'))).toBe('reached');
    await host.call('connect', { containerId: id('plain'), network: 'bridge' });
    await host.call('disconnect', { containerId: id('plain'), network: 'app' });
    expect(await inside('plain', ping('172.18.0.2', 1))).toBe('lost');
    expect(await inside('plain', ping('10.88.0.200'))).toBe('reached');
  });

  test('a restarted network manager keeps the ports and addresses', async () => {
    await host.crash();
    await host.start();
    expect(await hosts.client(netcat('10.88.0.1', 8080))).toBe('web 10.88.0.200');
    const attempt = host.run({
      name: 'late',
      attachments: [{ network: 'bridge' }],
      publications: [{ containerPort: 80, protocol: 'tcp', hostPort: 8080 }],
    });
    await expect(attempt).rejects.toThrow('port is already allocated');
    expect(await inside('b', 'busybox nslookup -type=a a 127.0.0.11')).toContain('172.18.0.2');
  });

  test('concurrently started containers get distinct addresses', async () => {
    const created = await Promise.all(
      Array.from({ length: 12 }, (_, index) =>
        host.run({ name: `many${String(index)}`, attachments: [{ network: 'app' }] }),
      ),
    );
    const addresses = new Set(created.map((item) => item.prepared.interfaces[0]?.ipv4Address));
    expect(addresses.size).toBe(12);
    await Promise.all(created.map((item) => host.remove(item.id)));
    expect((await host.call('stats', null)).problems).toEqual([]);
  });

  test('a container without published ports causes no reconcile pass and no mount', async () => {
    const passes = async (): Promise<number> => (await host.call('stats', null)).reconciles;
    const before = await passes();
    const mountsBefore = host.mounts();
    for (const name of ['first', 'second', 'third', 'fourth']) {
      const { id: started } = await host.run({ name, attachments: [{ network: 'app' }] });
      expect(await host.inside(started, ping('172.18.0.1'))).toBe('reached');
      expect(host.mounts()).toEqual(mountsBefore);
      await host.remove(started);
    }
    // The periodic pass runs once a minute.
    expect((await passes()) - before).toBeLessThanOrEqual(1);
  });
});
