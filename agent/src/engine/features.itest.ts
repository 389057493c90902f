import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';

import { until } from '@skep/kernel/testing';
import { buildTar, startRegistry, type RegistryProcess } from '@skep/oci/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { EngineFixture, recordEvents } from './testing/engine-fixture.ts';

const none = { image: 'busybox', network: { mode: 'none' } } as const;
const sleeper = { ...none, cmd: ['sleep', '1000'] } as const;

const RAMFS_MAGIC = 0x858458f6;

let fixture: EngineFixture;
let registry: RegistryProcess;

beforeAll(async () => {
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
  registry = await startRegistry({ directory: `${fixture.root}/registry` });
});

afterAll(async () => {
  await registry.stop();
  expect(await fixture.destroy()).toEqual([]);
});

test('volumes are populated from the image, shared, kept, and protected while in use', async () => {
  const { volumes } = fixture.engine;
  const mounts = [{ type: 'volume', source: 'shared', target: '/etc' }] as const;
  const writer = await fixture.start({ ...sleeper, mounts });
  expect(await fixture.inside(writer, 'echo hi > /etc/new; cat /etc/passwd | head -1')).toBe(
    'root:x:0:0:root:/root:/bin/sh\n',
  );
  const reader = await fixture.start({ ...sleeper, mounts: [{ ...mounts[0], readOnly: true }] });
  expect(await fixture.inside(reader, 'cat /etc/new; touch /etc/x 2>&1')).toMatch(/^hi\n.*Read-only/);
  await expect(volumes.remove('shared')).rejects.toThrow('volume is in use');
  const anonymous = await fixture.start({ ...sleeper, anonymousVolumes: ['/data'] });
  const [point] = (await fixture.engine.containers.inspect(anonymous)).mounts;
  expect(volumes.has(point?.name ?? '')).toBe(true);
  await fixture.remove(writer, reader, anonymous);
  expect(volumes.has(point?.name ?? '')).toBe(false);
  expect((await volumes.inspect('shared')).usedBy).toEqual([]);
  await volumes.remove('shared');
});

test('mounts a volume as tmpfs according to its options', async () => {
  const { volumes } = fixture.engine;
  await volumes.create({ name: 'fast', options: { type: 'tmpfs', device: 'tmpfs', o: 'size=1m' } });
  const id = await fixture.start({
    ...sleeper,
    mounts: [{ type: 'volume', source: 'fast', target: '/fast' }],
  });
  expect(await fixture.inside(id, 'df -k /fast | tail -1')).toMatch(/1024/);
  await fixture.remove(id);
  await volumes.remove('fast');
});

test('mounts secrets and configs with their owner and mode, and never writes them to disk', async () => {
  const canary = 'canary-3f9a7c';
  const id = await fixture.start({
    ...sleeper,
    files: [
      { kind: 'secret', target: 'key', content: Buffer.from(canary), uid: 33, mode: 0o400 },
      { kind: 'secret', target: '/run/secrets/deep/er', content: Buffer.from('x') },
      { kind: 'config', target: '/etc/app.conf', content: Buffer.from('a=1\n') },
      { kind: 'config', target: '/start', content: Buffer.from('#!/bin/sh\necho up'), mode: 0o555 },
    ],
  });
  expect(
    await fixture.inside(
      id,
      'ls -ln /run/secrets/key | cut -c1-10; cat /run/secrets/key /run/secrets/deep/er /etc/app.conf',
    ),
  ).toBe(`-r--------\n${canary}xa=1\n`);
  expect(await fixture.inside(id, 'cat /run/secrets/key', 'www-data')).toBe(canary);
  expect(await fixture.inside(id, '/start')).toMatch(/^up/);
  expect(await fixture.inside(id, '(echo > /run/secrets/key) 2>&1; mount | grep secrets')).toMatch(
    /Read-only.*\n.*ramfs/,
  );
  const found = execFileSync('sh', ['-c', `grep -rl ${canary} ${fixture.root}/data || true`], {
    encoding: 'utf8',
  });
  expect(found).toBe('');
  await fixture.remove(id);
});

