import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test, vi } from 'vitest';

import { must, mustCall, run } from '@skep/lab';

import { runningContainers } from './cluster-view.ts';
import { LabFixture } from './lab-fixture.ts';

/**
 * Tries every network path between projects on a real cluster. Each test builds on the one before. A path counts as closed
 * only if the same request works from a client that may use it.
 */
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });
vi.setConfig({ testTimeout: 240_000 });
const EVENTUALLY = { timeout: 90_000, interval: 500 };

/** Each project has a server on h1 with a published port of each kind, and a client on each host. */
const PORTS = { red: 8100, default: 8200 } as const;
type Project = keyof typeof PORTS;
const NODES = { h1: ['10.88.0.1', 'fd00:88::1'], h2: ['10.88.0.2', 'fd00:88::2'] } as const;
type HostName = keyof typeof NODES;

const named = (project: string, name: string): string =>
  project === 'default' ? name : `${project}--${name}`;
const api = (method: string, path: string, body?: object): Promise<unknown> =>
  mustCall(fixture.lab.host('h1').paths.apiSocket, { method, path: `/api/v1${path}`, ...(body && { body }) });

async function createService(name: string, flags: string, script = 'exec sleep 9999'): Promise<void> {
  const common = '--detach --no-resolve-image --stop-signal KILL';
  await fixture.dockerOk(
    'h1',
    `service create --name ${name} ${common} ${flags}`,
    fixture.image,
    'sh',
    '-c',
    script,
  );
}

async function untilRunning(service: string, count: number): Promise<void> {
  const label = `com.docker.swarm.service.name=${service}`;
  await vi.waitFor(
    async () => expect(await runningContainers(fixture.lab.hosts, label)).toHaveLength(count),
    EVENTUALLY,
  );
}

interface Container {
  readonly host: HostName;
  readonly id: string;
  readonly networks: Readonly<Record<string, { IPAddress: string; GlobalIPv6Address: string }>>;
}

async function containerOf(host: HostName, service: string): Promise<Container> {
  const { paths } = fixture.lab.host(host);
  const [task] = await runningContainers(
    [fixture.lab.host(host)],
    `com.docker.swarm.service.name=${service}`,
  );
  const id = task?.id ?? service;
  const { NetworkSettings } = (await mustCall(paths.dockerSocket, {
    method: 'GET',
    path: `/containers/${id}/json`,
  })) as {
    NetworkSettings: { Networks: Container['networks'] };
  };
  return { host, id, networks: NetworkSettings.Networks };
}

/** Shell commands by the name of a path. A command succeeds if it reaches the server. */
type Paths = Readonly<Record<string, string>>;

const get = (address: string, port = 80, options = ''): string =>
  `wget -Y off -qO- ${options} http://${address.includes(':') ? `[${address}]` : address}:${String(port)}/ | grep -q served`;

/** Returns the names of the paths that work. */
async function openPaths(
  from: Container | HostName,
  paths: Paths,
  timeoutSeconds: number,
): Promise<string[]> {
  const attempts = Object.entries(paths).map(
    ([name, command]) => `(timeout ${String(timeoutSeconds)} ${command} && echo '${name}') 2>/dev/null &`,
  );
  const script = ['sh', '-c', `${attempts.join('\n')}\nwait`];
  const output =
    typeof from === 'string'
      ? await must(fixture.lab.host(from).enter(['busybox', ...script]))
      : await fixture.dockerOk(from.host, 'exec', from.id, ...script);
  return output.split('\n').filter(Boolean).sort();
}

const expectOpen = (from: Container | HostName, paths: Paths): Promise<void> =>
  vi.waitFor(
    async () => expect(await openPaths(from, paths, 8)).toEqual(Object.keys(paths).sort()),
    EVENTUALLY,
  );
const expectClosed = async (from: Container, paths: Paths): Promise<void> =>
  expect(await openPaths(from, paths, 3), `from ${from.id} on ${from.host}`).toEqual([]);

