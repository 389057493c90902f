import { spawn, type ChildProcess } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import { run, type CommandResult } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

/** Tests projects with the swarm CLI and the Docker CLI. Every name in the project `vault` contains "planted". */
const fixture = new LabFixture({ hosts: 1, managers: 1 });
const home = fixture.folder;
const children: ChildProcess[] = [];
const WAIT = { timeout: 60_000, interval: 200 };
const MANAGER = '10.88.0.1';
const PASSWORD = 'correct horse battery';
const env = {
  HOME: home,
  NO_COLOR: '1',
  PATH: `${home}/bin:${dirname(process.execPath)}:${process.env['PATH'] ?? ''}`,
};

const sh = (script: string): Promise<CommandResult> =>
  run(fixture.lab.client(['sh', '-ec', script]), { env, cwd: home, timeoutMs: 150_000 });

async function ok(script: string): Promise<string> {
  const { exitCode, stdout, stderr } = await sh(script);
  expect(exitCode, `${script}\n${stdout}${stderr}`).toBe(0);
  return stdout.trim();
}

function write(path: string, text: string): void {
  mkdirSync(dirname(join(home, path)), { recursive: true });
  writeFileSync(join(home, path), text, { mode: 0o755 });
}

/** Starts a program on the client machine, and stops it after the last test. */
function start(command: string): { readonly child: ChildProcess; readonly output: () => string } {
  const [program = '', ...args] = fixture.lab.client(['sh', '-c', `exec ${command}`]);
  const child = spawn(program, args, { env, cwd: home });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  children.push(child);
  return { child, output: () => output };
}

/** Requests paths of the Docker API with the certificate in a directory. */
const get = (directory: string, ...paths: string[]): Promise<string> =>
  ok(
    `curl -sS --cacert ${directory}/ca.pem --cert ${directory}/cert.pem --key ${directory}/key.pem ` +
      paths.map((path) => `'https://${MANAGER}:2376${path}'`).join(' '),
  );

const compose = (image: string): string => `services:
  web:
    ${image}
    command: [sh, -c, 'echo hello from $$HOSTNAME; exec sleep 1000']
    stop_signal: SIGKILL
    volumes: [data:/data]
    secrets: [key]
    configs: [site]
volumes: { data: {} }
secrets: { key: { file: ./value } }
configs: { site: { file: ./value } }
`;

beforeAll(async () => {
  const { apiSocket, dockerSocket } = fixture.lab.host('h1').paths;
  write('bin/swarm', `#!/bin/sh\nexec node ${SWARM_CLI} "$@"\n`);
  write('bin/root', `#!/bin/sh\nexec swarm -H unix://${apiSocket} "$@"\n`);
  write('bin/root-docker', `#!/bin/sh\nexec docker -H unix://${dockerSocket} "$@"\n`);
  write('value', 'value');
  write('app/Dockerfile', `FROM ${fixture.image}\nLABEL built=planted\n`);
  write('built.yaml', compose('build: ./app'));
  write('compose.yaml', compose(`image: ${fixture.image}`));
  await ok(`root project create staging; root project create vault; root docker enable
    echo '${PASSWORD}' | root user create --role none --group developers ada
    root project bind --role admin --group developers staging
    root docker cert create --role deployer --output default default
    echo '${PASSWORD}' | swarm login --user ada --password-stdin --ca-fingerprint $(root ca --fingerprint) https://${MANAGER}:8377
    swarm docker cert create --project staging --role admin --output staging staging
    swarm docker context --project staging staging`);
}, 180_000);

afterAll(() => children.forEach((child) => child.kill('SIGKILL')));

test('the swarm CLI builds and deploys in a project, by short and by qualified names', async () => {
  await ok('root --project vault stack deploy -c built.yaml planted');
  expect(await ok(`root service ls --all-projects --format '{{.Name}} {{.Replicas}} {{.Image}}'`)).toMatch(
    /^vault--planted_web 1\/1 vault--planted/,
  );
  expect(await ok('root service ls -q')).toBe('');
  for (const command of [
    '--project vault exec planted_web',
    'exec vault--planted_web.1',
    '--project vault run planted_web',
  ]) {
    expect(await ok(`root ${command} cat /run/secrets/key`)).toContain('value');
  }
  expect(await ok('SKEP_PROJECT=vault root logs planted_web.1')).toContain('hello from');
  expect(await ok('root --project vault why planted')).toContain('vault--planted');
  expect(await ok('SKEP_PROJECT=staging root node ps h1')).toContain('vault--planted_web.1');
}, 180_000);