test.each(['crun', 'runc'])(
  'keeps secret variables in the ramfs under %s, across a restart of the engine',
  async (runtime) => {
    const canary = 'canary-é"\\\n=71d0';
    const files = [
      { kind: 'variable', target: 'TOKEN', content: Buffer.from(canary) },
      { kind: 'variable', target: 'BIG', content: Buffer.alloc(131_067, 'x') },
    ] as const;
    const id = await fixture.start({
      ...none,
      runtime,
      files,
      cmd: ['sh', '-c', 'echo ${#BIG}; exec sleep 1000'],
    });
    await fixture.close();
    const { containers, execs } = await fixture.open();
    await execs.startDetached(await execs.create(id, { cmd: ['sleep', '1000'] }));
    expect(
      await fixture.inside(id, 'printf %s "$TOKEN"; ls /run/secrets 2>/dev/null; true', 'www-data'),
    ).toBe(canary);
    expect(await fixture.inside(id, 'grep -c =71d0 /proc/1/environ')).toBe('1\n');
    expect(await fixture.logText(id)).toBe('131067\n');
    expect(JSON.stringify(await containers.inspect(id))).not.toContain('=71d0');
    const grep = ['-rlaF', '--devices=skip', '--exclude-dir=merged', '=71d0', fixture.root];
    const paths = spawnSync('grep', grep, { encoding: 'utf8' }).stdout.trim().split('\n');
    expect(new Set(paths.map((path) => statfsSync(path).type))).toEqual(new Set([RAMFS_MAGIC]));
    await containers.stop(id, { timeoutSeconds: 0 });
    await containers.start(id);
    expect(await fixture.inside(id, 'printf %s "$TOKEN"')).toBe(canary);
    await fixture.remove(id);
    expect(paths.filter((path) => existsSync(path))).toEqual([]);
  },
);

test('applies resource limits and reports an OOM kill', async () => {
  const recorded = recordEvents(fixture.engine);
  const id = await fixture.start({
    ...sleeper,
    resources: { memoryBytes: 32 * 1024 * 1024, nanoCpus: 500_000_000, pidsLimit: 50 },
  });
  const stats = await fixture.engine.containers.stats(id);
  expect(stats).toMatchObject({ memoryLimitBytes: 32 * 1024 * 1024, pidsLimit: 50 });
  expect(stats.pids).toBeGreaterThan(0);
  const usage = fixture.engine.containers.usage(id);
  expect(usage).toMatchObject({
    pids: stats.pids,
    oomKillsTotal: 0,
    throttledSecondsTotal: expect.any(Number),
  });
  expect(usage?.cpuSecondsTotal).toBeGreaterThan(0);
  expect(usage?.memoryBytes).toBeGreaterThan(0);
  await fixture.engine.containers.update(id, {
    resources: { memoryBytes: 64 * 1024 * 1024, memorySwapBytes: -1 },
  });
  expect((await fixture.engine.containers.stats(id)).memoryLimitBytes).toBe(64 * 1024 * 1024);
  await fixture.remove(id);
  const oomKilled = await fixture.start({
    ...none,
    cmd: ['sh', '-c', 'exec dd if=/dev/zero of=/dev/null bs=200M count=1'],
    resources: { memoryBytes: 16 * 1024 * 1024, memorySwapBytes: 16 * 1024 * 1024 },
  });
  const status = await fixture.engine.containers.wait(oomKilled);
  expect(status).toMatchObject({ exitCode: 137, isOomKilled: true });
  expect(recorded.actions()).toContain('oom');
  expect(fixture.engine.containers.usage(oomKilled)).toBeUndefined();
  await fixture.remove(oomKilled);
});

