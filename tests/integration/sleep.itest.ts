import { hash, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import type { ServiceView } from '@skep/contract';

import { LabFixture } from './lab-fixture.ts';
import { APP_PORT, DomainApp, outcomesOf, type AppOptions } from './traffic/domain-app.ts';

/* The first test deploys a stack for each of the others, so that their idle times overlap. */

const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: true });
const app = new DomainApp(fixture);
const WAIT = { timeout: 60_000, interval: 250 };

const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
const web = (stack: string, options?: AppOptions, sleep: unknown = '10s') =>
  app.service(`${stack}.test`, { sleep }, options);
const withRoute = (stack: string, route: object) =>
  app.service('', { sleep: '10s', domain: { hosts: `${stack}.test`, port: APP_PORT, ...route } });
const viewOf = (name: string) => app.api(`/services/${name}`) as Promise<ServiceView>;
const isAsleep = async (name: string): Promise<boolean> => (await viewOf(name)).sleeping !== undefined;

const containersOf = async (name: string): Promise<string> =>
  (await Promise.all(['h1', 'h2'].map((host) => fixture.dockerOk(host, `ps -q -f name=${name}`)))).join('');

async function untilAsleep(...names: string[]): Promise<void> {
  for (const name of names) {
    await expect.poll(() => isAsleep(name), WAIT).toBe(true);
    await expect.poll(() => containersOf(name), WAIT).toBe('');
  }
}

const staged = (revision: string) => ({
  web: app.service('staged.test', { sleep: '10s', update: { strategy: 'blue-green' } }, { revision }),
});

const shop = () => ({
  web: {
    ...web('shop', { body: `wget -qO- db:${String(APP_PORT)}/starts` }),
    depends_on: { db: { condition: 'service_healthy' } },
  },
  db: {
    image: fixture.image,
    command: [
      'sh',
      '-c',
      `echo start >>/data/starts; sleep 1; exec httpd -f -h /data -p ${String(APP_PORT)}`,
    ],
    volumes: ['data:/data'],
    stop_grace_period: '1s',
    healthcheck: {
      test: `wget -qO- 127.0.0.1:${String(APP_PORT)}/starts`,
      start_period: '30s',
      start_interval: '250ms',
    },
    deploy: { update_config: { monitor: '1s' } },
    'x-skep': { sleep: '10s' },
  },
});

/** The task fails while this file exists. The hosts of a lab share the folder. */
const faultFile = (): string => join(fixture.folder, 'fault');

test('idle services fall asleep, also with an anonymous volume, but not those with requests', async () => {
  const commands = [
    ...['get', 'many', 'next', 'failed', 'manual', 'leader'].map((name) =>
      app.deployCommand(name, { web: web(name) }),
    ),
    app.deployCommand('post', { web: web('post', { body: 'head -c "$CONTENT_LENGTH" | md5sum' }) }),
    app.deployCommand('tls', { web: withRoute('tls', { certificate: 'internal' }) }),
    app.deployCommand('staged', staged('v1')),
    app.deployCommand('shop', shop(), { volumes: { data: {} } }),
    app.deployCommand('scratch', { web: { ...web('scratch'), volumes: ['/scratch'] } }),
    app.deployCommand('broken', {
      web: {
        ...web(
          'broken',
          { setup: '[ ! -s /fault ] || { cat /fault; exit 1; }' },
          { after: '10s', timeout: '3s' },
        ),
        volumes: [`${faultFile()}:/fault:ro`],
      },
    }),
    // It is the last one, so its requests begin before its idle time ends.
    app.deployCommand('busy', { web: { ...web('busy'), stop_signal: 'KILL' } }),
  ];
  writeFileSync(faultFile(), '');
  for (const command of commands) {
    await swarm(command, '--detach');
  }
  await expect.poll(async () => outcomesOf(await app.request('h2', 'busy.test')), WAIT).toEqual(['200 v1']);
  const responses = await app.during(['h2'], 'busy.test', () =>
    untilAsleep('get_web', 'shop_web', 'shop_db', 'broken_web', 'scratch_web'),
  );
  expect(outcomesOf(responses)).toEqual(['200 v1']);
  expect(new Set(responses.map(({ task }) => task)).size).toBe(1);
  expect(await swarm('service ls')).toMatch(/get_web .*0\/0 \(sleeping\)/);
  expect(await swarm('stack ls')).toMatch(/shop .*0\/0 \(sleeping\)/);
  expect(await swarm('why get_web')).toContain('sleeping until the next request');
  expect(await swarm('domain ls get_web')).toMatch(/get\.test .* none$/);
});

test('requests that arrive while a service falls asleep are answered', async () => {
  await expect.poll(() => isAsleep('busy_web'), { ...WAIT, interval: 10 }).toBe(true);
  const responses = await Promise.all(
    ['h1', 'h2'].map((host) => app.request(host, 'busy.test', 50, '--rate', '50/s')),
  );
  expect(outcomesOf(responses.flat())).toEqual(['200 v1']);
});

test('a request is held until a task listens', async () => {
  expect(outcomesOf(await app.request('h1', 'get.test'))).toEqual(['200 v1']);
  expect(await isAsleep('get_web')).toBe(false);
});

test('a held POST keeps a body that is larger than the buffer of the proxy', async () => {
  await untilAsleep('post_web');
  const [file, body] = [join(fixture.folder, 'body'), randomBytes(900_000)];
  writeFileSync(file, body);
  const { stdout } = await app.curl('h2', 'post.test', 1, '--data-binary', `@${file}`);
  expect(stdout).toContain(hash('md5', body));
});

