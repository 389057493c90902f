import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@skep/kernel/testing';
import { expect, test } from 'vitest';

import type { CommandResult } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Tests `pre_start` with real containers. The services run on the worker h2, and each test builds on the one before. */
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });
const WAIT_MS = 30_000;

const sh = (script: string): string[] => ['sh', '-c', script.replaceAll('$', () => '$$')];

function deploy(stack: string, services: Record<string, object>, ...flags: string[]): Promise<CommandResult> {
  const defaults = {
    image: fixture.image,
    stop_signal: 'KILL',
    stop_grace_period: '1s',
    deploy: { placement: { constraints: ['node.hostname==h2'] }, update_config: { monitor: '1s' } },
  };
  const file = join(fixture.folder, `${stack}.yml`);
  const all = Object.entries(services).map(([name, service]) => [name, { ...defaults, ...service }] as const);
  writeFileSync(join(fixture.folder, 'key'), 'hunter2');
  writeFileSync(
    file,
    JSON.stringify({
      services: Object.fromEntries(all),
      volumes: { data: {} },
      secrets: { key: { file: './key' } },
    }),
  );
  return fixture.swarm('h1', 'stack deploy -c', file, ...flags, stack);
}

function release(version: string, script: string): Promise<CommandResult> {
  return deploy('shop', {
    db: { command: sh('echo rows >/tmp/index.html; exec httpd -f -h /tmp') },
    web: {
      command: sh('grep -q $VERSION /data/index.html && exec httpd -f -p 8000 -h /data'),
      user: '1000',
      ports: ['18097:8000'],
      environment: { VERSION: version, MODE: 'serve' },
      volumes: ['data:/data'],
      secrets: ['key'],
      depends_on: ['db'],
      pre_start: [
        { image: fixture.image, command: sh('chown 1000 /data') },
        {
          command: sh(`set -e; ${script}; echo $VERSION >>index.html`),
          working_dir: '/data',
          environment: { MODE: 'migrate' },
        },
      ],
    },
  });
}

const running = (name: string): Promise<string> => fixture.dockerOk('h2', `ps --quiet --filter name=${name}`);
const inWeb = async (script: string): Promise<string> =>
  fixture.dockerOk('h2', 'exec', await running('shop_web.1'), 'sh', '-c', script);
const migrations = (): Promise<string> => inWeb('xargs </data/index.html');

function expectSuccess({ exitCode, stdout, stderr }: CommandResult): void {
  expect(exitCode, stdout + stderr).toBe(0);
}

function expectFailure({ exitCode, stderr }: CommandResult, ...texts: string[]): void {
  texts.forEach((text) => expect(stderr).toContain(text));
  expect(exitCode).toBe(6);
}

test('a first deploy reports a failed step with the end of its log', async () => {
  expectFailure(
    await release('v0', 'echo no table in $VERSION; exit 3'),
    'step 2 exited with code 3',
    'no table in v0',
  );
  expect(await running('shop_web')).toBe('');
  expect((await fixture.swarm('h1', 'why shop_web')).stdout).toContain('step 2 exited with code 3');
});

test('a step has the user, environment, secrets, volumes and networks of the service', async () => {
  expectSuccess(await release('v1', 'echo $(id -u) $MODE $(cat /run/secrets/key) $(wget -qO- db)'));
  expect(await migrations()).toBe('v1');
  expect(await fixture.dockerOk('h1', 'service logs shop_web')).toContain('1000 migrate hunter2 rows');
  expect(await fixture.swarmOk('h1', 'service logs shop_web')).toContain('no table in v0');
});

test('the old task serves all requests during a step, and stays after its failure', async () => {
  const before = await running('shop_web.1');
  const script = 'for i in 1 2 3 4; do wget -qO- web:8000 tasks.shop_web:8000; done; test -e fixed || exit 4';
  expectFailure(await release('v2', script), 'step 2 exited with code 4');
  expect(await running('shop_web.1')).toBe(before);
  await inWeb('touch /data/fixed');
  expectSuccess(await release('v2', script));
  expect(await migrations()).toBe('v1 v2');
});