test('pauses and unpauses a container, and stops a paused one', async () => {
  const { containers } = fixture.engine;
  const id = await fixture.start({
    ...none,
    cmd: ['sh', '-c', 'trap "exit 0" TERM; while :; do echo t; sleep 0.02; done'],
  });
  await containers.pause(id);
  const before = await fixture.logText(id);
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(await fixture.logText(id)).toBe(before);
  await expect(fixture.engine.execs.create(id, { cmd: ['true'] })).rejects.toThrow('is paused');
  await containers.unpause(id);
  await until(async () => (await fixture.logText(id)).length > before.length);
  await containers.pause(id);
  await containers.stop(id, { timeoutSeconds: 5 });
  expect((await containers.inspect(id)).state.status).toBe('exited');
  await fixture.remove(id);
});

test('a health check goes from starting to healthy to unhealthy', async () => {
  const recorded = recordEvents(fixture.engine);
  const id = await fixture.start({
    ...sleeper,
    healthcheck: { test: ['CMD-SHELL', 'test -e /ok'], intervalMs: 50, timeoutMs: 5000, retries: 2 },
  });
  expect((await fixture.engine.containers.inspect(id)).state.health?.status).toBe('starting');
  await fixture.inside(id, 'touch /ok');
  await until(() => recorded.actions().includes('health_status: healthy'));
  await fixture.inside(id, 'rm /ok');
  await until(() => recorded.actions().includes('health_status: unhealthy'));
  await fixture.remove(id);
});

test('restarts until the retry limit with on-failure, and until stopped with always', async () => {
  const { containers } = fixture.engine;
  const failing = await fixture.start({
    ...none,
    cmd: ['sh', '-c', 'exit 3'],
    restartPolicy: { name: 'on-failure', maximumRetryCount: 2 },
  });
  await until(async () => (await containers.inspect(failing)).state.status === 'exited');
  expect(await containers.inspect(failing)).toMatchObject({ restartCount: 2, state: { exitCode: 3 } });
  const always = await fixture.start({
    ...none,
    cmd: ['sh', '-c', 'exit 0'],
    restartPolicy: { name: 'always' },
  });
  await until(async () => (await containers.inspect(always)).restartCount >= 2);
  await containers.stop(always);
  expect((await containers.inspect(always)).state.status).toBe('exited');
  await fixture.remove(failing, always);
});

test.each([
  ['a file', '/etc', { path: 'hosts', type: 'file', content: 'new' }],
  ['a symbolic link', '/etc', { path: 'hosts', type: 'symlink', linkPath: 'x' }],
  ['a file in place of a directory', '/', { path: 'tmpfs', type: 'file', content: 'new' }],
] as const)(
  'rejects a copy of %s onto a mount point, which would detach the mount',
  async (_title, path, entry) => {
    const id = await fixture.start({ ...sleeper, mounts: [{ type: 'tmpfs', target: '/tmpfs' }] });
    await fixture.inside(id, 'echo kept | tee /tmpfs/a >/etc/hosts');
    const copy = fixture.engine.containers.putArchive(id, path, Readable.from([buildTar([entry])]));
    await expect(copy).rejects.toThrow('is a mount point');
    expect(await fixture.inside(id, 'cat /tmpfs/a /etc/hosts')).toBe('kept\nkept\n');
    await fixture.remove(id);
  },
);

test('a copy does not take the owner and mode of the root of an archive', async () => {
  const { containers, volumes } = fixture.engine;
  const tar = (uid: number, mode: number): Readable =>
    Readable.from([
      buildTar([
        { path: './', type: 'directory', uid, mode },
        { path: './file', type: 'file', content: 'x' },
      ]),
    ]);
  const { mountpoint } = await volumes.create({ name: 'owned' });
  writeFileSync(`${mountpoint}/file`, 'x');
  chownSync(mountpoint, 70, 0);
  chmodSync(mountpoint, 0o700);
  const mounts = [
    { type: 'volume', source: 'owned', target: '/data' },
    { type: 'volume', target: '/tmp' },
  ] as const;
  const id = await fixture.start({ ...sleeper, mounts });
  const copy = async (): Promise<void> => {
    for (const path of ['/data', '/tmp', '/etc', '/']) {
      await containers.putArchive(id, path, tar(33, 0o750));
    }
  };
  await copy();
  await containers.stop(id, { timeoutSeconds: 0 });
  await copy();
  await containers.start(id);
  expect(await fixture.inside(id, 'stat -c %u:%a /data /tmp /etc /')).toBe('70:700\n0:1777\n0:755\n0:755\n');
  await fixture.remove(id);
  await volumes.remove('owned');
});

