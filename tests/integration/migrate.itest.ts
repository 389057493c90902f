import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

import { testSize } from '@skep/kernel/testing';
import { mustCall } from '@skep/lab';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { DockerSwarm, HELPER_IMAGE, POSTGRES_IMAGE } from './docker-swarm.ts';
import { LabFixture, SWARM_CLI } from './lab-fixture.ts';
import { RequestTap } from './request-tap.ts';

/** Moves a real Docker swarm. The tests depend on each other. */
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });
const swarm = new DockerSwarm(2);
const tap = new RequestTap();
vi.setConfig({ testTimeout: 900_000, hookTimeout: 300_000 });

const WAIT = { timeout: 120_000, interval: 250 };
const KEY = Buffer.from([0, 255, 10, 13, 128, 10]);
/** The requests after which the command is killed, once each. */
const KILL_POINTS = testSize({
  gate: /^POST \/services\/.*\/update|\/commit$/,
  soak: /^(?!GET)/,
});

// This kernel may lack IPVS, which Docker needs for virtual IPs and its mesh.
const stacks = (image: string): Record<string, string> => ({
  shop: `
services:
  db:
    image: ${POSTGRES_IMAGE}
    environment: { POSTGRES_PASSWORD_FILE: /run/secrets/password }
    secrets: [password]
    volumes: [pgdata:/var/lib/postgresql/data]
    networks: [back]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.labels.disk==ssd] } }
networks:
  back: { driver_opts: { encrypted: '' } }
volumes: { pgdata: }
secrets:
  password: { file: ${swarm.file('password', 'hunter2')} }`,
  web: `
services:
  site:
    image: ${image}
    entrypoint: [httpd, -f, -p, '80', -h, /site]
    stop_signal: SIGKILL
    environment: { PRICE: $$5 }
    ports: [{ target: 80, published: 8090, mode: host }]
    configs: [{ source: page, target: /site/index.html }]
    secrets: [key]
    deploy: { mode: global, endpoint_mode: dnsrr }
configs:
  page: { file: ${swarm.file('page', 'welcome')} }
secrets:
  key: { external: true }`,
  files: `
services:
  store:
    image: ${image}
    entrypoint: [sleep, 1d]
    stop_signal: SIGKILL
    volumes: [data:/data]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==h1] } }
volumes: { data: }`,
});

const AWKWARD_FILES = String.raw`
mkdir -p old/sub empty swap-a swap-b && echo one >old/sub/file && echo a >swap-a/f && echo b >swap-b/f && touch -r swap-a/f swap-b/f
echo text >$'new\nline' && echo bytes >$'\xff\xfe' && echo utf8 >é && echo dash >./-rf && echo slash >'back\slash'
echo linked >first && ln first old/second && ln -s /etc/passwd link && mkfifo pipe && mknod null c 1 3
truncate -s 8M sparse && echo end >>sparse && head -c 3000000 /dev/urandom >large && echo gone >gone && echo file >becomes-directory
echo owned >owned && chown 1234:5678 owned && chmod 4750 owned && touch -d '1969-01-01 00:00:00.123456789' owned
python3 -c 'import os; os.setxattr("owned", "user.note", b"\0\xff")'
chown 70:71 . && chmod 750 .`;
const CHANGES = String.raw`
mv old new && mv swap-a swap && mv swap-b swap-a && mv swap swap-b && rm gone becomes-directory && mkdir becomes-directory
echo more >>first && cp -p é reference && echo UTF8 >é && touch -r reference é`;

let flags: string[] = [];
let skepHost = '';

const dataOf = (dataRoot: string): string => join(dataRoot, 'volumes/files_data/_data');
const inOldVolume = (script: string): void =>
  void execFileSync('bash', ['-ec', script], { cwd: dataOf(swarm.lab.host('h1').paths.dataRoot) });

/** Hashes the names, contents, owners, modes, times, links and attributes of a tree. */
function digestOf(directory: string): string {
  const script = `tar -c --sort=name --format=posix --numeric-owner --xattrs --pax-option=delete=atime,delete=ctime,exthdr.name=x . | sha256sum`;
  return execFileSync('bash', ['-o', 'pipefail', '-c', script], { cwd: directory, encoding: 'utf8' });
}

