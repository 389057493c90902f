import { join } from 'node:path';

import { expect, test } from 'vitest';

import type { StagedUpdateView } from '@skep/contract';

import { LabFixture } from './lab-fixture.ts';
import { APP_PORT, DomainApp, outcomesOf, type AppOptions } from './traffic/domain-app.ts';

const fixture = new LabFixture({ hosts: 3, managers: 3, readsHistory: true });
const app = new DomainApp(fixture);
const HOSTS = ['h1', 'h2', 'h3'];
const WAIT = { timeout: 60_000, interval: 250 };

const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);

/** The hosts of a lab share their CPUs with other tests, so latency says nothing about a revision. */
const CANARY = { strategy: 'canary', 'step-duration': '5s', 'min-requests': 5, 'max-latency': 'off' };
/** A canary that stays at its first step. */
const UNPROVEN = { ...CANARY, steps: [30], 'min-requests': 1_000_000 };

function shop(update: object, options: AppOptions): string {
  const web = app.service('shop.test', { update }, { replicas: 2, body: 'echo "$HOSTNAME"', ...options });
  const worker = {
    image: fixture.image,
    command: ['sleep', '9999'],
    environment: { REVISION: options.revision },
    depends_on: ['web'],
    stop_signal: 'KILL',
    deploy: { update_config: { monitor: '1s' } },
  };
  return app.deployCommand('shop', { web: { ...web, ports: [`8080:${String(APP_PORT)}`] }, worker });
}

const stageOf = async (name: string, host = 'h1'): Promise<StagedUpdateView | null> =>
  ((await app.api(`/services/${name}/rollout`, host)) as { stage: StagedUpdateView | null }).stage;

const onAllHosts = async (domain: string, count: number, ...flags: string[]) =>
  (await Promise.all(HOSTS.map((host) => app.request(host, domain, count, ...flags)))).flat();

const untilServed = (domain: string, outcome: string, ...flags: string[]) =>
  expect.poll(async () => outcomesOf(await onAllHosts(domain, 6, ...flags)), WAIT).toEqual([outcome]);

/** Returns the containers that serve a domain. */
const tasksOf = async (domain: string, ...flags: string[]): Promise<string[]> =>
  [...new Set((await onAllHosts(domain, 6, ...flags)).map(({ task }) => task))].sort();

const lot = (value: number): string[] => ['-b', `skep_canary=${String(value)}`];

async function eventsOf(action: string, host = 'h1'): Promise<string[]> {
  const { items } = (await app.api('/events?limit=500', host)) as {
    items: { action: string; message: string }[];
  };
  return items
    .filter((item) => item.action === action)
    .map(({ message }) => message)
    .sort();
}

test('a canary passes its steps and replaces the old revision without a failed request', async () => {
  const update = { ...CANARY, steps: [20, 60] };
  await swarm(shop(update, { revision: 'v1' }));
  await untilServed('shop.test', '200 v1');
  const responses = await app.during(['h2', 'h3'], 'shop.test', () =>
    swarm(shop(update, { revision: 'v2' })),
  );
  expect(outcomesOf(responses)).toEqual(['200 v1', '200 v2']);
  const after = await onAllHosts('shop.test', 6);
  expect(after.map(({ revision, setCookie }) => revision + setCookie)).toEqual(after.map(() => 'v2'));
  await expect
    .poll(() => eventsOf('rollout.step'), WAIT)
    .toEqual([20, 60].map((weight) => `the canary of shop_web gets ${String(weight)}% of the requests`));
  await expect.poll(() => swarm('audit ls'), WAIT).toMatch(/service\.switch .*shop_web/);
});

test('a canary with errors is aborted, and the old tasks keep serving', async () => {
  const before = await tasksOf('shop.test');
  await app.during(['h2', 'h3'], 'shop.test', async () => {
    expect(
      await fixture.swarm('h1', shop({ ...CANARY, steps: [20] }, { revision: 'bad', status: 500 })),
    ).toMatchObject({
      exitCode: 6,
      stderr: expect.stringContaining('responses were server errors (100%)'),
    });
  });
  expect(outcomesOf(await onAllHosts('shop.test', 6, ...lot(0)))).toEqual(['200 v2']);
  expect(await tasksOf('shop.test')).toEqual(before);
  expect((await fixture.swarm('h1', 'why shop_web')).stdout).toContain('server errors');
  await expect.poll(() => swarm('audit ls'), WAIT).toMatch(/service\.abort .*shop_web/);
});