async function overlayPaths(project: Project): Promise<Paths> {
  const [service, network] = [named(project, 'server'), named(project, 'net')];
  const { IPAddress = '', GlobalIPv6Address = '' } =
    (await containerOf('h1', service)).networks[network] ?? {};
  const format = '{{range .Endpoint.VirtualIPs}}{{println .Addr}}{{end}}';
  const vips = (await fixture.dockerOk('h1', 'service inspect --format', format, service)).split(/\/\d+\s*/);
  const vip = vips.find((each) => each.startsWith(IPAddress.replace(/\d+$/, ''))) ?? '';
  const resolves = (name: string, type: string, answer: string): string =>
    `nslookup -type=${type} ${name} 127.0.0.11 | grep -qF '${answer}'`;
  const reverse = `${IPAddress.split('.').reverse().join('.')}.in-addr.arpa`;
  return {
    'task address': get(IPAddress),
    'task address, IPv6': get(GlobalIPv6Address),
    VIP: get(vip),
    ping: `ping -c 1 ${IPAddress} >/dev/null`,
    'DNS name': resolves(`${service}.${network}.`, 'a', vip),
    'DNS name, IPv6': resolves(`tasks.${service}.${network}.`, 'aaaa', GlobalIPv6Address),
    'DNS tasks': resolves(`tasks.${service}.${network}.`, 'a', IPAddress),
    'DNS reverse': resolves(reverse, 'ptr', `${service}.1.`),
  };
}

async function publishedPaths(project: Project): Promise<Paths> {
  const port = PORTS[project];
  const { id } = await containerOf('h1', named(project, 'server'));
  const dynamic = Number(/:(\d+)$/m.exec(await fixture.dockerOk('h1', 'port', id, '81'))?.[1]);
  const domain = `--header 'Host: ${project}.test'`;
  return Object.fromEntries([
    ...Object.entries(NODES).flatMap(([host, [ipv4, ipv6]]) => [
      [`mesh on ${host}`, get(ipv4, port)],
      [`mesh on ${host}, IPv6`, get(ipv6, port)],
      [`proxy on ${host}`, get(ipv4, 80, domain)],
    ]),
    ['host port', get(NODES.h1[0], port + 1)],
    ['host port, IPv6', get(NODES.h1[1], port + 1)],
    ['dynamic host port', get(NODES.h1[0], dynamic)],
  ]) as Paths;
}

/** The same ports at the address of the client's gateway, which is its own node. */
function gatewayPaths(project: Project): Paths {
  const gateway = `$(ip route | awk '/^default/ { print $3 }')`;
  const domain = `--header 'Host: ${project}.test'`;
  return {
    'mesh at the gateway': get(gateway, PORTS[project]),
    'proxy at the gateway': get(gateway, 80, domain),
  };
}

const clientsOf = (project: string): Promise<Container[]> =>
  Promise.all((['h1', 'h2'] as const).map((host) => containerOf(host, named(project, 'client'))));

const SERVE =
  'mkdir -p /tmp/w; echo served >/tmp/w/index.html; httpd -p 81 -h /tmp/w; exec httpd -f -h /tmp/w';

test('three projects run their services', async () => {
  for (const [host, [, ipv6]] of Object.entries(NODES)) {
    await must(fixture.lab.host(host).enter(['ip', 'address', 'add', `${ipv6}/64`, 'dev', 'eth0', 'nodad']));
    // Otherwise the agent would notice the address within a minute.
    await fixture.lab.host(host).killAgent();
    await fixture.lab.host(host).startAgent();
  }
  await fixture.lab.waitReady(2);
  await fixture.swarmOk('h1', 'update --publish-ipv6 true');
  await api('POST', '/projects', { name: 'red' });
  await api('POST', '/projects', { name: 'blue' });
  const onFirst = '--constraint node.hostname==h1';
  for (const project of ['red', 'blue', 'default']) {
    await fixture.dockerOk('h1', 'network create --driver overlay --ipv6', named(project, 'net'));
    await createService(named(project, 'client'), `--mode global --network ${named(project, 'net')}`);
  }
  for (const [project, port] of Object.entries(PORTS)) {
    const ports = `-p ${String(port)}:80 -p mode=host,published=${String(port + 1)},target=80 -p mode=host,target=81`;
    const domain = `-l skep.domain=${project}.test -l skep.domain.port=80 -l skep.domain.certificate=none`;
    await createService(
      named(project, 'server'),
      `${onFirst} --network ${named(project, 'net')} ${ports} ${domain}`,
      SERVE,
    );
  }
  await createService('red--bare', onFirst, SERVE);
  await fixture.dockerOk(
    'h1',
    'run --detach --name alone -p 8300:80 --stop-signal KILL',
    fixture.image,
    'sh',
    '-c',
    SERVE,
  );
  for (const service of ['red--server', 'server', 'red--bare']) {
    await untilRunning(service, 1);
  }
  for (const service of ['red--client', 'blue--client', 'client']) {
    await untilRunning(service, 2);
  }
});