test('requests over HTTP/2 are held', async () => {
  await untilAsleep('tls_web');
  const responses = await app.request('h2', 'https://tls.test', 5, '--insecure', '--http2', '--parallel');
  expect(outcomesOf(responses)).toEqual(['200 v1']);
});

test('parallel requests on all hosts are held, and start one task', async () => {
  await untilAsleep('many_web');
  const parallel = ['--parallel', '--parallel-immediate'];
  const responses = (
    await Promise.all(['h1', 'h2'].map((host) => app.request(host, 'many.test', 20, ...parallel)))
  ).flat();
  expect(responses).toHaveLength(40);
  expect(outcomesOf(responses)).toEqual(['200 v1']);
  expect(new Set(responses.map(({ task }) => task)).size).toBe(1);
});

test('the database of a stack wakes first, with its data', async () => {
  expect((await app.curl('h2', 'shop.test')).stdout).toBe('start\nstart\n');
});

test('a deploy wakes a service to prove the new revision, and an unchanged file does not', async () => {
  await untilAsleep('next_web');
  const unchanged = await fixture.swarm('h1', app.deployCommand('next', { web: web('next') }));
  expect(unchanged).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('converged, sleeping') });
  expect(await isAsleep('next_web')).toBe(true);
  await swarm(app.deployCommand('next', { web: web('next', { revision: 'v2' }) }));
  expect(await containersOf('next_web')).not.toBe('');
  expect(outcomesOf(await app.request('h2', 'next.test'))).toEqual(['200 v2']);
});

test('a release that fails while the service sleeps leaves the last good revision serving', async () => {
  await untilAsleep('failed_web');
  const release = app.deployCommand('failed', { web: web('failed', { setup: 'exit 1' }) });
  expect(await fixture.swarm('h1', release)).toMatchObject({ exitCode: 6 });
  expect(outcomesOf(await app.request('h2', 'failed.test'))).toEqual(['200 v1']);
});

test('a blue-green update of a sleeping service starts both revisions', async () => {
  await untilAsleep('staged_web');
  await swarm(app.deployCommand('staged', staged('v2')));
  expect(outcomesOf(await app.request('h2', 'staged.test', 6))).toEqual(['200 v1']);
  await swarm('service promote staged_web');
  expect(outcomesOf(await app.request('h2', 'staged.test', 6))).toEqual(['200 v2']);
});

test('"swarm service wake" waits for the tasks, and is audited', async () => {
  await untilAsleep('manual_web');
  expect(await swarm('service wake manual_web')).toBe('manual_web');
  expect(await containersOf('manual_web')).not.toBe('');
  await expect.poll(() => swarm('audit ls'), WAIT).toMatch(/service\.wake .*manual_web/);
  const { items } = (await app.api('/events?limit=500')) as { items: { message: string }[] };
  expect(items.map(({ message }) => message)).toEqual(
    expect.arrayContaining([
      'service get_web sleeps after 10s without requests',
      'service get_web is waking',
    ]),
  );
});

test('a service that cannot start gets 503 after its timeout, reports why, and recovers', async () => {
  writeFileSync(faultFile(), 'license expired\n');
  const [response] = await app.request('h2', 'broken.test');
  expect(response?.status).toBe(503);
  expect(response?.seconds).toBeGreaterThanOrEqual(3);
  await expect
    .poll(async () => (await fixture.swarm('h1', 'why broken_web')).stdout, WAIT)
    .toContain('license expired');
  expect(await isAsleep('broken_web')).toBe(false);
  writeFileSync(faultFile(), '');
  await expect.poll(async () => outcomesOf(await app.request('h2', 'broken.test')), WAIT).toEqual(['200 v1']);
});

test('a service sleeps again, and stays awake once its label is removed', async () => {
  await untilAsleep('get_web');
  await swarm(app.deployCommand('get', { web: app.service('get.test', {}) }));
  expect(await containersOf('get_web')).not.toBe('');
  expect(await fixture.swarm('h1', 'service wake get_web')).toMatchObject({
    exitCode: 6,
    stderr: expect.stringContaining('has no label skep.sleep'),
  });
});

test.each([
  [{ sleep: '1s' }, {}, /x-skep\.sleep.*a duration from 10s to 7d/],
  [{ sleep: { timeout: '5s' } }, {}, /skep\.sleep\.timeout.*set that to a duration/],
  [{ sleep: '1m' }, { ports: ['8080:80'] }, /skep\.sleep.*remove the ports/],
  [{ sleep: '1m' }, { deploy: { mode: 'global' } }, /skep\.sleep.*only to replicated services/],
])('%j with %j is rejected with the field and the remedy', async (settings, rest, message) => {
  const services = { web: { ...app.service('bad.test', settings), ...rest } };
  const { exitCode, stderr } = await fixture.swarm('h1', app.deployCommand('bad', services));
  expect(stderr).toMatch(message);
  expect(exitCode).toBe(2);
});

test('without a leader, a request is held until there is one', async () => {
  await untilAsleep('leader_web');
  const manager = fixture.lab.host('h1');
  manager.pause();
  const held = app.request('h2', 'leader.test');
  const [early] = await app
    .request('h2', 'leader.test', 1, '--max-time', '2')
    .finally(() => manager.resume());
  expect(early?.status).toBe(0);
  expect(outcomesOf(await held)).toEqual(['200 v1']);
});
