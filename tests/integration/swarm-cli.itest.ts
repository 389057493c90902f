import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, test } from 'vitest';

import { run, waitUntil, type CommandResult } from '@skep/lab';

import { describeDeployOutcomes } from './deploy-outcomes.ts';
import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

/** Tests the swarm CLI against a real manager: waiting for convergence, subcommands and exit codes. */
const fixture = new LabFixture({ hosts: 2, managers: 1 });
const { folder } = fixture;

const swarm = (...args: string[]): Promise<CommandResult> => fixture.swarm('h1', ...args);
const swarmOk = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
/** Runs the CLI with standard input. */
const swarmWith = (input: string, ...args: string[]): Promise<CommandResult> =>
  run([SWARM_CLI, '--host', `unix://${fixture.lab.host('h1').paths.apiSocket}`, ...args], {
    input,
    timeoutMs: 60_000,
  });
const create = (name: string, flags: readonly string[], script: string): Promise<CommandResult> =>
  swarm('service', 'create', '--name', name, ...flags, fixture.image, 'sh', '-c', script);
const lastLine = ({ stderr }: CommandResult): string => stderr.trimEnd().split('\n').at(-1) ?? '';
const file = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};
const stackFile = (name: string, command: string): string =>
  file(
    name,
    `services:
  web:
    image: ${fixture.image}
    command: ['sh', '-c', '${command}']
    stop_grace_period: 1s
    deploy:
      restart_policy: { delay: 100ms }
      update_config: { failure_action: rollback, monitor: 3s }
      rollback_config: { monitor: 1s }
`,
  );

describeDeployOutcomes(fixture, file);

describe.concurrent('waiting for convergence', () => {
  test('reports a rolled-back update with its reason and exit code 6', async () => {
    const policy = ['--update-failure-action', 'rollback', '--update-monitor', '3s'];
    const shortTimeouts = ['--rollback-monitor', '1s', '--stop-grace-period', '1s'];
    const created = await create('back', [...policy, ...shortTimeouts], 'sleep 1000');
    expect(created, created.stderr).toMatchObject({ exitCode: 0 });
    const updated = await swarm('service', 'update', '--args', 'sh -c "exit 7"', 'back');
    expect(updated, updated.stderr).toMatchObject({ exitCode: 6 });
    expect(lastLine(updated)).toMatch(
      /^error: service back: The last update was rolled back\. .*exited with code 7/,
    );
    expect(
      await swarmOk('service', 'inspect', '--format', '{{.Spec.Task.Container.Args}}', 'back'),
    ).toContain('sleep 1000');
  });

  test('reports a rolled-back deploy with its reason and exit code 6', async () => {
    await swarmOk('stack', 'deploy', '-c', stackFile('good.yaml', 'sleep 1000'), 'shop');
    const bad = stackFile('bad.yaml', 'exit 9');
    expect(await swarmOk('stack', 'diff', '-c', bad, 'shop')).toMatch(/~ update service shop_web\n.*exit 9/s);
    const deployed = await swarm('stack', 'deploy', '-c', bad, 'shop');
    expect(deployed, deployed.stderr).toMatchObject({ exitCode: 6 });
    expect(lastLine(deployed)).toMatch(/^error: service shop_web: .*rolled back\. .*exited with code 9/);
  });

  test.for([0, 3])('reports a crash loop with exit code %i', async (code, { onTestFinished }) => {
    const name = `ends-${String(code)}`;
    onTestFinished(async () => {
      await swarm('service', 'rm', name);
    });
    const created = await create(
      name,
      ['--restart-delay', '100ms'],
      `echo tired of ${name}; exit ${String(code)}`,
    );
    expect(created, created.stderr).toMatchObject({ exitCode: 6 });
    const loop = new RegExp(`${name}\\b.* Exited \\d+ times since .*with code ${String(code)}`);
    expect(lastLine(created)).toMatch(loop);
    expect(created.stderr).toContain(`  tired of ${name}\n`);
    const [tasks, services, doctor] = await Promise.all([
      swarmOk('service', 'ps', name),
      swarmOk('service', 'ls'),
      swarm('doctor'),
    ]);
    expect(tasks).toMatch(loop);
    expect(tasks).toContain(`tired of ${name}`);
    expect(services).toMatch(loop);
    expect(doctor).toMatchObject({ exitCode: 1 });
    expect(doctor.stdout).toMatch(loop);
    expect(doctor.stdout).toContain(`tired of ${name}`);
  });

  test('stops after --timeout and reports what is missing', async () => {
    const created = await create(
      'nowhere',
      ['--timeout', '2s', '--constraint', 'node.labels.a==b'],
      'sleep 9',
    );
    expect(created, created.stderr).toMatchObject({ exitCode: 9 });
    expect(lastLine(created)).toMatch(
      /^error: service nowhere: timed out after 2s: 0\/1 running .*No node satisfies the constraint node\.labels\.a==b/,
    );
    // The wait begins when the service exists. Before that, the CLIs of all concurrent tests compete to start.
    const endedAtMs = Date.now();
    const createdAtMs = Number(
      await swarmOk('service', 'inspect', '--format', '{{.CreatedAtMs}}', 'nowhere'),
    );
    expect(endedAtMs - createdAtMs).toBeGreaterThanOrEqual(2_000);
    expect(endedAtMs - createdAtMs).toBeLessThan(20_000);
    await swarmOk('service', 'rm', 'nowhere');
  });

  test('succeeds when all tasks of a job have completed', async () => {
    const created = await create('job', ['--mode', 'replicated-job', '--replicas', '2'], 'exit 0');
    expect(created, created.stderr).toMatchObject({ exitCode: 0 });
    expect(created.stderr).toContain('2/2 completed');
    expect(lastLine(created)).toMatch(/^deployment \w+: live$/);
  });
});