test('docker stack deploy works twice with short names', async () => {
  await ok('root-docker stack deploy --detach=false --resolve-image never -c compose.yaml shop');
  const deploy = 'docker -c staging stack deploy --detach=false --resolve-image never -c compose.yaml shop';
  const tasks = `docker -c staging service ps --format '{{.ID}} {{.Name}}' shop_web`;
  await ok(deploy);
  const before = await ok(tasks);
  expect(await ok(deploy)).toContain('Updating service shop_web');
  expect([await ok(tasks), before]).toEqual([before, expect.stringMatching(/^\w+ shop_web\.1$/)]);
  expect(await ok(`docker -c staging service ls --format '{{.Name}} {{.Replicas}}'`)).toBe('shop_web 1/1');
  expect(await ok('docker -c staging service logs shop_web')).toMatch(/^shop_web\.1\S+ +\| hello from \w+$/);
  const listed = await get('staging', '/services', '/tasks', '/networks', '/secrets', '/configs');
  expect(listed).not.toContain('staging--');
  expect(await ok(`docker -c staging ps --format '{{.Names}} {{.Mounts}}'`)).toMatch(
    /^shop_web\.1\.\w+ .*shop_data/,
  );
  expect(await get('staging', '/volumes/shop_data')).toContain('"Name":"shop_data"');
  expect(await ok(`swarm service ls --format '{{.Name}}'`)).toBe('staging--shop_web');
}, 180_000);

test('root sees the default project on docker.sock, and the others by qualified names', async () => {
  expect(await ok(`root-docker service ls --format '{{.Name}}'`)).toBe('shop_web');
  expect(await ok(`root-docker node ps --format '{{.Name}}' h1`)).toContain('vault--planted_web.1');
  expect(await ok('root-docker service ps staging--shop_web')).toContain('staging--shop_web.1');
  expect(await ok('root-docker service logs staging--shop_web')).toContain('hello from');
  expect(await ok('root-docker stack services staging--shop')).toContain('staging--shop_web');
  expect(await ok('root-docker network inspect staging--shop_default')).toContain('overlay');
});