test('copies files to and from running and stopped containers without escaping the root', async () => {
  const { containers } = fixture.engine;
  const id = await fixture.start({ ...sleeper, mounts: [{ type: 'tmpfs', target: '/tmpfs' }] });
  const tar = (name: string, content: string): Readable =>
    Readable.from([buildTar([{ path: name, type: 'file', content, uid: 33, mode: 0o640 }])]);
  await containers.putArchive(id, '/tmpfs', tar('a', 'one'));
  await fixture.inside(id, 'ln -s /etc /tmp/link; ln -s ../../../../../.. /tmp/up');
  await containers.putArchive(id, '/tmp/link', tar('put', 'two'));
  expect(await fixture.inside(id, 'cat /tmpfs/a /etc/put; stat -c %u:%a /etc/put')).toBe('onetwo33:640\n');
  expect(await containers.statPath(id, '/tmp/link')).toMatchObject({ name: 'link', linkTarget: '/etc' });
  await expect(containers.getArchive(id, '/missing')).rejects.toThrow('Could not find the file');
  await containers.putArchive(id, '/tmp/up', tar('escaped', 'x'));
  expect(await fixture.inside(id, 'cat /escaped')).toBe('x');
  const { existsSync } = await import('node:fs');
  expect(existsSync('/escaped')).toBe(false);
  await containers.stop(id, { timeoutSeconds: 0 });
  const out = await containers.getArchive(id, '/etc/put');
  expect(out.stat).toMatchObject({ name: 'put', sizeBytes: 3 });
  const chunks: Buffer[] = [];
  for await (const chunk of out.tar as AsyncIterable<Buffer>) {
    chunks.push(chunk);
  }
  expect(Buffer.concat(chunks).subarray(512, 515).toString()).toBe('two');
  const changes = await containers.diff(id);
  expect(changes.map((change) => change.path)).not.toContain('/etc/hosts');
  expect(changes).toContainEqual({ path: '/etc', kind: 'modified' });
  expect(changes).toContainEqual({ path: '/etc/put', kind: 'added' });
  await fixture.remove(id);
});

test.each(['crun', 'runc'])(
  'under %s, running containers leave no overlay mounts on the host',
  async (runtime) => {
    const { containers } = fixture.engine;
    const sleeping = { ...sleeper, runtime };
    const roots = (): readonly string[] =>
      readFileSync('/proc/self/mounts', 'utf8')
        .split('\n')
        .filter((line) => line.includes(`${fixture.root}/`) && line.startsWith('overlay '));
    const [id, ready] = await Promise.all([
      fixture.start({ ...sleeping, mounts: [{ type: 'tmpfs', target: '/tmpfs' }] }),
      containers.create(sleeping).then(async (created) => {
        await containers.prepare(created.id);
        return created.id;
      }),
    ]);
    expect(roots()).toEqual([]);
    const file = buildTar([{ path: 'early', type: 'file', content: 'here' }]);
    await containers.putArchive(ready, '/', Readable.from([file]));
    await containers.start(ready);
    expect(await fixture.inside(ready, 'cat /early')).toBe('here');
    await fixture.inside(id, 'echo mine > /own; echo hidden > /tmpfs/not-its-own; rm /bin/true');
    const { overlay, state } = await containers.inspect(id);
    expect(overlay.merged).toBe(`/proc/${String(state.pid)}/root`);
    expect(readFileSync(`${overlay.merged}/own`, 'utf8')).toBe('mine\n');
    const names = (await buffer(await containers.exportArchive(id))).toString('latin1');
    expect(['own\0', 'bin/sh\0', 'not-its-own', 'bin/true\0'].map((name) => names.includes(name))).toEqual([
      true,
      true,
      false,
      false,
    ]);
    await until(() => roots().length === 0);
    await containers.stop(id, { timeoutSeconds: 0 });
    await containers.start(id);
    expect(await fixture.inside(id, 'cat /own')).toBe('mine\n');
    await Promise.all([id, ready].map((each) => fixture.remove(each)));
  },
);