describe('service revisions', () => {
  test('rollback accepts a revision number or ID', async () => {
    await swarmOk('service', 'update', '--env-add', 'LEVEL=2', 'back');
    let versions: string[][] = [];
    await waitUntil(
      'the history has the update',
      async () => {
        const format = '{{.Number}} {{.RevisionId}} {{json .Spec.Task.Container.Env}}';
        const list = await swarmOk('service', 'history', '--format', format, 'back');
        versions = list.split('\n').map((line) => line.split(' '));
        return versions[0]?.[2]?.includes('LEVEL=2') === true;
      },
      { timeoutMs: 15_000, everyMs: 500 },
    );
    expect(versions.at(-1)?.[0]).toBe('1');
    expect(await swarmOk('service', 'history', 'back')).toMatch(/^NUMBER .*\n.* live/);
    const env = (): Promise<string> =>
      swarmOk('service', 'inspect', '--format', '{{json .Spec.Task.Container}}', 'back');
    expect(await env()).toContain('LEVEL=2');
    await swarmOk('service', 'rollback', '--revision', '1', 'back');
    expect(await env()).not.toContain('LEVEL=2');
    await swarmOk('service', 'rollback', '--revision', versions[0]?.[1] ?? '', 'back');
    expect(await env()).toContain('LEVEL=2');
  });
});

