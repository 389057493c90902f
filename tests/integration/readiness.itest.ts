import { mustCall } from '@skep/lab';
import type { Task } from '@skep/model';
import { expect, test, vi } from 'vitest';

import { LabFixture } from './lab-fixture.ts';

/** One task of `web` runs on each host, and serves the name of that host. The tests run in order and share state. */
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });
vi.setConfig({ testTimeout: 180_000 });

const WAIT = { timeout: 60_000, interval: 250 };
const SERVE = 'mkdir /site; hostname >/site/index.html; exec httpd -f -h /site';
const CHECK = '! cat /problem 2>/dev/null';

const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);

async function inside(host: string, service: string, script: string): Promise<string> {
  const id = await fixture.dockerOk(host, `ps --quiet --filter name=${service}.`);
  return fixture.dockerOk(host, 'exec', id, 'sh', '-c', script);
}

async function tasks(): Promise<Task[]> {
  const request = { method: 'GET', path: '/api/v1/tasks?service=web' };
  const { items } = (await mustCall(fixture.lab.host('h1').paths.apiSocket, request)) as { items: Task[] };
  return items;
}

/** Returns the hosts whose tasks respond on each path to the service. */
async function responders(): Promise<Record<string, string>> {
  const repeat = (command: string): string =>
    `for n in $(seq 24); do ${command}; done 2>/dev/null | grep -xE 'h1|h2|broken' | sort -u | xargs`;
  const fromOutside = async (command: string): Promise<string> =>
    (await fixture.client('sh', '-c', repeat(command))).stdout.trim();
  const addresses = ['h1', 'h2'].map((host) => fixture.lab.host(host).paths.address);
  const urls = (port: number): string =>
    addresses.map((address) => `http://${address}:${String(port)}/`).join(' ');
  const eachAddress = 'nslookup -type=a tasks.web | sed -n "s/^Address: //p" | xargs -rn1 wget -qO-';
  return {
    vip: await inside('h1', 'client', repeat('wget -qO- web')),
    dns: await inside('h1', 'client', repeat(eachAddress)),
    mesh: await fromOutside(`curl -s ${urls(8080)}`),
    proxy: await fromOutside(`curl -s -H Host:web.test ${urls(80)}`),
  };
}

const expectTraffic = (hosts: string): Promise<void> =>
  vi.waitFor(
    async () => expect(await responders()).toEqual({ vip: hosts, dns: hosts, mesh: hosts, proxy: hosts }),
    WAIT,
  );

test('a task leaves every path of traffic while it is not ready, and is never restarted', async () => {
  await swarm('network create back');
  const common = 'service create --detach --network back --stop-signal SIGKILL';
  await swarm(`${common} --name client --constraint node.hostname==h1`, fixture.image, 'sleep', '1000');
  await swarm(
    `${common} --name web --mode global --hostname {{.Node.Hostname}} --publish 8080:80`,
    ...[
      '--label',
      'skep.domain=web.test',
      '--label',
      'skep.domain.certificate=none',
      '--readiness-interval',
      '500ms',
    ],
    ...['--readiness-command', CHECK, fixture.image, 'sh', '-c', SERVE],
  );
  await expectTraffic('h1 h2');
  const ids = (await tasks()).map(({ id }) => id);

  await inside('h2', 'web', 'echo cache is cold >/problem');
  await expectTraffic('h1');
  expect(await swarm('service ps web')).toMatch(/h2 +Running +Not ready .*Last output: cache is cold/);

  await inside('h1', 'web', 'echo cache is cold >/problem');
  await expectTraffic('');
  expect(await swarm('domain ls')).toContain('domain.noTasks');
  await vi.waitFor(
    async () => expect((await fixture.swarm('h1', 'why web')).stdout).toContain('No task is ready'),
    WAIT,
  );
  await vi.waitFor(
    async () => expect((await fixture.swarm('h1', 'doctor')).stdout).toContain('No task is ready'),
    WAIT,
  );

  await inside('h1', 'web', 'rm /problem');
  await inside('h2', 'web', 'rm /problem');
  await expectTraffic('h1 h2');
  expect((await tasks()).map(({ id }) => id)).toEqual(ids);
});

test('a release with a check that never passes is rolled back', async () => {
  await swarm(
    'service update --detach web --hostname broken --update-order start-first --update-failure-action rollback --update-deadline 10s',
    ...['--readiness-command', 'echo no such page; false'],
  );
  await vi.waitFor(async () => {
    const started = (await tasks()).find(({ spec }) => spec.container.hostname === 'broken');
    expect(started?.status).toMatchObject({
      state: 'starting',
      reason: { params: { last: 'no such page' } },
    });
  }, WAIT);
  await vi.waitFor(
    async () => expect(await swarm('service inspect web')).toContain('rollback_completed'),
    WAIT,
  );
  await expectTraffic('h1 h2');
});