test.each([
  ['red', ['blue', 'default']],
  ['default', ['red']],
] as const)('only the project %s reaches its server', async (project, others) => {
  const paths = {
    ...(await overlayPaths(project)),
    ...(await publishedPaths(project)),
    ...gatewayPaths(project),
  };
  await Promise.all((await clientsOf(project)).map((client) => expectOpen(client, paths)));
  const strangers = (await Promise.all(others.map(clientsOf))).flat();
  const onBridge = await containerOf('h1', project === 'red' ? 'alone' : 'red--bare');
  await Promise.all([...strangers, onBridge].map((client) => expectClosed(client, paths)));
});

test('the ingress network, the default bridge and standalone containers are no way around', async () => {
  const [red, plain] = [await containerOf('h1', 'red--server'), await containerOf('h1', 'server')];
  const [bare, alone] = [await containerOf('h1', 'red--bare'), await containerOf('h1', 'alone')];
  const pathsTo = (server: Container, onBridge: Container): Paths => ({
    ingress: get(server.networks['ingress']?.IPAddress ?? ''),
    bridge: get(onBridge.networks['bridge']?.IPAddress ?? ''),
  });
  const toDefault = { ...pathsTo(plain, alone), 'published port': get(NODES.h1[0], 8300) };
  await Promise.all([expectOpen('h1', pathsTo(red, bare)), expectOpen('h1', toDefault)]);
  await Promise.all([
    ...[plain, alone].map((client) => expectClosed(client, pathsTo(red, bare))),
    ...[red, bare, ...(await clientsOf('red'))].map((client) => expectClosed(client, toDefault)),
  ]);
});

test('outside clients reach every project, and short names resolve inside one', async () => {
  for (const request of [[`${NODES.h2[0]}:8100`], ['-H', 'Host: red.test', NODES.h2[0]]]) {
    expect((await fixture.client('curl', '--noproxy', '*', '-s', ...request)).stdout).toBe('served\n');
  }
  await expectOpen(await containerOf('h2', 'red--client'), {
    name: get('server'),
    tasks: get('tasks.server'),
  });
});

test('allow-projects opens the published ports and domains to one project, without a restart', async () => {
  const before = await runningContainers(fixture.lab.hosts);
  await fixture.swarmOk('h1', 'service update --detach --network-allow-projects blue red--server');
  const paths = await publishedPaths('red');
  await Promise.all((await clientsOf('blue')).map((client) => expectOpen(client, paths)));
  await Promise.all([
    expectClosed(await containerOf('h2', 'client'), paths),
    expectClosed(await containerOf('h2', 'blue--client'), await overlayPaths('red')),
  ]);
  expect(await runningContainers(fixture.lab.hosts)).toEqual(before);
});

test('a shared network connects two projects, unless a policy denies it', async () => {
  await api('PUT', '/projects/red/shares/network/red--net', { projects: ['blue'] });
  await createService('blue--guest', '--network red--net --constraint node.hostname==h2');
  await untilRunning('blue--guest', 1);
  const [guest, paths] = [await containerOf('h2', 'blue--guest'), { VIP: get('red--server') }];
  await expectOpen(guest, paths);
  await fixture.dockerOk('h1', 'service update --detach --label-add skep.network.allow-from=* red--server');
  await vi.waitFor(() => expectClosed(guest, paths), EVENTUALLY);
  await expectOpen(await containerOf('h2', 'red--client'), paths);
  await fixture.dockerOk(
    'h1',
    'service update --detach --label-add skep.network.allow-from=blue/guest:80 red--server',
  );
  await expectOpen(guest, paths);
});