test('a slow canary is aborted', async () => {
  const release = shop({ ...CANARY, steps: [50], 'max-latency': 2 }, { revision: 'slow', delayMs: 1500 });
  const done = new AbortController();
  const client = (async () => {
    while (!done.signal.aborted) {
      await Promise.all([
        app.request('h2', 'shop.test', 30, ...lot(9999)),
        app.request('h2', 'shop.test', 3, '--parallel', '--parallel-immediate', ...lot(0)),
      ]);
    }
  })();
  const result = await fixture.swarm('h1', release).finally(() => done.abort());
  await client;
  expect(result).toMatchObject({ exitCode: 6, stderr: expect.stringContaining('the p95 latency is') });
});

test('a canary gets its share of new clients, and a browser stays on one revision on all hosts', async () => {
  await swarm(shop(UNPROVEN, { revision: 'v3' }), '--detach');
  await untilServed('shop.test', '200 v3', ...lot(2999));
  expect(outcomesOf(await onAllHosts('shop.test', 6, ...lot(3000)))).toEqual(['200 v2']);

  const responses = await onAllHosts('shop.test', 200);
  const share = responses.filter(({ revision }) => revision === 'v3').length / responses.length;
  // More than five standard deviations.
  expect(Math.abs(share - 0.3)).toBeLessThan(0.1);
  for (const { revision, setCookie } of responses) {
    const value = /^skep_canary=(\d+); Path=\/; HttpOnly; SameSite=Lax$/.exec(setCookie)?.[1];
    expect(revision).toBe(Number(value ?? NaN) < 3000 ? 'v3' : 'v2');
  }

  const jar = join(fixture.folder, 'cookies');
  const first = await app.request('h1', 'shop.test', 1, '-c', jar);
  const later = await onAllHosts('shop.test', 20, '-b', jar);
  expect(outcomesOf(later)).toEqual(outcomesOf(first));
  expect(later.filter(({ setCookie }) => setCookie !== '')).toEqual([]);
});

test('the list of services shows the canary', async () => {
  expect(await swarm('service ls')).toMatch(/shop_web .* 2\/2 \(canary at 30%/);
});

test('a service that depends on a canary is updated before the switch', async () => {
  const revision = async () => (await fixture.swarm('h1', 'exec shop_worker sh -c', 'echo $REVISION')).stdout;
  await expect.poll(revision, WAIT).toBe('v3\n');
  expect(await stageOf('shop_web')).toMatchObject({ weight: 30 });
});

test('the virtual IP and the routing mesh reach only the live revision', async () => {
  const live = await tasksOf('shop.test', ...lot(9999));
  const wget = (name: string): string => `wget -qO- ${name}:${String(APP_PORT)}/cgi-bin/app`;
  const inside = await swarm(
    'run shop_worker sh -c',
    `for i in $(seq 12); do ${wget('web')}; ${wget('tasks.web')}; done`,
  );
  const tasks = inside.split('\n');
  expect(tasks).toHaveLength(24);
  expect(live).toEqual(expect.arrayContaining(tasks));
  expect(outcomesOf(await onAllHosts('shop.test:8080', 12))).toEqual(['200 v2']);
});

test('too little traffic promotes nothing and is a finding, and a rollback aborts the canary', async () => {
  const live = await tasksOf('shop.test', ...lot(9999));
  await expect.poll(() => stageOf('shop_web'), WAIT).toMatchObject({ waitsFor: 'traffic', weight: 30 });
  expect((await fixture.swarm('h1', 'doctor')).stdout).toContain('too few successful responses');
  expect(await fixture.swarmOk('h2', 'service rollout shop_web')).toMatch(
    /canary at 30%, waiting for more traffic\n[^]*Canary: +[1-9]\d* responses, 0 server errors/,
  );
  const responses = await app.during(['h2'], 'shop.test', () => swarm('service rollback shop_web'));
  expect(responses.filter(({ status }) => status !== 200)).toEqual([]);
  expect(await tasksOf('shop.test', ...lot(0))).toEqual(live);
});

test('a user promotes a canary before it has proved itself', async () => {
  await swarm(shop(UNPROVEN, { revision: 'v4' }), '--detach');
  await untilServed('shop.test', '200 v4', ...lot(0));
  const responses = await app.during(['h2'], 'shop.test', () => swarm('service promote shop_web'));
  expect(outcomesOf(responses)).toEqual(['200 v2', '200 v4']);
  expect(outcomesOf(await onAllHosts('shop.test', 6, ...lot(9999)))).toEqual(['200 v4']);
  await expect.poll(() => swarm('audit ls'), WAIT).toMatch(/service\.promote .*shop_web/);
  expect(await fixture.swarm('h1', 'service promote shop_web')).toMatchObject({
    exitCode: 6,
    stderr: expect.stringContaining('has no canary or blue-green update in progress'),
  });
});

test('blue-green offers a test domain, switches, and rolls back to the same tasks, without a failed request', async () => {
  const update = { strategy: 'blue-green', 'test-domain': 'next.blog.test' };
  const blog = (revision: string): string =>
    app.deployCommand('blog', {
      web: app.service('blog.test,next.blog.test', { update }, { revision, replicas: 2 }),
    });
  await swarm(blog('blue'));
  await untilServed('blog.test', '200 blue');
  const blue = await tasksOf('blog.test');
  const responses = await app.during(['h3'], 'blog.test', async () => {
    expect(await fixture.swarm('h1', blog('green'))).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('swarm service promote blog_web'),
    });
    await untilServed('next.blog.test', '200 green');
    expect(await tasksOf('blog.test')).toEqual(blue);
    const green = await tasksOf('next.blog.test');
    expect(green).toHaveLength(2);

    expect((await fixture.swarm('h1', 'service promote blog_web')).stderr).toContain(
      'converged, 2/2 running',
    );
    await untilServed('blog.test', '200 green');
    expect(await tasksOf('blog.test')).toEqual(green);
    expect(await swarm('service rollout blog_web')).toMatch(/Old tasks: +kept for (9m|10m)/);

    await swarm('service rollback blog_web');
    expect(await tasksOf('blog.test')).toEqual(blue);
    expect(await tasksOf('next.blog.test')).toEqual(blue);
  });
  expect(outcomesOf(responses)).toEqual(['200 blue', '200 green']);
  expect(responses.filter(({ setCookie }) => setCookie !== '')).toEqual([]);
  await swarm('stack rm blog');
});

