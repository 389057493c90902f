import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, test, vi } from 'vitest';

import { mustCall, waitUntil } from '@skep/lab';
import type { Task } from '@skep/model';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 1, managers: 1, readsHistory: false });
vi.setConfig({ testTimeout: 120_000 });

const hostPort = (published: number): object => ({ ports: [{ mode: 'host', target: 80, published }] });
const VOLUMES = {
  data: {},
  bad: { driver_opts: { type: 'tmpfs', device: 'tmpfs', o: 'size=lots' } },
  nfs: { driver_opts: { type: 'nfs', device: ':/export', o: 'addr=127.0.0.1,nonsense' } },
};

async function deploy(stack: string, settings: object): Promise<void> {
  const file = join(fixture.folder, `${stack}.json`);
  const app = {
    image: fixture.image,
    entrypoint: ['sleep', '1000'],
    stop_signal: 'SIGKILL',
    volumes: ['data:/data'],
    ...settings,
  };
  writeFileSync(
    file,
    JSON.stringify({ services: { app }, volumes: VOLUMES, configs: { note: { content: 'a' } } }),
  );
  await fixture.swarmOk('h1', `stack deploy --detach -c ${file} ${stack}`);
}

async function tasksOf(stack: string): Promise<Task[]> {
  const { items } = (await mustCall(fixture.lab.host('h1').paths.apiSocket, {
    method: 'GET',
    path: `/api/v1/tasks?service=${stack}_app`,
  })) as { items: Task[] };
  return items;
}

/** Deploys, and returns the first new task that runs or has failed. */
async function release(stack: string, settings: object, old?: Task): Promise<Task> {
  await deploy(stack, settings);
  let found: Task | undefined;
  const isDone = async (): Promise<boolean> => {
    found = (await tasksOf(stack)).find(
      ({ specVersion, status }) =>
        specVersion !== old?.specVersion && ['running', 'failed', 'rejected'].includes(status.state),
    );
    return found !== undefined;
  };
  await waitUntil(`a new task of ${stack} runs or fails`, isDone, { timeoutMs: 60_000, everyMs: 200 });
  return found!;
}

describe.concurrent('an update', () => {
  test.each<[string, string, object]>([
    ['executable', 'start.command', { entrypoint: ['missing'], init: true }],
    ['user', 'start.runtime', { user: 'missing' }],
    ['sysctl', 'start.runtime', { sysctls: { 'net.core.missing': '1' } }],
    ['device', 'start.runtime', { devices: ['/dev/missing:/dev/missing'] }],
    ['tmpfs', 'start.runtime', { tmpfs: ['/scratch:uid=4294967295'] }],
    ['volume', 'start.volume', { volumes: ['bad:/bad'] }],
    ['nfs', 'start.volume', { volumes: ['nfs:/nfs'] }],
    [
      'subpath',
      'start.volume',
      { volumes: [{ type: 'volume', source: 'data', target: '/data', volume: { subpath: 'missing' } }] },
    ],
    ['config', 'start.runtime', { configs: [{ source: 'note', target: '/etc/passwd/note' }] }],
    [
      'receiver',
      'start.log',
      { logging: { driver: 'syslog', options: { 'syslog-address': 'tcp://127.0.0.1:1' } } },
    ],
    ['port', 'start.port', hostPort(8081)],
  ])('with a bad %s is rejected while the old task runs', async (stack, code, settings) => {
    if (stack === 'port') {
      await fixture.dockerOk('h1', `run -d -p 8081:80 --stop-signal SIGKILL ${fixture.image} sleep 1000`);
    }
    const old = await release(stack, {});
    const { status } = await release(stack, settings, old);
    expect(status).toMatchObject({ state: 'rejected', reason: { code } });
    expect((await tasksOf(stack)).find(({ id }) => id === old.id)).toMatchObject({
      desiredState: 'running',
      status: { state: 'running' },
    });
  });

  test('takes over the host port of the old task, and runs an executable from its volume', async () => {
    const common = { ...hostPort(8080), configs: ['note'] };
    const serve = 'httpd -f -p 80';
    const old = await release('good', { ...common, entrypoint: serve });
    const id = old.status.container?.containerId ?? '';
    await fixture.dockerOk('h1', 'exec', id, 'sh', '-c', 'cp "$(which httpd)" /data/httpd');
    const next = await release('good', { ...common, entrypoint: `/data/${serve}` }, old);
    expect(next.status).toMatchObject({ state: 'running' });
  });
});

test('a first start fails as in Docker', async () => {
  const { status } = await release('first', { entrypoint: ['missing'] });
  expect(status).toMatchObject({ state: 'failed', reason: { code: 'start.command' } });
});