test('a missing image is reported at once, and the release continues when it appears', async () => {
  const image = `${fixture.image}-late`;
  const app = { command: sh('sleep 777'), pre_start: [{ image, command: ['true'] }] };
  expectFailure(await deploy('late', { app }), 'step 1 failed', 'late');
  await fixture.dockerOk('h2', 'tag', fixture.image, image);
  await fixture.waitReplicas('h1', 'late_app', '1/1');
  await until(
    async () => /\blive\b/i.test(await fixture.swarmOk('h1', 'deployment inspect --pretty late')),
    WAIT_MS,
  );
});

test('an update by a Docker client runs the steps, and a rollback or restart does not', async () => {
  await fixture.dockerOk('h1', 'service update --env-add VERSION=v3 shop_web');
  await fixture.swarmOk('h1', 'service rollback shop_web');
  await fixture.swarmOk('h1', 'service restart shop_web');
  expect(await migrations()).toBe('v1 v2 v3');
});

const areBothKindsRunning = async (): Promise<boolean> =>
  (await running('(crash|hung)_app.*pre-start-2')) !== '' && (await running('once.pre-start-1')) !== '';

const cache = (script: string): Record<string, object> => ({
  app: {
    command: sh('cat /warm/file /anonymous/file | xargs; exec sleep 777'),
    environment: { SLOT: '{{.Task.Slot}}' },
    tmpfs: ['/warm'],
    volumes: ['/anonymous'],
    pre_start: [
      { per_replica: true, command: sh('echo slot $SLOT $(stat -fc %T /warm) >/warm/file; echo warmed') },
      { per_replica: true, command: sh(script) },
    ],
  },
});

test('per-replica steps fill the tmpfs and the anonymous volumes of each task', async () => {
  expectSuccess(await deploy('cache', cache('wc -l </warm/file >/anonymous/file')));
  await fixture.swarmOk('h1', 'service scale cache_app=2');
  const logs = await fixture.swarmOk('h1', 'service logs cache_app');
  ['slot 1 tmpfs 1', 'slot 2 tmpfs 1', 'warmed'].forEach((text) => expect(logs).toContain(text));
});

test('a failed per-replica step fails its task, which shows its log', async () => {
  expectFailure(
    await deploy('cache', cache('echo cold $SLOT; exit 5')),
    'step 2 exited with code 5',
    'cold 1',
  );
});

test('after a crash of swarmd, a release step continues and per-replica steps start again', async () => {
  const waiting = (file: string): string =>
    `echo run >>/data/${file}; until test -e /data/go; do sleep 0.2; done`;
  const volumes = ['data:/data', '/anonymous'];
  const once = { command: sh('sleep 777'), volumes, pre_start: [{ command: sh(waiting('once')) }] };
  const app = { ...cache(waiting('each'))['app'], volumes };
  expectSuccess(await deploy('crash', { app, once }, '--detach'));
  await until(areBothKindsRunning, WAIT_MS);
  await fixture.lab.host('h2').killAgent();
  await fixture.lab.host('h2').startAgent();
  await until(
    async () =>
      (
        await fixture.docker(
          'h2',
          'run --rm -v crash_data:/data',
          fixture.image,
          'sh',
          '-c',
          'test $(wc -l </data/each) = 2 && touch /data/go',
        )
      ).exitCode === 0,
    WAIT_MS,
  );
  await fixture.waitReplicas('h1', 'crash_once', '1/1');
  await fixture.waitReplicas('h1', 'crash_app', '1/1');
  expect(
    await fixture.dockerOk('h2', 'exec', await running('crash_app.1'), 'cat', '/data/once', '/warm/file'),
  ).toBe('run\nslot 1 tmpfs');
});

test('removing a stack stops its steps, and leaves no container or anonymous volume', async () => {
  const once = { command: sh('sleep 777'), pre_start: [{ command: sh('sleep 777') }] };
  expectSuccess(await deploy('hung', { ...cache('sleep 777'), once }, '--detach'));
  await until(areBothKindsRunning, WAIT_MS);
  for (const stack of ['hung', 'late', 'crash', 'cache', 'shop']) {
    await fixture.dockerOk('h1', 'stack rm', stack);
  }
  await until(async () => (await fixture.dockerOk('h2', 'ps --all --quiet')) === '', WAIT_MS);
  await until(async () => !/[\da-f]{64}/.test(await fixture.dockerOk('h2', 'volume ls --quiet')), WAIT_MS);
});