async function migrate(args: string, shouldKill: (request: string) => boolean = () => false) {
  const [action = '', ...rest] = args.split(' ');
  const more = { plan: [], undo: ['--yes'], apply: ['--yes', '--helper-image', HELPER_IMAGE] }[action] ?? [];
  const argv = [SWARM_CLI, '--host', skepHost, 'migrate', action, ...flags, ...more, ...rest];
  const child = spawn(process.execPath, ['--', ...argv], { cwd: swarm.directory });
  const requests: string[] = [];
  tap.onResponse = (request) => {
    requests.push(request);
    return !(shouldKill(request) && child.kill('SIGKILL'));
  };
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { exitCode: child.exitCode, stdout, output: stdout + stderr, requests };
}

async function migrateOk(args: string): Promise<string> {
  const { exitCode, output } = await migrate(args);
  expect(exitCode, output).toBe(0);
  return output;
}

/** Kills the command after each new kind of request, until it runs to its end. Returns the number of kills. */
async function migrateWithKills(args: string): Promise<number> {
  const seen = new Set<string>();
  for (;;) {
    const inThisRun: string[] = [];
    const { exitCode, output } = await migrate(args, (request) => {
      const kind = request.replaceAll(/\b[a-z\d]{25,}\b/g, 'ID');
      const point = `${kind} ${String(inThisRun.filter((other) => other === kind).length)}`;
      inThisRun.push(kind);
      // The cleanup at the start of a run removes more helpers after each kill, and a slow run renews its lock more often.
      return (
        KILL_POINTS.test(kind) &&
        !/^DELETE \/(containers|services)/.test(kind) &&
        !/^PATCH .*\/configs\/ID ([5-9]|\d\d+)$/.test(point) &&
        seen.size < seen.add(point).size
      );
    });
    if (exitCode !== null) {
      expect(exitCode, output).toBe(0);
      return seen.size;
    }
  }
}

type Engine = (host: string, ...args: readonly string[]) => Promise<string>;
const inDocker: Engine = (host, ...args) => swarm.docker(host, ...args);
const inSkep: Engine = (host, ...args) => fixture.dockerOk(host, ...args);

async function exec(
  engine: Engine,
  host: string,
  name: string,
  ...command: readonly string[]
): Promise<string> {
  const id = await engine(host, 'ps', '-q', '--filter', `name=${name}`);
  return engine(host, 'exec', id, ...command);
}

const PSQL = ['psql', '-U', 'postgres', '-qAt', '-v', 'ON_ERROR_STOP=1'];
const query = (engine: Engine, sql: string): Promise<string> =>
  vi.waitFor(() => exec(engine, 'h2', 'shop_db', ...PSQL, '-c', sql), WAIT);

/** Inserts rows one by one until the old database stops. Resolves with the highest acknowledged one. */
async function startWriter(): Promise<{ readonly acknowledged: Promise<number> }> {
  await query(inDocker, 'create table if not exists orders (id serial primary key)');
  const id = await swarm.docker('h2', 'ps', '-q', '--filter', 'name=shop_db');
  const child = spawn('docker', ['-H', `unix://${swarm.socketOf('h2')}`, 'exec', '-i', id, ...PSQL]);
  const insert = (): void => void child.stdin.write('insert into orders default values returning id;\n');
  child.stdin.on('error', () => undefined);
  let last = 0;
  const lines = createInterface({ input: child.stdout }).on('line', (line) => {
    last = Number(line);
    setTimeout(insert, 20);
  });
  insert();
  await once(lines, 'line');
  return { acknowledged: once(child, 'close').then(() => last) };
}

async function oldSpecs(): Promise<unknown> {
  const services = (await mustCall(swarm.socketOf('h1'), { method: 'GET', path: '/services' })) as {
    ID: string;
    Spec: object;
  }[];
  return Object.fromEntries(services.map(({ ID, Spec }) => [ID, Spec]));
}

const oldReplicas = async (): Promise<string[]> =>
  (await swarm.docker('h1', 'service', 'ls', '--format', '{{.Name}} {{.Replicas}}')).split('\n');

let originalSpecs: unknown;