describe('subcommands', () => {
  test('node drain moves tasks away, and node activate makes the node active again', async () => {
    await swarmOk('service', 'scale', 'back=4');
    const running = (): Promise<string> =>
      swarmOk('node', 'ps', '--filter', 'desired-state=running', '--format', '{{.Name}}', 'h2');
    expect(await running()).toMatch(/^back\.\d$/m);
    expect(await swarmOk('node', 'drain', 'h2')).toBe('h2 drained');
    expect(await running()).toBe('');
    expect(await swarmOk('node', 'ls', '--format', '{{.Hostname}} {{.Availability}}')).toContain('h2 drain');
    await swarmOk('node', 'activate', 'h2');
    expect(await swarmOk('node', 'list', '--format', '{{.Hostname}} {{.Availability}}')).toContain(
      'h2 active',
    );
    const tasks = await swarmOk('ps', '--format', '{{.Name}} {{.DesiredState}}', 'back');
    expect(tasks).toContain('back.4 Running');
    expect(await swarmOk('ps')).toContain('back.4');
  });

  test("creates and removes users and tokens, and enforces a token's role", async () => {
    const created = await swarmWith('correct horse battery\n', 'user', 'create', '--role', 'operator', 'ada');
    expect(created, created.stderr).toMatchObject({ exitCode: 0, stdout: 'ada\n' });
    expect(await swarmOk('user', 'ls', '--format', '{{.Name}} {{.Role}}')).toContain('ada operator');
    const token = await swarmOk('token', 'create', '--role', 'viewer', '--days', '1', 'ci');
    const ca = file('ca.pem', `${await swarmOk('ca')}\n`);
    const remote = (...args: string[]): Promise<CommandResult> =>
      fixture.client(
        SWARM_CLI,
        '--host',
        'https://10.88.0.1:8377',
        '--ca-file',
        ca,
        '--token',
        token,
        ...args,
      );
    const services = await remote('service', 'ls', '--format', '{{.Name}}');
    expect(services, services.stderr).toMatchObject({ exitCode: 0 });
    expect(services.stdout).toContain('back\n');
    expect(await remote('service', 'scale', 'back=1')).toMatchObject({ exitCode: 7 });
    const listed = await swarmOk('token', 'ls', '--format', '{{.ID}} {{.Name}}');
    const id = /^(\S+) ci$/m.exec(listed)?.[1] ?? '';
    await swarmOk('token', 'rm', id);
    expect(await remote('service', 'ls')).toMatchObject({ exitCode: 7 });
    await swarmOk('user', 'rm', 'ada');
    expect(await swarmOk('user', 'ls', '--quiet')).not.toContain('ada');
  });

  test('the command suggested by a permission error grants the permission to deployers', async () => {
    const token = await swarmOk('token', 'create', '--role', 'deployer', '--days', '1', 'cd');
    const ca = file('ca.pem', `${await swarmOk('ca')}\n`);
    const deploy = (): Promise<CommandResult> =>
      fixture.client(
        SWARM_CLI,
        ...['--host', 'https://10.88.0.1:8377', '--ca-file', ca, '--token', token],
        ...[
          'service',
          'create',
          '--name',
          'reader',
          '--mount',
          'type=bind,source=/etc,target=/host,readonly',
        ],
        ...[fixture.image, 'sleep', '1000'],
      );
    expect(await swarmOk('info')).toContain('host permissions of deployers: none');
    const rejected = await deploy();
    expect(rejected).toMatchObject({ exitCode: 7 });
    const [, remedy = ''] =
      /^error: reader mounts host path \/etc, .*"swarm (.*)"$/m.exec(rejected.stderr) ?? [];
    expect(remedy, rejected.stderr).toBe('update --deployer-permissions host.paths');
    await swarmOk(...remedy.split(' '));
    const created = await deploy();
    expect(created, created.stderr).toMatchObject({ exitCode: 0 });
    expect(await swarmOk('info', '--format', '{{.DeployerPermissions}}')).toContain('host.paths');
    await swarmOk('service', 'rm', '--detach', 'reader');
  });

  test('manages volumes and images', async () => {
    expect(await swarmOk('volume', 'create', '--label', 'a=b', 'data')).toBe('data');
    expect(await swarmOk('volume', 'ls', '--quiet')).toContain('data');
    expect(await swarmOk('volume', 'inspect', '--format', '{{.Labels.a}}', 'data')).toBe('b');
    await swarmOk('volume', 'rm', 'data');
    expect(await swarm('volume', 'inspect', 'data')).toMatchObject({ exitCode: 3 });
    await fixture.dockerOk('h2', 'volume', 'create', 'remote');
    expect(await swarmOk('volume', 'ls')).toMatch(/^remote +h2 +local/m);
    await swarmOk('volume', 'rm', '--node', 'h2', 'remote');
    expect(await fixture.dockerOk('h2', 'volume', 'ls', '--quiet')).not.toContain('remote');
    const image = fixture.image.replace('/skep/sample:', '/skep/pulled:');
    for (const verb of [['tag', fixture.image], ['push'], ['image', 'rm']]) {
      await fixture.dockerOk('h1', ...verb, image);
    }
    expect(await swarmOk('image', 'pull', image)).toBe(image);
    expect(await swarmOk('image', 'ls', '--format', '{{.Reference}}')).toContain(image);
    await swarmOk('image', 'rm', image);
    expect(await swarmOk('image', 'ls', '--format', '{{.Reference}}')).not.toContain(image);
    expect((await swarm('image', 'pull', image.replace('pulled', 'nothing'))).exitCode).toBeGreaterThan(1);
  });

  test('lists a local-only image, copies it to another node and detects an ambiguous tag', async () => {
    const commitImage = async (host: string, mark: string): Promise<void> => {
      const id = await fixture.dockerOk(host, 'create', '--label', `mark=${mark}`, fixture.image, 'true');
      await fixture.dockerOk(host, 'commit', id, 'made:1');
      await fixture.dockerOk(host, 'rm', id);
    };
    const markOn = (host: string): Promise<string> =>
      fixture.dockerOk(host, 'image', 'inspect', '--format', '{{.Config.Labels.mark}}', 'made:1');
    const imageLocations = (): Promise<string> =>
      swarmOk('image', 'ls', '--format', '{{.Nodes}}|{{.Registry}}|{{.Ambiguous}}', 'made');
    await commitImage('h2', 'second');
    expect(await imageLocations()).toBe('h2|no|');
    expect(await swarmOk('image', 'push', '--all-nodes', 'made:1')).toBe('made:1');
    expect(await markOn('h1')).toBe('second');
    expect(await imageLocations()).toBe('h1, h2|no|');
    await commitImage('h1', 'first');
    const rejected = await swarm('image', 'push', '--node', 'h2', 'made:1');
    expect(rejected).toMatchObject({ exitCode: 6 });
    expect(rejected.stderr).toMatch(
      /different images on different nodes: .* on h1; .* on h2\. .*--from NODE/,
    );
    await swarmOk('image', 'push', '--from', 'h1', '--node', 'h2', 'made:1');
    expect(await markOn('h2')).toBe('first');
    const registry = fixture.image.replace('/skep/sample:', '/skep/nothing:');
    expect((await swarm('image', 'push', '--all-nodes', registry)).stderr).toContain('use docker push');
  });

  test('a service that was pinned before a push keeps its image, and runs on another node', async () => {
    const image = fixture.image.replace('/skep/sample:', '/skep/pinned:');
    const id = await fixture.dockerOk('h1', 'create', fixture.image, 'sleep', '600');
    await fixture.dockerOk('h1', 'commit', id, image);
    await fixture.dockerOk('h1', 'rm', id);
    const flags = ['--replicas=0', '--constraint=node.hostname==h2', '--stop-signal=KILL'];
    await fixture.dockerOk('h1', 'service', 'create', '--detach', '--name=pinned', ...flags, image);
    const [pushed = ''] = /sha256:\w+/.exec(await fixture.dockerOk('h1', 'push', image)) ?? [];
    expect(await fixture.dockerOk('h1', 'service', 'inspect', 'pinned')).not.toContain(pushed);
    await fixture.dockerOk('h1', 'pull', image);
    await expect(fixture.dockerOk('h1', 'rmi', image)).rejects.toThrow('service pinned needs');
    await swarmOk('service', 'scale', 'pinned=1');
    await fixture.dockerOk('h2', 'image', 'inspect', `${image}@${pushed}`);
    await swarmOk('service', 'rm', 'pinned');
  });

  test('version shows both sides', async () => {
    expect(await swarmOk('version')).toMatch(/^Client: (\S+)\nServer: \1 \(h1\)$/);
  });
});

