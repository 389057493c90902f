import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { callSocket, must, run } from '@skep/lab';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });
const WAIT = { timeout: 60_000, interval: 200 };
const root = fixture.folder;
/** The storage that the plugins of both hosts serve. */
const remote = join(root, 'remote');
const pids = new Map<string, string>();

const onHost = (host: string, ...argv: string[]): string[] => fixture.lab.host(host).enter(argv);
const socketOf = (host: string): string =>
  join(fixture.lab.host(host).paths.runRoot, 'plugins', 'rclone.sock');

/** Starts `rclone serve docker`. `prefix` is a command that runs it. Version 1.60 hangs if it restores a mount. */
async function startPlugin(host: string, ...prefix: string[]): Promise<void> {
  const home = join(root, host);
  [home, remote, join(socketOf(host), '..')].forEach((path) => mkdirSync(path, { recursive: true }));
  const flags = [`--socket-addr=${socketOf(host)}`, `--base-dir=${home}/mounts`, `--cache-dir=${home}/cache`];
  const rclone = [
    ...prefix,
    'rclone',
    'serve',
    'docker',
    '--no-spec',
    '--forget-state',
    `--config=${home}/rclone.conf`,
    ...flags,
  ];
  const script = `"$@" </dev/null >>${home}/log 2>&1 & echo $!`;
  pids.set(host, (await must(onHost(host, 'sh', '-c', script, 'sh', ...rclone))).trim());
}

async function killPlugin(host: string): Promise<void> {
  const script = 'kill -KILL "$1"; while kill -0 "$1"; do sleep 0.05; done';
  await must(onHost(host, 'sh', '-c', script, 'sh', pids.get(host) ?? ''));
  pids.delete(host);
}

/** Kills a plugin, and removes the dead mount that would keep it from creating its volume. */
async function resetPlugin(host: string): Promise<void> {
  if (pids.has(host)) {
    await killPlugin(host);
  }
  await run(onHost(host, 'umount', '--lazy', join(root, host, 'mounts', 'media')));
  rmSync(socketOf(host), { force: true });
}

async function mountIds(host: string): Promise<unknown> {
  const request = { method: 'POST', path: '/VolumeDriver.Get', body: { Name: 'media' } };
  const { body } = await callSocket(socketOf(host), request);
  const parsed = (typeof body === 'string' ? JSON.parse(body) : body) as {
    Volume: { Status: { Mounts: unknown } };
  };
  return parsed.Volume.Status.Mounts;
}

const writers = (): string => readFileSync(join(remote, 'writers'), 'utf8');
const write = (host: string, word: string) =>
  fixture.docker(
    host,
    'run --rm --network none -v media:/media',
    fixture.image,
    'sh',
    '-c',
    `echo ${word} >/media/${word}`,
  );

afterAll(async () => {
  for (const host of ['h1', 'h2']) {
    await resetPlugin(host);
  }
});

test('a task waits for the plugin, and moves to another node with its data', async () => {
  await fixture.dockerOk(
    'h1',
    'service create --detach --name media --stop-signal KILL --env NODE={{.Node.Hostname}} --mount',
    `source=media,target=/media,volume-driver=rclone,volume-opt=remote=${remote},volume-opt=vfs-cache-mode=off`,
    fixture.image,
    'sh',
    '-c',
    'seen=$(cat /media/writers); echo $seen $NODE >/media/writers; exec sleep 1000',
  );
  await vi.waitFor(async () => {
    expect(await fixture.dockerOk('h1', 'service ps --no-trunc media')).toContain(
      'missing plugin on 2 nodes',
    );
  }, WAIT);
  await startPlugin('h2');
  await vi.waitFor(() => expect(writers()).toBe('h2\n'), WAIT);

  await startPlugin('h1');
  await fixture.dockerOk('h1', 'service update --detach --constraint-add node.hostname==h1 media');
  await vi.waitFor(() => expect(writers()).toBe('h2 h1\n'), WAIT);
  await vi.waitFor(async () => expect(await mountIds('h2')).toEqual([]), WAIT);
  await fixture.dockerOk('h1', 'service rm media');
});

test('starts that wait for a frozen plugin do not block other commands', async () => {
  const create = () =>
    fixture.dockerOk('h2', 'create --network none -v media:/media', fixture.image, 'sleep', '1000');
  const signal = (name: string) => must(onHost('h2', 'kill', name, pids.get('h2') ?? ''));
  const { dockerSocket } = fixture.lab.host('h2').paths;
  const start = (id: string) => callSocket(dockerSocket, { method: 'POST', path: `/containers/${id}/start` });
  const holder = await create();
  // The engine runs six starts at a time.
  const waiting = await Promise.all(Array.from({ length: 6 }, create));
  await start(holder);
  await signal('-STOP');
  onTestFinished(async () => void (await signal('-CONT')));
  const starts = Promise.all(waiting.map(start));
  await fixture.dockerOk('h2', 'run --rm --network none -v /other', fixture.image, 'true');
  expect((await fixture.docker('h2', 'volume rm media')).stderr).toContain('volume is in use');
  await signal('-CONT');
  expect((await starts).map(({ status }) => status)).toEqual(Array(6).fill(204));
  await fixture.dockerOk('h2', 'rm --force', holder, ...waiting);
});

test('containers fail while the plugin is dead or its mount is invisible, and work again afterwards', async () => {
  await fixture.dockerOk(
    'h2',
    'run --detach --name holder --network none -v media:/media',
    fixture.image,
    'sleep',
    '1000',
  );
  await killPlugin('h2');
  expect((await write('h2', 'dead')).stderr).toContain('volume plugin rclone is unavailable');
  await fixture.dockerOk('h2', 'rm --force holder');

  await resetPlugin('h2');
  await startPlugin('h2', 'unshare', '--mount', '--propagation', 'private');
  await vi.waitFor(
    async () => expect((await write('h2', 'hidden')).stderr).toContain('has no mount at'),
    WAIT,
  );

  await resetPlugin('h2');
  await startPlugin('h2');
  await vi.waitFor(async () => expect(await write('h2', 'back')).toMatchObject({ exitCode: 0 }), WAIT);
  expect(readFileSync(join(remote, 'back'), 'utf8')).toBe('back\n');
  await vi.waitFor(async () => expect(await mountIds('h2')).toEqual([]), WAIT);
  for (const node of ['h1', 'h2']) {
    await vi.waitFor(() => fixture.swarmOk('h1', `volume rm --force --node ${node} media`), WAIT);
  }
  expect(writers()).toBe('h2 h1\n');
});