test('commits, pushes, pulls and runs an image', async () => {
  const { containers, images } = fixture.engine;
  const id = await fixture.start(sleeper);
  await fixture.inside(id, 'echo committed > /note; rm /etc/group /.dockerenv');
  expect(await containers.diff(id)).toContainEqual({ path: '/.dockerenv', kind: 'deleted' });
  const reference = `${registry.domain}/made/here:1`;
  const imageId = await images.commit(id, {
    reference,
    changes: ['CMD ["cat", "/note"]', 'LABEL a=b'],
    message: 'a note',
    author: 'Ada <ada@example.org>',
  });
  expect(await images.inspect(imageId)).toMatchObject({ comment: 'a note', author: 'Ada <ada@example.org>' });
  expect((await images.history(imageId))[0]).toMatchObject({ id: imageId, comment: 'a note' });
  await fixture.remove(id);
  const pushed = await images.push(reference);
  expect((await images.remove(reference)).deleted[0]).toBe(imageId);
  await expect(containers.create({ ...none, image: reference })).rejects.toThrow('No such image');
  const pulled = await images.pull(reference);
  expect(pulled).toMatchObject({ digest: pushed.digest, imageId, isNew: true });
  expect(await images.inspect(reference)).toMatchObject({ labels: { a: 'b' }, tags: [reference] });
  const again = await fixture.start({ ...none, image: reference });
  await containers.wait(again);
  expect(await fixture.logText(again)).toBe('committed\n');
  // The image has a whiteout for /.dockerenv, but the new container still gets the file.
  expect(await containers.statPath(again, '/.dockerenv')).toMatchObject({ sizeBytes: 0 });
  const nameless = await images.commit(again, {});
  expect(await images.inspect(nameless)).toMatchObject({ comment: '', author: '' });
  await images.remove(nameless);
  await expect(images.remove(reference)).rejects.toThrow('(must force) - container');
  await fixture.remove(again);
  await images.remove(reference);
});

test('logs: tail, since, follow until the end, rotation', async () => {
  const { containers } = fixture.engine;
  const id = await fixture.start({
    ...none,
    cmd: ['sh', '-c', 'for i in $(seq 1 20); do echo line $i; sleep 0.05; done'],
    logging: { options: { 'max-size': '64', 'max-file': '50' } },
  });
  const followed: string[] = [];
  for await (const record of containers.logs(id, { follow: true })) {
    followed.push(record.data.toString().trim());
  }
  const all = Array.from({ length: 20 }, (_, index) => `line ${String(index + 1)}`);
  expect(followed).toEqual(all);
  const read = async (options: Parameters<typeof containers.logs>[1]): Promise<string[]> => {
    const lines: string[] = [];
    for await (const record of containers.logs(id, options)) {
      lines.push(record.data.toString().trim());
    }
    return lines;
  };
  expect(await read({})).toEqual(all);
  expect(await read({ tail: 3 })).toEqual(all.slice(-3));
  expect(await read({ tail: 0 })).toEqual([]);
  expect(await read({ stdout: false })).toEqual([]);
  const middle: number[] = [];
  for await (const record of containers.logs(id)) {
    middle.push(record.timeMs);
  }
  expect(await read({ sinceMs: middle[10] ?? 0 })).toEqual(all.slice(10));
  expect(await read({ untilMs: middle[9] ?? 0 })).toEqual(all.slice(0, 10));
  expect(await read({ sinceMs: middle[5] ?? 0, tail: 2 })).toEqual(all.slice(-2));
  await fixture.remove(id);
});