describe('invalid command lines', () => {
  test.each([
    [2, ['service', 'ls', '--format', 'xml']],
    [2, ['service', 'create']],
    [2, ['service', 'ls', '--nonsense']],
    [3, ['service', 'ps', 'nothing']],
    [3, ['stack', 'deploy', '-c', '/nowhere/compose.yaml', 'shop']],
    [2, ['service', 'create', '--env-file', '/nowhere/env', 'nginx']],
  ])('exits with code %i: %j', async (exitCode, args) => {
    expect(await swarmWith('', ...args)).toMatchObject({ exitCode });
  });
});

describe('files next to a Compose file', () => {
  const pathOf = (name: string): string => join(folder, 'site', name);
  const text = (): string => `
services:
  web:
    image: ${fixture.image}
    command: [/start.sh]
    stop_grace_period: 1s
    volumes:
      - ./nginx.conf:/etc/nginx/nginx.conf
      - ./conf.d:/etc/ssl:ro
      - ./start.sh:/start.sh:ro
    environment: { MODE: test }
    secrets: [word]
    configs: [task, made]
    deploy: { replicas: 0, placement: { constraints: [node.hostname == h2] } }
secrets:
  word: { content: hunter2 }
configs:
  task:
    template_driver: golang
    content: '{{.Node.Hostname}}-{{.Task.Slot}} {{env "MODE"}} {{secret "word"}}'
  made: { external: true }
`;

  test("are copied to the task's node, where templates are rendered", async () => {
    mkdirSync(pathOf('conf.d'), { recursive: true });
    writeFileSync(pathOf('compose.yaml'), text());
    writeFileSync(pathOf('nginx.conf'), 'events {}\n');
    writeFileSync(pathOf('conf.d/site.conf'), 'server {}\n');
    writeFileSync(pathOf('start.sh'), '#!/bin/sh\ncat /etc/nginx/nginx.conf\nexec sleep 1000\n', {
      mode: 0o755,
    });
    const created = file('made.tmpl', '{{if eq .Task.Slot "1"}}first{{end}}\n');
    await fixture.dockerOk('h1', 'config', 'create', '--template-driver', 'golang', 'made', created);
    const deploy = (): Promise<CommandResult> =>
      swarm('stack', 'deploy', '-c', pathOf('compose.yaml'), 'site');
    const first = await deploy();
    expect(first, first.stderr).toMatchObject({ exitCode: 0 });
    expect(first.stderr).toMatch(/compose\.yaml:8:9: warning: .*nginx\.conf is copied into the stack/);
    writeFileSync(pathOf('nginx.conf'), 'events { changed }\n');
    expect((await deploy()).stdout).toContain('replace config site_nginx.conf');
    rmSync(join(folder, 'site'), { recursive: true });
    await swarmOk('service', 'scale', 'site_web=1');
    const script =
      'cat /etc/nginx/nginx.conf; ls /etc/ssl; touch /etc/ssl/new || echo read-only; cat /made /task';
    expect(await swarmOk('exec', 'site_web', 'sh', '-c', script)).toBe(
      'events { changed }\nsite.conf\nread-only\nfirst\nh2-1 test hunter2',
    );
    await swarmOk('stack', 'rm', 'site');
  });
});