beforeAll(async () => {
  const relay = (name: string, socket: string): Promise<string> =>
    tap.listen(join(swarm.directory, name), socket);
  skepHost = await relay('skep.sock', fixture.lab.host('h1').paths.apiSocket);
  flags = [
    '--from',
    await relay('h1.sock', swarm.socketOf('h1')),
    '--source-node',
    `h2=${await relay('h2.sock', swarm.socketOf('h2'))}`,
  ];
  await Promise.all([swarm.importHelperImage(['h1', 'h2']), swarm.buildPostgres('h2')]);
  await swarm.docker('h1', 'node', 'update', '--label-add', 'disk=ssd', 'h2');
  await swarm.docker('h1', 'secret', 'create', 'key', swarm.file('key', KEY));
  await swarm.docker('h1', 'config', 'create', 'spare', swarm.file('spare', 'unused'));
  for (const [name, source] of Object.entries(stacks(fixture.image))) {
    await swarm.docker(
      'h1',
      'stack',
      'deploy',
      '--resolve-image=never',
      '-c',
      swarm.file(`${name}.yaml`, `version: '3.9'${source}`),
      name,
    );
  }
  await vi.waitFor(
    async () => expect(await oldReplicas()).toEqual(['files_store 1/1', 'shop_db 1/1', 'web_site 2/2']),
    WAIT,
  );
  inOldVolume(AWKWARD_FILES);
  originalSpecs = await oldSpecs();
});

afterAll(() => tap.close());

test('plan lists what moves, and changes nothing', async () => {
  const { exitCode, output, requests } = await migrate('plan');
  expect(exitCode, output).toBe(0);
  expect(output).toContain(`shop_db: ${POSTGRES_IMAGE} (copied from Docker)`);
  expect(output).toMatch(/shop_pgdata: h2 -> h2, [\d.]+ ?\w+\n {2}downtime/);
  expect(output).toContain('with the labels disk=ssd');
  expect(output).not.toMatch(/pending|capacity/);
  expect(requests.filter((request) => !/^GET |\/plan$/.test(request))).toEqual([]);
});

test('plan blocks a stack whose host-mode port is in use in Skep', async () => {
  const port = '--publish=mode=host,target=80,published=8090';
  await fixture.swarmOk(
    'h1',
    'service',
    'create',
    '--name=other',
    port,
    '--entrypoint=sleep',
    '--stop-signal=SIGKILL',
    fixture.image,
    '1d',
  );
  const { exitCode, output } = await migrate('plan');
  expect(output).toMatch(/BLOCKED +1 task of web_site would stay pending: .*port/);
  expect(exitCode).toBe(2);
  await fixture.swarmOk('h1', 'service', 'rm', 'other');
});

test('a final pass that fails starts the old service again', async () => {
  // Simulates the helper of a concurrent run, which copies another volume.
  const other = await swarm.docker(
    'h1',
    'create',
    '--label=skep.migrate.helper',
    '-v',
    '/other',
    HELPER_IMAGE,
    'sh',
  );
  await migrateOk('apply --prepare-only files');
  await swarm.docker('h1', 'rm', '-v', other);
  expect(await oldSpecs()).toEqual(originalSpecs);
  // A process outside Docker writes between the final pass and its verification.
  const { exitCode, output } = await migrate('apply files', (request) => {
    if (/^PUT .*\/imports\//.test(request)) {
      inOldVolume('date +%N >intruder');
    }
    return false;
  });
  expect(exitCode).not.toBe(0);
  expect(output).toMatch(/the copy differs from the Docker volume[^]*files runs in Docker again/);
  expect(await oldSpecs()).toEqual(originalSpecs);
  expect(await fixture.dockerOk('h1', 'volume', 'ls', '-q')).toBe('');
});

test('a database under load moves with every acknowledged row, wherever the command is killed', async () => {
  const { acknowledged } = await startWriter();
  expect(await migrateWithKills('apply shop')).toBeGreaterThanOrEqual(2);
  const last = String(await acknowledged);
  expect(await query(inSkep, `select count(*) from orders where id <= ${last}`)).toBe(last);
  expect(
    await fixture.dockerOk('h1', 'network', 'inspect', '--format', '{{json .Options}}', 'shop_back'),
  ).toContain('"encrypted"');
});