function stack(verb: string, allowFrom: string): Promise<string> {
  const common = { image: fixture.image, stop_signal: 'KILL' };
  const on = (host: string) => ({
    placement: { constraints: [`node.hostname==${host}`] },
    update_config: { monitor: '1s' },
  });
  const services = {
    db: {
      ...common,
      command: ['sh', '-c', `nc -ll -p 7000 -e cat & ${SERVE}`],
      healthcheck: { test: 'wget -qO- db', interval: '1s', start_period: '30s', start_interval: '500ms' },
      deploy: on('h1'),
      'x-skep': { network: { 'allow-from': [allowFrom], 'allow-to': 'none' } },
    },
    web: { ...common, command: ['sleep', '9999'], deploy: on('h2') },
  };
  const file = join(fixture.folder, 'shop.yml');
  writeFileSync(file, JSON.stringify({ services }));
  return fixture.swarmOk('h1', `stack ${verb} -c`, file, 'shop');
}

test('a removed rule ends a connection on the fast path, and no task restarts', async () => {
  await stack('deploy', 'web');
  const before = await runningContainers(fixture.lab.hosts);
  const web = await containerOf('h2', 'shop_web');
  const script = 'while echo line; do usleep 20000; done | nc tasks.db 7000 >/tmp/echoed; echo ended';
  const connection = fixture.dockerOk('h2', 'exec', web.id, 'sh', '-c', script);
  await expectOpen(web, { echo: 'grep -q line /tmp/echoed' });
  expect(await stack('plan', 'web:80')).toMatch(/network\.allow-from.*web:80/);
  await stack('deploy --detach', 'web:80');
  expect(await connection).toBe('ended');
  await expectOpen(web, { http: get('db') });
  expect(await runningContainers(fixture.lab.hosts)).toEqual(before);
});

test('denied connections are counted, and swarm why names the rule', async () => {
  const [web, db] = [await containerOf('h2', 'shop_web'), await containerOf('h1', 'shop_db')];
  await vi.waitFor(async () => {
    await Promise.all([
      expectClosed(web, { http: get('db', 81) }),
      expectClosed(db, { outside: get(fixture.report.client.ip) }),
    ]);
    const { stdout } = await fixture.swarm('h1', 'why shop_db');
    expect(stdout).toContain('skep.network.allow-from denied connections from shop_web to port 81/tcp');
    expect(stdout).toContain('skep.network.allow-to denied connections from shop_db to port 80/tcp');
  }, EVENTUALLY);
  expect((await fixture.swarm('h1', 'why shop_web')).stdout).toContain('add shop_web:81');
  const metrics = await run([
    'curl',
    '-s',
    '--unix-socket',
    fixture.lab.host('h1').paths.apiSocket,
    'http://skep/metrics',
  ]);
  expect(metrics.stdout).toMatch(/^skep_task_denied_connections_total\{service="shop_db".*\} [1-9]/m);
});

test('the rules hold while swarmd is stopped, and after it has started', async () => {
  const host = fixture.lab.host('h2');
  const { id } = await containerOf('h2', 'client');
  const pid = await fixture.dockerOk('h2', 'inspect --format {{.State.Pid}}', id);
  const reaches = async (port: number): Promise<boolean> =>
    (
      await run(
        host.enter([
          'nsenter',
          `--net=/proc/${pid}/ns/net`,
          'timeout',
          '8',
          'busybox',
          'sh',
          '-c',
          get(NODES.h2[0], port),
        ]),
      )
    ).exitCode === 0;
  await host.killAgent();
  expect([await reaches(PORTS.default), await reaches(PORTS.red)]).toEqual([true, false]);
  await host.startAgent();
  expect([await reaches(PORTS.default), await reaches(PORTS.red)]).toEqual([true, false]);
});