test('keeps a log within its size limit under heavy writes', async () => {
  const burst = 'i=$((i+1)); yes "round $i" | head -n 20000; sleep 0.2';
  const id = await fixture.start({
    ...none,
    cmd: ['sh', '-c', `i=0; until [ -e /stop ]; do ${burst}; done; echo last; sleep 1000`],
    logging: { options: { 'max-size': '100000', 'max-file': '2' } },
  });
  const { log } = (await fixture.engine.containers.inspect(id)).paths;
  const copy = `${log}.1.new`;
  const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  const logBytes = (): number =>
    readdirSync(dirname(log))
      .map((name) => join(dirname(log), name))
      .filter((path) => path.startsWith(log) && path !== copy)
      .reduce((sum, path) => sum + sizeOf(path), 0);

  // Samples follow each other closely: the peak lasts only a few milliseconds.
  const peak = { log: 0, copy: 0 };
  const end = Date.now() + 6000;
  while (Date.now() < end) {
    peak.log = Math.max(peak.log, logBytes());
    peak.copy = Math.max(peak.copy, sizeOf(copy));
    await pause(1);
  }
  // During a burst, conmon stops each of the two files at 200,000 bytes.
  expect(peak.log).toBeGreaterThan(100_000);
  expect(peak.log).toBeLessThanOrEqual(400_000);
  // The temporary copy that replaces the rotated file holds only the lines to keep.
  expect(peak.copy).toBeLessThanOrEqual(100_000);

  await fixture.inside(id, 'touch /stop');
  await until(async () => (await fixture.logText(id)).endsWith('last\n'));
  await until(() => logBytes() <= 200_000 && !existsSync(copy));
  await fixture.remove(id);
});

test('shares namespaces with another container or the host', async () => {
  const first = await fixture.start({ ...sleeper, namespaces: { ipc: 'shareable' } });
  const second = await fixture.start({
    ...sleeper,
    network: { mode: `container:${first}` },
    namespaces: { pid: `container:${first}`, ipc: `container:${first}` },
  });
  await fixture.inside(first, 'echo shared > /dev/shm/x');
  expect(await fixture.inside(second, 'cat /dev/shm/x; cat /proc/[0-9]*/comm | grep -c sleep')).toMatch(
    /^shared\n2\n/,
  );
  const host = await fixture.start({ ...sleeper, network: { mode: 'host' }, namespaces: { uts: 'host' } });
  const { hostname } = await import('node:os');
  expect((await fixture.inside(host, 'hostname')).trim()).toBe(hostname());
  await fixture.remove(second, first, host);
});

test('a container that joins a network namespace has the hostname and resolver files of its owner', async () => {
  const { containers } = fixture.engine;
  const owner = await fixture.start({ ...sleeper, hostname: 'vpn' });
  const joiner = await fixture.start({ ...sleeper, network: { mode: `container:${owner}` } });
  const named = await fixture.start({
    ...sleeper,
    hostname: 'own',
    network: { mode: `container:${joiner}` },
  });
  await fixture.inside(owner, 'echo nameserver 10.8.0.1 >/etc/resolv.conf');
  const script = 'hostname; cat /etc/hostname /etc/resolv.conf';
  expect(await fixture.inside(joiner, script)).toBe('vpn\nvpn\nnameserver 10.8.0.1\n');
  expect(await fixture.inside(named, script)).toBe('own\nown\nnameserver 10.8.0.1\n');
  await containers.stop(joiner, { timeoutSeconds: 0 });
  const { hosts, resolvConf } = (await containers.inspect(owner)).paths;
  expect(await containers.inspect(joiner)).toMatchObject({
    effective: { hostname: 'vpn' },
    paths: { hosts, resolvConf },
  });
  const { tar } = await containers.getArchive(joiner, '/etc/resolv.conf');
  expect((await buffer(tar)).toString()).toContain('nameserver 10.8.0.1');
  await fixture.remove(named, joiner, owner);
});