test('the other stacks move with their files, secrets, configs and ports', async () => {
  await migrateOk('apply --prepare-only files');
  inOldVolume(CHANGES);
  const output = await migrateOk('apply');
  expect(output).toContain('shop: already moved');
  // The large files were copied ahead.
  expect(output).toMatch(/volume files_data of h1: copied the last \d+ ?B,/);
  const copy = dataOf(fixture.lab.host('h1').paths.dataRoot);
  expect(digestOf(copy)).toBe(digestOf(dataOf(swarm.lab.host('h1').paths.dataRoot)));
  expect(statSync(join(copy, 'sparse')).blocks).toBeLessThan(100);
  expect(
    (await fixture.client('curl', '-s', `http://${fixture.lab.host('h2').paths.address}:8090`)).stdout,
  ).toBe('welcome');
  expect(await exec(inSkep, 'h1', 'web_site', 'sh', '-c', 'echo $PRICE; base64 /run/secrets/key')).toBe(
    `$5\n${KEY.toString('base64')}`,
  );
  const configs = await fixture.swarmOk('h1', 'config', 'ls');
  expect(configs).toContain('spare');
  expect(configs).not.toContain('skep-migrate-lock');
  expect(await oldReplicas()).toEqual(['files_store 0/0', 'shop_db 0/0', 'web_site 0/0']);
  expect(await swarm.docker('h1', 'ps', '-aq', '--filter', 'label=skep.migrate.helper')).toBe('');
  const file = join(swarm.directory, 'skep-migration/shop.yaml');
  expect(readFileSync(file, 'utf8')).not.toContain('hunter2');
  expect(await fixture.swarmOk('h1', 'stack', 'plan', '-c', file, 'shop')).toContain('nothing to change');
});

test('undo brings the old swarm back, and a second move does not replace the newer data by default', async () => {
  const rows = await query(inSkep, 'select count(*) from orders');
  await query(inSkep, 'insert into orders default values');
  await fixture.lab.switch.partition(['h1'], ['h2']);
  try {
    const blocked = await migrate('undo shop');
    expect(blocked.output).toContain('shop_db may still write data on h2');
    expect(blocked.exitCode).not.toBe(0);
    expect(await oldReplicas()).toContain('shop_db 0/0');
  } finally {
    await fixture.lab.switch.heal();
  }
  await vi.waitFor(async () => expect(await fixture.swarmOk('h1', 'node ls')).toMatch(/h2 +ready/), WAIT);
  await migrateWithKills('undo');
  expect(await oldSpecs()).toEqual(originalSpecs);
  await vi.waitFor(
    async () => expect(await oldReplicas()).toEqual(['files_store 1/1', 'shop_db 1/1', 'web_site 2/2']),
    WAIT,
  );
  expect(await query(inDocker, 'select count(*) from orders')).toBe(rows);
  expect(await fixture.swarmOk('h1', 'service', 'ls', '-q')).toBe('');

  const { exitCode, output } = await migrate('apply shop');
  expect(exitCode).not.toBe(0);
  expect(output).toContain('--allow replace-volumes');

  // Someone writes to the old volume between a run that is killed and the next one.
  await migrate('apply --allow replace-volumes files', (request) => request.endsWith('/commit'));
  inOldVolume('echo late >late');
  expect((await migrate('apply files')).output).toContain('has changed in Docker since it was copied');
  const { requests, ...last } = await migrate('apply --allow replace-volumes files');
  expect(last.exitCode, last.output).toBe(0);
  // The plan reads both Docker nodes. The step reads its own node twice, and no node during the downtime.
  expect(requests.filter((request) => request === 'GET /images/json')).toHaveLength(4);
  expect(requests.filter((request) => request === 'GET /api/v1/volumes')).toHaveLength(3);
  expect(await exec(inSkep, 'h1', 'files_store', 'cat', '/data/late')).toBe('late');
  expect(readdirSync(join(fixture.lab.host('h1').paths.dataRoot, 'volumes/.transfers'))).toEqual([]);
});

test('a Compose project moves with its anonymous volume, and back', async () => {
  const source = `
services:
  app: { image: ${fixture.image}, entrypoint: [sleep, 1d], stop_signal: SIGKILL, restart: always, volumes: [/state] }`;
  const host = `unix://${swarm.socketOf('h1')}`;
  execFileSync(
    'docker-compose',
    ['-H', host, '-p', 'blog', '-f', swarm.file('blog.yaml', source), 'up', '-d'],
    { stdio: 'pipe' },
  );
  await exec(inDocker, 'h1', 'blog.app', 'sh', '-c', 'echo draft >/state/post');
  const id = await swarm.docker('h1', 'ps', '-q', '--filter', 'name=blog');
  const state = (): Promise<string> =>
    swarm.docker('h1', 'inspect', '--format', '{{.State.Status}} {{.HostConfig.RestartPolicy.Name}}', id);

  await migrateOk('apply --compose blog');
  expect(await exec(inSkep, 'h1', 'blog_app', 'cat', '/state/post')).toBe('draft');
  expect(await state()).toBe('exited no');
  await migrateOk('undo --compose blog');
  expect(await state()).toBe('running always');
});