test.each(['staging', 'default'])(
  'a certificate of the project %s finds nothing of another project',
  async (project) => {
    const container = await ok('root-docker ps -q --filter name=planted');
    const until = String(Math.ceil(Date.now() / 1000));
    const lists = [
      '/containers/json?all=1',
      '/images/json',
      '/volumes',
      '/networks',
      '/services',
      '/tasks',
      '/secrets',
    ];
    const others = [
      '/configs',
      '/info',
      '/networks/ingress?verbose=true',
      '/networks/bridge',
      '/networks/docker_gwbridge',
    ];
    const output = await get(project, ...lists, ...others, `/events?since=1&until=${until}`);
    expect(output).toMatch(/"Type":"container".*"name":"shop_web\.1/);
    expect(output).toMatch(/"Type":"service".*"name":"shop_web"/);
    expect(output).not.toMatch(
      new RegExp(`planted|vault|${container}${project === 'default' ? '|staging--' : ''}`),
    );
    const named = [
      `/containers/${container}/stats?stream=0`,
      '/volumes/vault--planted_data',
      '/networks/vault--planted_default',
      '/services/vault--planted_web',
      '/services/vault--planted_web/logs?stdout=1',
    ];
    const responses = (await get(project, ...named)).split('\n');
    expect(responses).toEqual(named.map((): unknown => expect.stringMatching(/^\{"message":/)));
  },
);

test('docker stack rm removes only the stack of its project', async () => {
  await ok('docker -c staging stack rm --detach=false shop');
  expect(await ok(`root service ls --all-projects --format '{{.Name}}' | sort`)).toBe(
    'shop_web\nvault--planted_web',
  );
}, 90_000);

test('a token with a custom role changes a service by short names, and uses a shared secret', async () => {
  await ok(`root role set --permission service.write editor
    root secret create common value
    root project share --secret common --with vault default
    export SKEP_TOKEN=$(root token create --project vault --role editor ci)
    root service update --secret-rm planted_key --secret-add common planted_web`);
  expect(await ok('root exec vault--planted_web ls /run/secrets')).toBe('common');
  expect(await ok('root token ls')).toMatch(/ci +editor .* project vault/);
  expect(await ok('root user ls')).toMatch(/ada +none .* developers/);
}, 90_000);

const FAILING = `services:
  web:
    build: ./failing
    image: planted-image:1
    command: [sh, -c, 'echo planted-output; echo planted > /data/file; exec sleep 1000']
    stop_signal: SIGKILL
    volumes: [planted:/data]
    deploy: { labels: { skep.domain: planted.example.com, skep.domain.port: '80' } }
  crash:
    image: planted-image:1
    command: [sh, -c, 'echo planted-crash; exit 3']
  pending:
    image: planted-image:1
    deploy: { placement: { constraints: [node.labels.planted==true] } }
volumes: { planted: {} }
`;

/** Returns the output of each command, whether it succeeds or not. */
async function outputsOf(commands: readonly string[]): Promise<Record<string, string>> {
  const outputs: Record<string, string> = {};
  for (const command of commands) {
    const { stdout, stderr } = await sh(command);
    outputs[command] = stdout + stderr;
  }
  return outputs;
}

test('members of other projects find no trace of a failing stack, its build and its backup', async () => {
  write('failing/Dockerfile', `FROM ${fixture.image}\nRUN echo planted-step\n`);
  write('failing.yaml', FAILING);
  write('passphrase', PASSWORD);
  // The managers run as another user.
  const backups = mkdtempSync(join(tmpdir(), 'skep-backups-'));
  chmodSync(backups, 0o777);
  onTestFinished(() => rmSync(backups, { recursive: true, force: true }));
  await ok(`root --project vault stack deploy --detach --build-node h1 -c failing.yaml planted2
    root ca > ca.pem
    root token create --project staging --role admin member > staging.token
    root token create --project default --role admin member2 > default.token
    root token create --role admin all > all.token`);
  const rest = (who: string, path: string): Promise<string> =>
    ok(
      `curl -sS --cacert ca.pem -H "Authorization: Bearer $(cat ${who}.token)" 'https://${MANAGER}:8377${path}'`,
    );
  await vi.waitFor(
    async () => {
      expect(await ok('root-docker ps --format "{{.Names}}"')).toContain('vault--planted2_web');
      expect(await rest('all', '/api/v1/findings')).toContain('vault--planted2_crash');
    },
    { timeout: 90_000, interval: 2000 },
  );
  await ok(`root-docker exec $(root-docker ps -q --filter name=planted2_web) true
    root-docker top $(root-docker ps -q --filter name=planted2_web)
    root-docker volume rm vault--planted2_planted || true
    root backup schedule --interval 24h --directory ${backups} --allow-local --volumes --images --passphrase-file passphrase
    root backup run`);

  const lists =
    'events audit findings services tasks stacks deployments domains certificates volumes images builds cluster/backups containers';
  const paths = [
    ...lists.split(' ').map((list) => `/api/v1/${list}?project=*`),
    '/api/v1/tasks?node=h1',
    '/metrics',
  ];
  const others = [
    '/api/v1/nodes',
    '/api/v1/nodes/h1',
    '/api/v1/cluster',
    '/api/v1/health',
    '/api/v1/projects',
  ];
  const commands = ['doctor', 'why', 'why h1', 'node ps h1', 'node inspect h1', 'system df', 'audit export'];
  const seenBy = async (who: string, cli: readonly string[]): Promise<Record<string, string>> => {
    const swarm = `SKEP_HOST=https://${MANAGER}:8377 SKEP_CA_FILE=ca.pem SKEP_TOKEN=$(cat ${who}.token) swarm`;
    const outputs = await outputsOf(cli.map((command) => `${swarm} ${command}`));
    for (const path of [...paths, ...others]) {
      outputs[path] = await rest(who, path);
    }
    return outputs;
  };
  const complete = await seenBy('all', []);
  expect(others.filter((path) => complete[path]?.includes('unknown_route'))).toEqual([]);
  expect(paths.filter((path) => !complete[path]?.includes('planted'))).toEqual([]);
  expect(await ok('root --project vault audit ls --action container.exec')).toContain('vault--planted2_web');
  const leaks: string[] = [];
  for (const project of ['staging', 'default']) {
    const until = String(Math.ceil(Date.now() / 1000));
    const outputs = await seenBy(project, commands);
    outputs['docker'] = await get(
      project,
      '/containers/json?all=1',
      '/images/json',
      '/volumes',
      '/tasks',
      '/nodes',
      '/system/df',
      `/events?since=1&until=${until}`,
    );
    for (const [name, text] of Object.entries(outputs)) {
      const found = text.match(/.{0,300}(?:planted|vault--).{0,100}/gi) ?? [];
      leaks.push(...found.slice(0, 5).map((leak) => `${project}: ${name}: ${leak}`));
    }
  }
  expect(leaks).toEqual([]);
  const servicesCheck = async (who: string): Promise<unknown> =>
    (
      JSON.parse(await rest(who, '/api/v1/findings')) as { checks: { name: string; status: string }[] }
    ).checks.find(({ name }) => name === 'services')?.status;
  expect([await servicesCheck('all'), await servicesCheck('staging')]).toEqual(['error', 'ok']);
  const errorsFor = async (project: string): Promise<string[]> => {
    const outputs = await outputsOf(
      ['logs', 'why'].map((command) => `swarm ${command} ${project}--planted2_crash`),
    );
    return Object.values(outputs).map((text) => text.replaceAll(project, 'PROJECT'));
  };
  expect(await errorsFor('vault')).toEqual(await errorsFor('absent'));
}, 400_000);

test('only the complete audit log can be verified', async () => {
  await ok(`swarm secret create first value; root --project vault secret create planted-next value
    swarm secret create second value`);
  expect(
    await ok('root audit verify; root audit export > all.ndjson; root audit verify --file all.ndjson'),
  ).toMatch(/audit log on h1 is intact.*The file is intact/s);
  for (const exporter of ['swarm', 'root --project staging']) {
    const { exitCode, stdout, stderr } = await sh(
      `${exporter} audit export > own.ndjson; swarm audit verify --file own.ndjson`,
    );
    expect(stderr).toContain('The export lacks entries of the hash chain');
    expect(stdout).toMatch(/^The file cannot be verified.*must export without --project/s);
    expect(exitCode).toBe(1);
  }
  expect((await sh('swarm audit verify')).stderr).toContain('audit.read');
}, 180_000);

test('project use selects the project of a context, and connections end with the role binding', async () => {
  expect((await sh('swarm project use vault')).stderr).toContain('no role in project vault');
  expect(await ok('swarm project use staging >/dev/null; swarm context ls')).toMatch(/8377 +staging/);
  const events = start('docker -c staging events --since 1');
  await vi.waitFor(() => expect(events.output()).toContain('shop_web'), WAIT);
  expect(events.child.exitCode).toBeNull();
  await ok('root project unbind --group developers staging');
  await vi.waitFor(() => expect(events.child.exitCode).not.toBeNull(), WAIT);
  expect((await sh('docker -c staging ps')).exitCode).toBe(1);
}, 90_000);

test('a token for one stack builds, deploys and watches it, and nothing else', async () => {
  const file = (password: string): string =>
    compose(`build: ./app\n    ports: ['8099:80']\n    environment: { DB_PASSWORD: ${password} }`);
  write('ci1.yaml', file('hunter1'));
  write('ci2.yaml', file('hunter2'));
  const token = await ok('root ca > ci-ca.pem; root token create --stack site site-ci');
  const ci = `swarm -H https://${MANAGER}:8377 --ca-file ci-ca.pem --token ${token}`;
  const output = await ok(`exec 2>&1
    ${ci} stack deploy --message one --timeout 2m -c ci1.yaml site
    ${ci} stack plan -c ci2.yaml site
    ${ci} stack deploy --message two --timeout 2m -c ci2.yaml site
    ${ci} stack rollback site
    ${ci} stack ls; ${ci} stack services site; ${ci} stack ps site; ${ci} deployment ls; ${ci} logs site_web`);
  expect(output).toContain('DB_PASSWORD=•••••••• (changed)');
  expect(output).toContain('hello from');
  expect(output).not.toMatch(/hunter|limited to/);
  for (const command of ['stack rm site', 'stack stop site', 'node ls']) {
    expect((await sh(`${ci} ${command}`)).stderr, command).toContain('limited to deploying stack site');
  }
  await ok(`${ci} docker cert create --project default --output site site`);
  expect((await get('site', '/nodes', '/info')).match(/limited to deploying/g)).toHaveLength(2);
  const docker = `DOCKER_HOST=tcp://${MANAGER}:2376 DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=site docker`;
  expect((await sh(`${docker} stack rm site`)).exitCode).toBe(1);
  expect(await ok(`${docker} stack services --format '{{.Name}}' site`)).toBe('site_web');
}, 240_000);

test('swarm logout revokes the login', async () => {
  expect(await ok('root token ls')).toContain('cli on ');
  await ok('swarm logout');
  expect(await ok('root token ls')).not.toContain('cli on ');
});