describe('a Compose file with a build section', () => {
  const pathOf = (name: string): string => join(folder, 'built', name);
  const deploy = (...flags: string[]): Promise<CommandResult> =>
    swarm('stack', 'deploy', ...flags, '-c', pathOf('compose.yaml'), 'built');
  const image = (): Promise<string> =>
    swarmOk('service', 'inspect', '--format', '{{.Spec.Task.Container.Image}}', 'built_web');

  test('builds the image, redeploys only on changes and rolls back to the earlier image', async () => {
    mkdirSync(pathOf('web'), { recursive: true });
    writeFileSync(pathOf('web/Dockerfile'), `FROM ${fixture.image}\nCOPY page /page\nRUN test -e /page\n`);
    writeFileSync(pathOf('web/page'), 'one\n');
    writeFileSync(
      pathOf('compose.yaml'),
      // A global service also runs on the host that did not build the image, which no registry has.
      'services:\n  web: { build: ./web, command: sleep 1000, stop_signal: SIGKILL, deploy: { mode: global } }\n',
    );
    const first = await deploy();
    expect(first, first.stderr).toMatchObject({ exitCode: 0 });
    expect(first.stderr).toMatch(/^building web \(built-web\)\n.*COPY page \/page\n/s);
    const one = await image();
    expect(one).toMatch(/^built-web@sha256:[0-9a-f]{64}$/);

    const same = await deploy();
    expect(same, same.stderr).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/^nothing to change\n/),
      stderr: expect.stringContaining('up to date: all steps are cached'),
    });

    writeFileSync(pathOf('web/page'), 'two\n');
    expect((await deploy()).stdout).toContain('update service built_web');
    const two = await image();
    expect(two).not.toBe(one);
    const onWorker = [
      'container',
      'ls',
      '--quiet',
      '--filter',
      'label=com.docker.swarm.service.name=built_web',
    ];
    const container = await fixture.dockerOk('h2', ...onWorker);
    expect(await fixture.dockerOk('h2', 'exec', container, 'cat', '/page')).toBe('two');
    expect(await swarmOk('stack', 'plan', '-c', pathOf('compose.yaml'), 'built')).toBe('nothing to change');

    writeFileSync(pathOf('web/Dockerfile'), `FROM ${fixture.image}\nRUN echo no such tool; exit 3\n`);
    const failed = await deploy();
    expect(failed).toMatchObject({ exitCode: 6, stdout: '' });
    expect(failed.stderr).toMatch(/no such tool\n.*failed to build web, so nothing was deployed: .*code: 3/s);
    expect((await deploy('--no-build')).stdout).toMatch(/^nothing to change\n/);
    expect(await image()).toBe(two);

    await swarmOk('stack', 'rollback', '--revision', '1', 'built');
    expect(await image()).toBe(one);
    await swarmOk('stack', 'rm', 'built');
  });
});

