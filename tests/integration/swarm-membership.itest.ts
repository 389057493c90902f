import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, describe, expect, test } from 'vitest';

import { must, waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Tests the unmodified docker CLI from `swarm init` to `swarm leave`. */
const fixture = new LabFixture({ hosts: 3, managers: 1, isBare: true });
const HOSTS = ['h1', 'h2', 'h3'];
const WAIT = { timeoutMs: 60_000, everyMs: 200 };
const { folder } = fixture;
let events: ChildProcess | undefined;
let eventOutput = '';

afterAll(() => {
  events?.kill();
});

const on = (host: string, ...args: string[]): Promise<string> => fixture.dockerOk(host, ...args);
const socketOf = (host: string): string => `unix://${fixture.lab.host(host).paths.dockerSocket}`;

/** Runs a `docker` command that must fail and returns its stderr. */
async function errorOf(host: string, ...args: string[]): Promise<string> {
  const { exitCode, stderr } = await fixture.docker(host, ...args);
  expect(exitCode, args.join(' ')).not.toBe(0);
  return stderr;
}

const withInput = (host: string, input: string, ...args: string[]): Promise<string> =>
  must(['docker', '--host', socketOf(host), ...args], { input, timeoutMs: 30_000 });

/** Runs the join command that `docker swarm init` or `join-token` printed. */
async function runPrintedJoin(host: string, output: string): Promise<string> {
  const command = /^\s+docker (swarm join --token \S+ \S+)$/m.exec(output)?.[1];
  expect(command, output).toBeDefined();
  return on(host, ...(command ?? '').split(' '));
}

const stateOf = (host: string): Promise<string> => on(host, 'info', '--format', '{{.Swarm.LocalNodeState}}');

async function expectClean(host: string): Promise<void> {
  expect(await stateOf(host)).toBe('inactive');
  expect(await on(host, 'ps', '--all', '--quiet')).toBe('');
  const networks = await on(host, 'network', 'ls', '--format', '{{.Name}}');
  expect(networks.split('\n').sort()).toEqual(['bridge', 'host', 'none']);
  expect(await errorOf(host, 'node', 'ls')).toContain('This node is not a swarm manager.');
}

describe('docker swarm init', () => {
  test.each([
    ['127.0.0.1', '127.0.0.1'],
    ['eth0', '10.88.0.1'],
  ])('--advertise-addr %s creates a swarm that runs services', async (advertiseAddr, address) => {
    const output = await on('h1', 'swarm', 'init', '--advertise-addr', advertiseAddr);
    expect(output).toContain(` ${address}:2377`);
    await on('h1', 'network', 'create', '--driver', 'overlay', 'front');
    const flags = ['--quiet', '--update-monitor', '1s', '--network', 'front', '--name', 'web'];
    await on('h1', 'service', 'create', ...flags, fixture.image, 'sleep', '1000');
    expect(await on('h1', 'service', 'ps', '--format', '{{.CurrentState}}', 'web')).toMatch(/^Running/);
    expect(await errorOf('h1', 'swarm', 'leave')).toContain('Use `--force` to ignore this message.');
    await on('h1', 'swarm', 'leave', '--force');
    await expectClean('h1');
  });

  test('applies settings that only the API exposes', async () => {
    const { dockerSocket } = fixture.lab.host('h1').paths;
    const curl = [
      'curl',
      '-sS',
      '--fail-with-body',
      '--unix-socket',
      dockerSocket,
      '-H',
      'Content-Type: application/json',
    ];
    const post = (path: string, body: object): Promise<string> =>
      must([...curl, '-d', JSON.stringify(body), `http://localhost${path}`], { timeoutMs: 60_000 });
    const cluster = (field: string): Promise<string> =>
      on('h1', 'info', '--format', `{{json .Swarm.Cluster.${field}}}`);
    await post('/swarm/init', {
      AdvertiseAddr: 'eth0',
      Spec: { Labels: { a: '1', b: '2' }, CAConfig: { ForceRotate: 6 } },
    });

    const profile = {
      defaultAction: 'SCMP_ACT_ALLOW',
      syscalls: [{ names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO' }],
    };
    const Privileges = { Seccomp: { Mode: 'custom', Profile: btoa(JSON.stringify(profile)) } };
    await post('/services/create', {
      Name: 'confined',
      TaskTemplate: { ContainerSpec: { Image: fixture.image, Command: ['mkdir', '/new'], Privileges } },
    });
    const logs = async (): Promise<string> =>
      (await fixture.docker('h1', 'service', 'logs', 'confined')).stderr;
    await waitUntil('mkdir is denied', async () => (await logs()).includes('not permitted'), WAIT);

    await post(`/swarm/update?version=${await cluster('Version.Index')}`, { Labels: { b: '2' } });
    await on('h1', 'swarm', 'update', '--max-snapshots', '3');
    expect(JSON.parse(await cluster('Spec'))).toMatchObject({ CAConfig: { ForceRotate: 6 } });
    expect(await cluster('Spec.Labels')).toBe('{"b":"2"}');
    await on('h1', 'swarm', 'leave', '--force');
  });

  test('rejects a join with a malformed, wrong or rotated token', async () => {
    await on('h1', 'swarm', 'init', '--advertise-addr', 'eth0');
    const rotated = await on('h1', 'swarm', 'join-token', '--quiet', 'worker');
    await on('h1', 'swarm', 'join-token', '--rotate', 'worker');
    for (const [token, message] of [
      ['SWMTKN-1-nonsense', 'invalid join token'],
      [rotated.replace(/\w+$/, (secret) => '0'.repeat(secret.length)), 'A valid join token is necessary'],
      [rotated, 'A valid join token is necessary'],
    ] as const) {
      expect(await errorOf('h2', 'swarm', 'join', '--token', token, '10.88.0.1:2377')).toContain(message);
    }
    await expectClean('h2');
    expect(await on('h1', 'node', 'ls', '--format', '{{.Hostname}}')).toBe('h1');
    await on('h1', 'swarm', 'leave', '--force');
  });

  test('rotates the root CA without restarting a task, and then rejects the old root', async () => {
    const initOutput = await on('h1', 'swarm', 'init', '--advertise-addr', 'eth0');
    await runPrintedJoin('h2', initOutput);
    const create = 'service create --detach --name idle --constraint node.role==worker --stop-signal SIGKILL';
    await on('h1', create, fixture.image, 'sleep', '999');
    await fixture.waitReplicas('h1', 'idle', '1/1');
    const [container, oldRoot] = [await on('h2', 'ps', '--quiet'), await on('h1', 'swarm', 'ca')];
    const nodeDir = (host: string): string => join(fixture.lab.host(host).paths.dataRoot, 'node');
    cpSync(nodeDir('h2'), join(folder, 'old'), { recursive: true });
    /** Returns the HTTP status of a request to renew a certificate. Without a WebSocket key, 400 means authenticated. */
    const renewalStatus = async (dir: string): Promise<string> => {
      const tls = ['-k', '--cert', join(dir, 'node.crt'), '--key', join(dir, 'node.key')];
      const upgrade = ['-H', 'Connection: Upgrade', '-H', 'Upgrade: websocket'];
      const output = ['-so', '/dev/null', '-w', '%{http_code}', '--noproxy', '*'];
      return (await fixture.client('curl', ...tls, ...upgrade, ...output, 'https://10.88.0.1:2377/ca/renew'))
        .stdout;
    };

    const output = await on('h1', 'swarm', 'ca', '--rotate');

    const root = await on('h1', 'swarm', 'ca');
    expect(root).not.toBe(oldRoot);
    expect(output).toContain(root);
    for (const host of ['h1', 'h2']) {
      expect(readFileSync(join(nodeDir(host), 'ca.crt'), 'utf8').trim()).toBe(root);
    }
    expect([await renewalStatus(join(folder, 'old')), await renewalStatus(nodeDir('h2'))]).toEqual([
      '401',
      '400',
    ]);
    expect(await on('h2', 'ps', '--quiet')).toBe(container);
    await expect(runPrintedJoin('h3', initOutput)).rejects.toThrow('remote CA does not match fingerprint');
    await runPrintedJoin('h3', await on('h1', 'swarm', 'join-token', 'worker'));
    await Promise.all(['h2', 'h3'].map((host) => on(host, 'swarm', 'leave')));
    await on('h1', 'swarm', 'leave', '--force');
  });

  test('rejects an external CA without its root, and creates no swarm', async () => {
    const flags = ['--advertise-addr', 'eth0', '--external-ca', 'protocol=cfssl,url=https://ca.example'];
    expect(await errorOf('h1', 'swarm', 'init', ...flags)).toContain('add cacert=FILE');
    await expectClean('h1');
  });
});

/** A web server on its own network that serves its config if it can read its secret. */
const stackOf = (image: string): string => `
version: "3.8"
services:
  app:
    image: ${image}
    command: sh -c "cat /run/secrets/word && exec httpd -f -p 80 -h /www"
    networks: [front]
    ports: ["8080:80"]
    secrets: [word]
    configs: [{source: text, target: /www/index.html}]
    stop_grace_period: 1s
    deploy: {replicas: 2, update_config: {parallelism: 2, order: start-first, monitor: 1s}}
networks: {front: {}}
secrets: {word: {file: ./text}}
configs: {text: {file: ./text}}
`;

/** A few tasks that stop immediately, and many that stop together a second later. */
const staggeredStack = (image: string): string => `
services:
  few: {image: "${image}", command: sleep 1000, stop_signal: SIGKILL, deploy: {replicas: 2}}
  many: {image: "${image}", command: sh -c "trap '' TERM; sleep 1000", stop_grace_period: 1s, deploy: {replicas: 10}}
`;

/** The tests run in order and share state. */
describe('hosts that are also in a Docker Swarm', () => {
  /** Holds the bridge and the ports of a Docker manager until its input is closed. */
  async function holdDockerPorts(host: string): Promise<ChildProcess> {
    const script = `net.createServer().listen(2377); net.createServer().listen(7946);
      dgram.createSocket('udp4').bind(7946, () => console.log('ready'));
      child_process.execSync('ip link add docker0 type bridge');
      process.on('exit', () => child_process.execSync('ip link del docker0'));
      process.stdin.on('end', () => process.exit()).resume();`;
    const [program = '', ...args] = fixture.lab.host(host).enter([process.execPath, '--eval', script]);
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    await once(child.stdout, 'data');
    return child;
  }

  async function release(child: ChildProcess): Promise<void> {
    child.stdin?.end();
    await once(child, 'exit');
  }

  test('choose free ports and keep them, and cannot join or restore a cluster with the VXLAN port of Docker', async () => {
    const docker = await holdDockerPorts('h2');
    try {
      const standard = await on('h1', 'swarm', 'init', '--advertise-addr', 'eth0');
      await expect(runPrintedJoin('h2', standard)).rejects.toThrow('port 4789/udp is used by Docker Swarm');
      expect(await on('h1', 'node', 'ls', '--format', '{{.Hostname}}')).toBe('h1');
      const backup = [
        join(fixture.folder, 'backup'),
        '--passphrase-file',
        join(fixture.folder, 'passphrase'),
      ];
      writeFileSync(join(fixture.folder, 'passphrase'), 'a long passphrase');
      await fixture.swarmOk('h1', 'backup', ...backup);
      await on('h1', 'swarm', 'leave', '--force');
      const { stderr } = await fixture.swarm('h2', 'restore', ...backup, '--advertise-addr', '10.88.0.2');
      expect(stderr).toMatch(/cannot restore: .* port 4789\/udp is used by Docker Swarm/);

      const output = await on('h2', 'swarm', 'init', '--advertise-addr', 'eth0');
      expect(output).toContain(' 10.88.0.2:12377');
      await runPrintedJoin('h1', output);
    } finally {
      await release(docker);
    }
    const host = fixture.lab.host('h2');
    await host.killAgent();
    await host.startAgent();
    const sockets = (): Promise<string> => must(host.enter(['ss', '-Htuln']));
    await waitUntil('the image port is open', async () => (await sockets()).includes(':17946 '), WAIT);
    expect(await sockets()).not.toMatch(/:(2377|4789|7946) /);
    expect(await fixture.swarmOk('h1', 'info')).toMatch(
      /^Ports: +14789\/udp for overlay networks \(instead of 4789\)$/m,
    );
    await on('h1', 'swarm', 'leave');
    await on('h2', 'swarm', 'leave', '--force');
  });
});

describe('a swarm over IPv6', () => {
  test('initializes on one host, and the printed join commands work', async () => {
    for (const [index, host] of HOSTS.entries()) {
      const address = `fd00:88::${String(index + 1)}/64`;
      await must(fixture.lab.host(host).enter(['ip', 'address', 'add', address, 'dev', 'eth0', 'nodad']));
    }
    const output = await on('h1', 'swarm', 'init', '--advertise-addr', 'fd00:88::1');
    expect(output).toContain('[fd00:88::1]:2377');
    expect(await runPrintedJoin('h2', output)).toBe('This node joined a swarm as a worker.');
    const manager = await runPrintedJoin('h3', await on('h1', 'swarm', 'join-token', 'manager'));
    expect(manager).toBe('This node joined a swarm as a manager.');
    expect(await errorOf('h2', 'swarm', 'init')).toContain('This node is already part of a swarm.');
    events = spawn('docker', ['--host', socketOf('h1'), 'events', '--filter', 'type=service'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    events.stdout?.setEncoding('utf8').on('data', (text: string) => {
      eventOutput += text;
    });
  });

  test('lists, labels, promotes and demotes nodes', async () => {
    const roles = async (): Promise<string[]> => {
      const format = '{{.Hostname}} {{.Status}} {{.ManagerStatus}}';
      return (await on('h1', 'node', 'ls', '--format', format)).split('\n').map((line) => line.trim());
    };
    await waitUntil('three nodes', async () => (await roles()).join().split('Ready').length === 4, WAIT);
    expect(await roles()).toEqual(['h1 Ready Leader', 'h2 Ready', 'h3 Ready Reachable']);
    await on('h1', 'node', 'update', '--label-add', 'zone=a', 'h2');
    expect(await on('h1', 'node', 'inspect', '--pretty', 'h2')).toMatch(/^ - zone=a$/m);
    expect(await on('h1', 'node', 'promote', 'h2')).toBe('Node h2 promoted to a manager in the swarm.');
    await waitUntil(
      'h2 is a manager',
      async () => (await fixture.docker('h2', 'node', 'ls')).exitCode === 0,
      WAIT,
    );
    expect(await on('h1', 'node', 'demote', 'h2')).toBe('Manager h2 demoted in the swarm.');
    await waitUntil(
      'h2 is a worker',
      async () => (await fixture.docker('h2', 'node', 'ls')).exitCode === 1,
      WAIT,
    );
    expect(await errorOf('h1', 'node', 'rm', 'h2')).toContain("is not down and can't be removed");
  });

  test('updates settings and unlocks a restarted manager', async () => {
    const token = await on('h1', 'swarm', 'join-token', '--quiet', 'worker');
    expect(await on('h1', 'swarm', 'join-token', '--rotate', '--quiet', 'worker')).not.toBe(token);
    expect(await on('h1', 'swarm', 'ca')).toMatch(/^-----BEGIN CERTIFICATE-----/);
    expect(await errorOf('h1', 'swarm', 'unlock')).toContain('swarm is not locked');

    const output = await on('h1', 'swarm', 'update', '--autolock', '--cert-expiry', '8760h');
    const key = await on('h3', 'swarm', 'unlock-key', '--quiet');
    expect(output).toContain(key);
    const keyFile = join(fixture.report.hosts[2]?.dataRoot ?? '', 'raft', 'data-key.json');
    const isWrapped = (): boolean => readFileSync(keyFile, 'utf8').includes('"isWrapped": true');
    await waitUntil('the key of h3 is removed from the disk', isWrapped, WAIT);
    await fixture.lab.host('h3').killManager();
    await waitUntil('h3 is locked', async () => (await stateOf('h3')) === 'locked', WAIT);
    expect(await errorOf('h3', 'node', 'ls')).toContain('Swarm is encrypted and needs to be unlocked');
    await withInput('h3', `${key}\n`, 'swarm', 'unlock');
    await waitUntil(
      'h3 is a manager',
      async () => (await fixture.docker('h3', 'node', 'ls')).exitCode === 0,
      WAIT,
    );
    expect(await on('h1', 'swarm', 'unlock-key', '--rotate', '--quiet')).not.toBe(key);
    await on('h1', 'swarm', 'update', '--autolock=false');
    expect((await fixture.docker('h1', 'swarm', 'unlock-key')).stderr).toContain('no unlock key is set');
  });

  test('bind-recursive controls how submounts are mounted', async () => {
    const bind = (target: string, recursive: string): string[] => [
      '--mount',
      `type=bind,source=/dev,target=/${target},readonly,bind-propagation=rprivate,bind-recursive=${recursive}`,
    ];
    const script = `awk '$5 ~ "^/[a-z]+/pts$" { print $5, substr($6, 1, 2) }' /proc/self/mountinfo; sleep 1000`;
    await on(
      'h1',
      ...['service', 'create', '--quiet', '--name', 'bound', '--stop-grace-period', '1s'],
      ...['--update-monitor', '1s'],
      ...bind('soft', 'writable'),
      ...bind('hard', 'readonly'),
      ...bind('flat', 'disabled'),
      ...[fixture.image, 'sh', '-c', script],
    );
    await waitUntil(
      'its output',
      async () => (await on('h1', 'service', 'logs', '--raw', 'bound')) !== '',
      WAIT,
    );
    const output = await on('h1', 'service', 'logs', '--raw', 'bound');
    // Some machines have stacked mounts on one path.
    const submounts = new Set(output.split('\n').filter((line) => !line.startsWith('/dev/')));
    expect([...submounts].sort()).toEqual(['/hard/pts ro', '/soft/pts rw']);
    const options =
      '{{range .Spec.TaskTemplate.ContainerSpec.Mounts}}{{json .BindOptions}}{{println}}{{end}}';
    const inspected = await on('h1', 'service', 'inspect', '--format', options, 'bound');
    expect(inspected.split('\n').map((line): unknown => JSON.parse(line))).toEqual([
      { Propagation: 'rprivate', ReadOnlyNonRecursive: true },
      { Propagation: 'rprivate', ReadOnlyForceRecursive: true },
      { Propagation: 'rprivate', NonRecursive: true },
    ]);
    await on('h1', 'service', 'rm', 'bound');
  });

  test('a stack serves its config through the routing mesh', async () => {
    writeFileSync(join(folder, 'stack.yml'), stackOf(fixture.image));
    writeFileSync(join(folder, 'text'), 'one');
    await on('h1', 'stack deploy --quiet --detach=false --compose-file', join(folder, 'stack.yml'), 'shop');
    const format = '{{.Name}} {{.Replicas}} {{.Ports}}';
    expect(await on('h1', 'stack services --format', format, 'shop')).toBe('shop_app 2/2 *:8080->80/tcp');
    const page = await fixture.client('curl', '--silent', '--max-time', '5', 'http://10.88.0.2:8080/');
    expect(page.stdout).toBe('one');
    await on('h1', 'service update --detach --label-add a=b shop_app');
    await on('h1', 'stack', 'rm', 'shop');
  });

  test('stack rm --detach=false returns for tasks that stop at different times', async () => {
    writeFileSync(join(folder, 'staggered.yml'), staggeredStack(fixture.image));
    await on('h1', 'stack', 'deploy', '--quiet', '--compose-file', join(folder, 'staggered.yml'), 'late');
    await fixture.waitReplicas('h1', 'late_few', '2/2');
    await fixture.waitReplicas('h1', 'late_many', '10/10');
    await on('h1', 'stack', 'rm', '--detach=false', 'late');
    expect(await on('h1', 'ps', '--quiet', '--filter', 'name=late_')).toBe('');
    const remaining = async (): Promise<string> => on('h1', 'ps', '--all', '--quiet');
    await waitUntil('its containers are gone', async () => (await remaining()) === '', WAIT);
  });

  test('docker events reported the create, update and remove of a service', async () => {
    const actionsOf = (name: string): string[] =>
      [...eventOutput.matchAll(/ service (\w+) \w+ \((.*)\)/g)]
        .filter(([, , attributes]) => attributes?.includes(`name=${name}`))
        .map(([, action]) => action ?? '');
    await waitUntil('the last event', () => actionsOf('shop_app').at(-1) === 'remove', WAIT);
    expect(actionsOf('shop_app').at(0)).toBe('create');
    expect(actionsOf('shop_app')).toContain('update');
    expect(actionsOf('shop_app').filter((action) => action === 'remove')).toHaveLength(1);
  });

  test('a worker and both managers leave, and no host has leftovers', async () => {
    expect(await on('h2', 'swarm', 'leave')).toBe('Node left the swarm.');
    const down = ['node', 'inspect', '--format', '{{.Status.State}}', 'h2'];
    await waitUntil('h2 is down', async () => (await on('h1', ...down)) === 'down', WAIT);
    expect(await on('h1', 'node', 'rm', 'h2')).toBe('h2');
    expect(await errorOf('h3', 'swarm', 'leave')).toContain('Use `--force` to suppress this message.');
    await on('h3', 'swarm', 'leave', '--force');
    await on('h1', 'swarm', 'leave', '--force');
    for (const host of HOSTS) {
      await expectClean(host);
    }
  });
});