test.each(['renamed', 'started', 'removed'])(
  'a container that is %s during a copy leaves no mount',
  async (change) => {
    const { containers } = fixture.engine;
    const name = `copied-${change}`;
    const { id } = await containers.create({ ...sleeper, name, anonymousVolumes: ['/data'] });
    const archive = Readable.from([buildTar([{ path: 'f', type: 'file', content: 'kept' }])]);
    await containers.putArchive(id, '/data', archive);
    const copy = containers.getArchive(name, '/');
    if (change === 'removed') {
      // The copy may fail, because its files are deleted.
      await Promise.all([fixture.remove(id), copy.then(({ tar }) => buffer(tar)).catch(() => undefined)]);
    } else {
      await (change === 'started' ? containers.start(id) : containers.rename(id, 'other'));
      expect((await buffer((await copy).tar)).includes('kept')).toBe(true);
      await fixture.remove(id);
    }
    const isOwn = (leftover: string): boolean => leftover.includes('file-views') || leftover.includes(id);
    await expect.poll(() => fixture.leftovers().filter(isOwn)).toEqual([]);
  },
);

test('privileged containers have devices, can mount, and have no seccomp filter', async () => {
  const id = await fixture.start({ ...sleeper, security: { privileged: true } });
  expect(
    await fixture.inside(
      id,
      'grep Seccomp: /proc/1/status; mount -t tmpfs x /tmp && echo mounted; test -e /dev/full && echo device',
    ),
  ).toBe('Seccomp:\t0\nmounted\ndevice\n');
  const top = await fixture.engine.containers.top(id);
  expect(top.processes.map((row) => row.at(-1))).toEqual(['sleep 1000']);
  await fixture.remove(id);
});

test('injects CDI devices with their environment, mounts and hooks', async () => {
  const kind = `skep${String(process.pid)}.test/null`;
  const file = `/run/cdi/skep-test-${String(process.pid)}.json`;
  const hookOutput = join(fixture.root, 'told');
  const containerEdits = {
    env: ['FROM_DRIVER=yes'],
    mounts: [{ hostPath: fixture.root, containerPath: '/driver', options: ['ro'] }],
    hooks: [{ hookName: 'createContainer', path: '/bin/sh', args: ['sh', '-c', `cat > ${hookOutput}`] }],
  };
  const devices = [
    { name: '0', containerEdits: { deviceNodes: [{ path: '/dev/void', hostPath: '/dev/null' }] } },
  ];
  const created = mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify({ cdiVersion: '0.6.0', kind, containerEdits, devices }));
  try {
    const gpus = [{ driver: 'cdi', ids: [`${kind}=0`] }];
    const id = await fixture.start({ ...sleeper, resources: { gpus } });
    expect(
      await fixture.inside(id, 'echo $FROM_DRIVER; echo x > /dev/void; test -c /dev/void; ls /driver'),
    ).toMatch(/^yes\n(.*\n)*told\n/);
    expect(JSON.parse(readFileSync(hookOutput, 'utf8'))).toMatchObject({ id });
    await fixture.remove(id);
  } finally {
    rmSync(created ?? file, { recursive: true });
  }
  const gpus = [{ driver: 'cdi', ids: [`${kind}=0`] }];
  await expect(fixture.start({ ...sleeper, resources: { gpus } })).rejects.toThrow(
    `this node has no devices of kind "${kind}"`,
  );
});

test("resolves names and ID prefixes, and rejects a duplicate name with Docker's message", async () => {
  const { containers } = fixture.engine;
  const { id } = await containers.create({ ...sleeper, name: 'worker-1' });
  expect(containers.resolve('/worker-1')).toBe(id);
  expect(containers.resolve(id.slice(0, 12))).toBe(id);
  await expect(containers.create({ ...sleeper, name: 'worker-1' })).rejects.toThrow(
    `Conflict. The container name "/worker-1" is already in use by container "${id}"`,
  );
  await containers.rename(id, 'worker-2');
  expect(() => containers.resolve('worker-1')).toThrow('No such container: worker-1');
  await fixture.remove(id);
});