test('a task mounts an image from another node, and runs with unconfined system paths', async () => {
  await fixture.dockerOk(
    'h1',
    'run',
    '--name',
    'site',
    fixture.image,
    'sh',
    '-c',
    'mkdir /assets; echo hi > /assets/a',
  );
  await fixture.dockerOk('h1', 'commit', 'site', 'localhost/site:1');
  await fixture.dockerOk('h1', 'rm', 'site');
  const text = `
services:
  web:
    image: ${fixture.image}
    command: sleep 1000
    stop_signal: SIGKILL
    security_opt: [systempaths=unconfined]
    volumes: [{ type: image, source: 'localhost/site:1', target: /site, image: { subpath: assets } }]
    deploy: { placement: { constraints: [node.hostname == h2] }, update_config: { monitor: 1s } }
`;
  await swarmOk('stack', 'deploy', '-c', file('mounted.yaml', text), 'mounted');
  await fixture.dockerOk('h1', 'service', 'update', '--env-add', 'A=1', 'mounted_web');
  const script = 'cat /site/a; touch /site/b || echo read-only; grep " /proc/sys " /proc/mounts || echo open';
  expect((await swarmOk('exec', 'mounted_web', 'sh', '-c', script)).trim()).toBe('hi\nread-only\nopen');
  await swarmOk('stack', 'rm', 'mounted');
});