test.each([
  [{ strategy: 'canary', steps: [50, 10] }, {}, /x-skep\.update\.steps.*rising percentages from 1 to 99/],
  [{ steps: [10] }, {}, /skep\.update\.steps.*set that, or remove the label/],
  [
    { strategy: 'blue-green', 'test-domain': 'other.test' },
    {},
    /skep\.update\.test-domain.*add it to skep\.domain/,
  ],
  [
    { strategy: 'canary' },
    { volumes: ['data:/data'] },
    /skep\.update\.strategy.*write to a volume.*use rolling updates/,
  ],
])('%j with %j is rejected with the field and the remedy', async (update, rest, message) => {
  const services = { web: { ...app.service('bad.test', { update }), ...rest } };
  const { exitCode, stderr } = await fixture.swarm(
    'h1',
    app.deployCommand('bad', services, { volumes: { data: {} } }),
  );
  expect(stderr).toMatch(message);
  expect(exitCode).toBe(2);
});

test('a new leader continues a step', async () => {
  const leader = await fixture.leader('h1');
  const others = HOSTS.filter((host) => host !== leader);
  const [host = ''] = others;
  // Without requests, the step cannot end before the leader is lost.
  await fixture.swarmOk(host, shop({ ...CANARY, steps: [40] }, { revision: 'v5' }), '--detach');
  await expect.poll(() => stageOf('shop_web', host), WAIT).toMatchObject({ weight: 40 });
  await fixture.lab.crash(leader);
  await expect
    .poll(() => app.api(`/nodes/${leader}`, host), WAIT)
    .toMatchObject({ status: { state: 'down' } });
  // Two live tasks and the canary.
  await fixture.waitReplicas(host, 'shop_web', '3/2');
  expect(await stageOf('shop_web', host)).toMatchObject({ weight: 40 });
  const responses = await app.during(others, 'shop.test', () =>
    expect.poll(() => stageOf('shop_web', host), WAIT).toBeNull(),
  );
  expect(outcomesOf(responses)).toEqual(['200 v4', '200 v5']);
  expect(outcomesOf(await app.request(host, 'shop.test', 6, ...lot(9999)))).toEqual(['200 v5']);
});