/** Starts a container that appends to a file in a volume; returns its id and the size of that file. */
async function startWriter(volume: string, config = {}): Promise<{ id: string; size: () => number }> {
  const mounts = [{ type: 'volume', source: volume, target: '/data' }] as const;
  const cmd = ['sh', '-c', 'while :; do echo >> /data/log; sleep 0.01; done'];
  const id = await fixture.start({ ...none, cmd, mounts, ...config });
  const file = join(fixture.engine.volumes.mountpoint(volume), 'log');
  const size = (): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  await until(() => size() > 0);
  return { id, size };
}

const statusOf = async (id: string): Promise<string> =>
  (await fixture.engine.containers.inspect(id)).state.status;

test('a freeze stops the writers of a volume, delays starts and commands, and fails no health check', async () => {
  const { containers, freezer } = fixture.engine;
  // The probe ends when the file exists, which the test creates during the freeze.
  const probe = 'touch /data/probing; until [ -e /data/go ]; do sleep 0.02; done';
  // Only the freeze may make a probe time out. In the virtual machine, its start alone can take seconds.
  const timeoutMs = process.env['SKEP_BOOT'] === undefined ? 1_500 : 15_000;
  const healthcheck = { test: ['CMD-SHELL', probe], intervalMs: 10, timeoutMs, retries: 1 };
  const directory = (await fixture.engine.volumes.create({ name: 'frozen' })).mountpoint;
  const mounts = [{ type: 'volume', source: 'frozen', target: '/data' }] as const;
  const paused = await fixture.start({ ...sleeper, mounts });
  await containers.pause(paused);
  const { id: ready } = await containers.create({ ...sleeper, mounts });
  await containers.prepare(ready);
  const { actions } = recordEvents(fixture.engine);
  const { id, size } = await startWriter('frozen', { healthcheck });
  await until(() => readdirSync(directory).includes('probing'));
  const { value, frozenMs } = await freezer.whileFrozen(['frozen'], timeoutMs + 20_000, async () => {
    const before = size();
    const delayed = Promise.all([containers.start(ready), fixture.inside(id, 'echo ran')]);
    writeFileSync(join(directory, 'go'), '');
    await pause(timeoutMs + 100);
    expect([size(), await statusOf(ready)]).toEqual([before, 'created']);
    return { before, delayed };
  });
  expect(frozenMs).toBeGreaterThan(timeoutMs);
  expect(await value.delayed).toEqual([true, 'ran\n']);
  await until(() => size() > value.before && actions().includes('health_status: healthy'));
  expect(actions()).not.toContain('health_status: unhealthy');
  expect(await statusOf(paused)).toBe('paused');
  await fixture.remove(id, paused, ready);
});

test('a freeze ends at its timeout, and fails when a container is stopped', async () => {
  const { containers, freezer } = fixture.engine;
  const { id } = await startWriter('thawed');
  const slow = (signal: AbortSignal): Promise<void> => pause(60_000, undefined, { signal });
  await expect(freezer.whileFrozen(['thawed'], 200, slow)).rejects.toThrow('skep.backup.freeze-timeout');
  expect(await statusOf(id)).toBe('running');
  const stop = (): Promise<boolean> => containers.stop(id, { timeoutSeconds: 0 });
  await expect(freezer.whileFrozen(['thawed'], 20_000, stop)).rejects.toThrow('stopped during the snapshot');
  expect(await statusOf(id)).toBe('exited');
  await fixture.remove(id);
});

test('containers that a crashed engine left frozen are thawed at startup', async () => {
  const { id, size } = await startWriter('crashed');
  const { freezer } = fixture.engine;
  await new Promise<void>((frozen) => {
    void freezer.whileFrozen(['crashed'], 2 ** 30, () => (frozen(), new Promise(() => undefined)));
  });
  // A crash skips this cleanup.
  vi.spyOn(freezer, 'close').mockResolvedValue();
  await fixture.close();
  const before = size();
  await fixture.open();
  expect(await statusOf(id)).toBe('running');
  await until(() => size() > before);
  await fixture.remove(id);
});