// h2 leaves the cluster here, so tests that need it come earlier.
describe('trust', () => {
  test("the CA fingerprint matches openssl's, and login verifies it", async () => {
    const ca = file('root.pem', `${await swarmOk('ca')}\n`);
    const openssl = await run(['openssl', 'x509', '-in', ca, '-noout', '-fingerprint', '-sha256']);
    const fingerprint = openssl.stdout.trim().split('=')[1] ?? '';
    const digits = fingerprint.replaceAll(':', '').toLowerCase();
    expect(await swarmOk('ca', '--fingerprint')).toBe(`sha256:${digits}`);
    const { user, passwordFile } = fixture.report.admin;
    const logIn = (expectedFingerprint: string): Promise<CommandResult> =>
      run(
        fixture.lab.client([
          SWARM_CLI,
          'login',
          ...['--user', user, '--password-stdin', '--ca-fingerprint', expectedFingerprint],
          'https://10.88.0.1:8377',
        ]),
        { input: readFileSync(passwordFile, 'utf8'), env: { ...process.env, XDG_CONFIG_HOME: folder } },
      );
    expect(await logIn(fingerprint.replace(/^./, (digit) => (digit === '0' ? '1' : '0')))).toMatchObject({
      exitCode: 7,
    });
    for (const expectedFingerprint of [fingerprint, `sha256:${digits}`]) {
      const result = await logIn(expectedFingerprint);
      expect(result, result.stderr).toMatchObject({ exitCode: 0 });
    }
  });

  test('rejects a corrupt backup with exit code 11', async () => {
    const passphrase = ['--passphrase-file', file('passphrase', 'open sesame, please\n')];
    const backup = join(folder, 'cluster.backup');
    await swarmOk('backup', ...passphrase, backup);
    const bytes = readFileSync(backup);
    writeFileSync(backup, bytes.subarray(0, bytes.length - 40));
    await fixture.swarmOk('h2', 'leave');
    const restored = await fixture.swarm(
      'h2',
      ...['restore', ...passphrase, '--advertise-addr', '10.88.0.2', backup],
    );
    expect(restored, restored.stderr).toMatchObject({ exitCode: 11 });
  });
});

describe('a typical Compose file', () => {
  const text = (greeting: string): string => `
services:
  web:
    image: ${fixture.image}
    container_name: my-web
    command: sh -c 'cat /greeting; exec sleep 1000'
    shm_size: 32m
    stop_grace_period: 1s
    deploy: { update_config: { monitor: 1s }, rollback_config: { monitor: 1s } }
    configs: [greeting]
    depends_on:
      db: { condition: service_healthy }
      init: { condition: service_completed_successfully }
  init:
    image: ${fixture.image}
    command: ['true']
  db:
    image: ${fixture.image}
    command: sleep 1000
    stop_grace_period: 1s
    healthcheck: { test: 'test -e /ready || { touch /ready; false; }', interval: 1s, start_period: 30s }
configs:
  greeting: { content: '${greeting} $$HOME' }
`;
  const startOf = async (service: string): Promise<number> => {
    const tasks = JSON.parse(await swarmOk('service', 'ps', '--format', 'json', service)) as {
      readonly startedAtMs?: number;
    }[];
    return tasks[0]?.startedAtMs ?? 0;
  };

  test('starts services in dependency order, applies their settings and updates a changed config', async () => {
    await swarmOk('stack', 'deploy', '-c', file('people.yaml', text('hello')), 'people');
    expect(await startOf('people_web')).toBeGreaterThan(await startOf('people_db'));
    expect(await swarmOk('service', 'logs', 'people_web')).toContain('hello $HOME');
    expect(await swarmOk('exec', 'people_web', 'df', '-m', '/dev/shm')).toMatch(/ 32 /);
    await swarmOk('stack', 'deploy', '-c', file('people.yaml', text('goodbye')), 'people');
    expect(await swarmOk('exec', 'people_web', 'cat', '/greeting')).toBe('goodbye $HOME');
    await swarmOk('service', 'rollback', 'people_web');
    expect(await swarmOk('exec', 'people_web', 'cat', '/greeting')).toBe('hello $HOME');
  });

  test('preserves drift until --reset, and rolls back without the file', async () => {
    await swarmOk('service', 'scale', 'people_web=2');
    const goodbye = file('people.yaml', text('goodbye'));
    const plan = await swarmOk('stack', 'plan', '-c', goodbye, 'people');
    expect(plan).toMatch(/^nothing to change\n.*\n +people_web mode\.replicas: 2 \(Compose file: 1\)\n/);
    expect(plan).toMatch(/people_web task\.container\.configs\[0\]\.content: /);
    await swarmOk('stack', 'deploy', '--reset', '-c', goodbye, 'people');
    expect(await swarmOk('exec', 'people_web', 'cat', '/greeting')).toBe('goodbye $HOME');
    expect(await swarmOk('stack', 'rollback', '--revision', '1', 'people')).toContain(
      'replace config people_greeting',
    );
    expect(await swarmOk('exec', 'people_web', 'cat', '/greeting')).toBe('hello $HOME');
  });

  test('exports a source whose deploy changes nothing', async () => {
    const exported = file('exported.yaml', await swarmOk('stack', 'export', 'people'));
    await swarmOk('stack', 'deploy', '-c', exported, 'people');
    expect(await swarmOk('stack', 'plan', '-c', exported, 'people')).toBe('nothing to change');
    expect(await swarmOk('stack', 'history', 'people')).toMatch(
      /^REVISION .*\n5 .*\n4 .* rollback to revision 1\n/,
    );
    const removed = await swarm('stack', 'rm', 'people', 'nowhere');
    expect(removed).toMatchObject({ exitCode: 3, stdout: expect.stringMatching(/^people\s*$/) });
    expect(removed.stderr).toMatch(/people: all tasks stopped\n.*Nothing found in stack: nowhere/s);
  });
});

