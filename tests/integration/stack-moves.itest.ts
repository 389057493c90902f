import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test, vi } from 'vitest';

import { must } from '@skep/lab';

import { databaseService, psql } from './database-stack.ts';
import { LabFixture } from './lab-fixture.ts';

/** Moves a stack with PostgreSQL, a built image, a data directory and a domain between projects. The tests share state. */
const fixture = new LabFixture({ hosts: 3, managers: 3, readsHistory: false });
vi.setConfig({ testTimeout: 240_000 });
const EVENTUALLY = { timeout: 60_000, interval: 500 };
const uploads = join(fixture.folder, 'uploads');
const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
const on = (host: string): object => ({
  placement: { constraints: [`node.hostname == ${host}`] },
  update_config: { monitor: '1s' },
});

/** Each migration and each start of `web` appends a line to `./uploads/log`. */
async function deploy(project: string): Promise<string> {
  const [file, context] = [join(fixture.folder, 'compose.yaml'), join(fixture.folder, 'web')];
  mkdirSync(context, { recursive: true });
  writeFileSync(
    join(context, 'Dockerfile'),
    `FROM ${fixture.image}\nRUN mkdir /www && echo served >/www/index.html\n`,
  );
  const web = {
    build: './web',
    command: ['sh', '-c', 'echo start $$(cat /run/secrets/key) >>/uploads/log; exec httpd -f -h /www'],
    pre_start: [{ command: ['sh', '-c', 'echo migrate >>/uploads/log'] }],
    stop_signal: 'SIGKILL',
    ports: ['8080:80'],
    secrets: ['key'],
    volumes: ['./uploads:/uploads', 'cache:/cache'],
    depends_on: ['db'],
    deploy: on('h2'),
  };
  const db = { ...databaseService(fixture.image), deploy: on('h3') };
  const networks = { default: { ipam: { config: [{ subnet: '172.29.5.0/24' }] } } };
  writeFileSync(join(fixture.folder, 'key'), 'key');
  writeFileSync(
    file,
    JSON.stringify({
      services: { db, web },
      networks,
      volumes: { data: {}, cache: {} },
      secrets: { key: { file: './key' } },
    }),
  );
  return swarm('--project', project, 'stack', 'deploy', '-c', file, 'shop');
}

async function sql(stack: string, query: string): Promise<string> {
  const exec = (text: string): string[] => ['exec', `${stack}_db`, ...psql(text)];
  await vi.waitFor(() => swarm(...exec('select 1')), EVENTUALLY);
  return swarm(...exec(query));
}

const log = (): string[] => readFileSync(join(uploads, 'log'), 'utf8').trim().split('\n');

async function expectServing(stack: string, sum: number): Promise<void> {
  expect(await sql(stack, 'select sum(id) from orders')).toBe(String(sum));
  expect(await swarm('exec', `${stack}_web`, 'cat', '/cache/note')).toBe('kept');
  for (const address of ['web', 'shop_web', '10.88.0.1:8080']) {
    await vi.waitFor(
      async () =>
        expect(
          await swarm(
            'exec',
            `${stack}_db`,
            'timeout',
            '3',
            'wget',
            '-Y',
            'off',
            '-qO-',
            `http://${address}/`,
          ),
        ).toBe('served'),
      EVENTUALLY,
    );
  }
  expect((await swarm('stack', 'ls', '--all-projects')).match(/^\S*shop/gm)).toEqual([stack]);
}

test('plans a move, and reports the quota of the new project before anything changes', async () => {
  await swarm('project', 'create', 'staging');
  await swarm('project', 'create', 'production');
  await deploy('default');
  await sql('shop', 'create table orders (id int); insert into orders values (1)');
  await swarm('exec', 'shop_web', 'sh', '-c', 'echo kept >/cache/note');
  await swarm('project', 'quota', 'set', '--tasks', '1', 'staging');
  expect((await fixture.swarm('h1', 'stack', 'move', 'shop', '--to', 'staging', '--yes')).stderr).toMatch(
    /quota/,
  );
  await swarm('project', 'quota', 'rm', 'staging');
  const plan = await swarm('stack', 'move', 'shop', '--to', 'staging', '--dry-run');
  expect(plan).toContain('volume shop_data to staging--shop_data on h3');
  expect(plan).toContain(`directory ${uploads} on h2`);
  expect((await fixture.swarm('h1', 'stack', 'move', 'shop', '--to', 'staging')).stderr).toContain('--yes');
  expect(log()).toEqual(['migrate', 'start key']);
});

test('moves the stack with its data, and runs no migration', async () => {
  expect(await swarm('stack', 'move', 'shop', '--to', 'staging', '--yes')).toContain('is now staging--shop');
  await expectServing('staging--shop', 1);
  expect(log()).toEqual(['migrate', 'start key', 'start key']);
  expect(
    await fixture.dockerOk(
      'h3',
      'volume',
      'ls',
      '-q',
      '-f',
      'label=com.docker.stack.namespace=staging--shop',
    ),
  ).toBe('staging--shop_data');
  expect(await swarm('volume', 'ls')).toMatch(/shop_data.*stale/i);
});

test('the same Compose file deploys in the new project, on the same data', async () => {
  await sql('staging--shop', 'insert into orders values (2)');
  await deploy('staging');
  await expectServing('staging--shop', 3);
});

test('a move whose copy fails leaves the stack as it was', async () => {
  const volumes = join(fixture.lab.host('h3').paths.dataRoot, 'volumes');
  const shell = (script: string): Promise<string> => must(fixture.lab.host('h3').enter(['sh', '-c', script]));
  await shell(`mount --bind -o ro ${volumes} ${volumes}`);
  const before = log();
  const { exitCode, stderr } = await fixture.swarm(
    'h1',
    'stack',
    'move',
    'staging--shop',
    '--to',
    'production',
    '--yes',
  );
  await shell(`umount ${volumes}`);
  expect([exitCode, stderr]).toEqual([6, expect.stringContaining('staging--shop is unchanged')]);
  await expectServing('staging--shop', 3);
  expect(log()).toEqual(before);
});

test("a move continues after a leader change, with the project's private image", async () => {
  const leader = fixture.lab.host(await fixture.leader('h1'));
  await swarm('--project', 'staging', 'stack', 'move', 'shop', '--to', 'production', '--yes', '--detach');
  await leader.killManager();
  await fixture.lab.waitReady(3);
  await swarm('stack', 'move', 'staging--shop', '--status');
  await expectServing('production--shop', 3);
  expect(await swarm('service', 'inspect', 'production--shop_web')).not.toContain('staging');
  await swarm('service', 'update', '--env-add', 'MOVED=yes', 'production--shop_web');
});

test('moves back over its stale copies, after which an empty project can be removed', async () => {
  await sql('production--shop', 'insert into orders values (4)');
  await swarm('stack', 'move', 'production--shop', '--to', 'default', '--yes');
  await expectServing('shop', 7);
  await swarm('volume', 'rm', '--force', '--node', 'h3', 'staging--shop_data');
  await swarm('volume', 'rm', '--force', '--node', 'h2', 'staging--shop_cache');
  await vi.waitFor(() => swarm('project', 'rm', 'staging'), EVENTUALLY);
});