describe('a service with host access and lifecycle hooks', () => {
  /** Pinned to one node, so that the volume outlives the tasks. */
  const text = (): string => `
services:
  web:
    image: ${fixture.image}
    command: sleep 1000
    stop_signal: SIGKILL
    privileged: true
    devices: ['/dev/null:/dev/nothing:rw']
    cpu_shares: 512
    volumes: ['notes:/notes']
    post_start:
      - { command: sh -c 'echo $$WHAT > /tmp/said', environment: { WHAT: hello } }
    pre_stop:
      - command: sh -c 'echo goodbye > /notes/said'
    deploy: { placement: { constraints: [node.hostname == h1] }, update_config: { monitor: 1s } }
  bad:
    image: ${fixture.image}
    command: sleep 1000
    stop_signal: SIGKILL
    post_start:
      - command: sh -c 'echo no such table; exit 3'
    deploy: { restart_policy: { condition: none } }
volumes: { notes: {} }
`;
  const script = `
    cat /tmp/said /notes/said
    echo x > /dev/nothing && test -c /dev/nothing && echo device
    mkdir -p /hole; mount -t tmpfs none /hole && echo privileged
    cat /sys/fs/cgroup/cpu/cpu.shares /sys/fs/cgroup/cpu.weight`;
  const probe = async (): Promise<readonly string[]> => {
    const { stdout } = await swarm('exec', 'reach_web', 'sh', '-c', script);
    return stdout.trim().split('\n');
  };

  test('gets its settings and retains them across an update by the Docker CLI', async () => {
    await swarmOk('stack', 'deploy', '--detach', '-c', file('reach.yaml', text()), 'reach');
    const failed = /post_start exited with code 3: .*: no such table/;
    await waitUntil(
      'the hook has failed',
      async () => failed.test(await swarmOk('service', 'ps', '--no-trunc', 'reach_bad')),
      { timeoutMs: 60_000 },
    );
    await waitUntil('the other runs', async () => (await probe()).includes('privileged'), {
      timeoutMs: 60_000,
    });
    const weight = expect.stringMatching(/^(512|[2-5]\d)$/);
    expect(await probe()).toEqual(['hello', 'device', 'privileged', weight]);
    await fixture.dockerOk('h1', 'service', 'update', '--env-add', 'A=1', 'reach_web');
    expect(await probe()).toEqual(['hello', 'goodbye', 'device', 'privileged', weight]);
    await swarmOk('stack', 'rm', 'reach');
  });
});
