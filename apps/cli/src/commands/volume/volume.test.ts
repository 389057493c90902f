import { describe, expect, test, vi } from 'vitest';

import type { VolumePlacementView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import * as prompts from '../../terminal/prompts.ts';
import { fakeManager, inSequence, type Routes } from '../../testing/fake-manager.ts';
import {
  STALE,
  UNAVAILABLE,
  cluster,
  meta,
  on,
  placed,
  reported,
  service,
  tasks,
  transfer,
} from '../../testing/volume-fixtures.ts';
import { ByteProgress } from '../../wait/byte-progress.ts';

describe('volume ls and inspect', () => {
  const directory = placed('h2', { name: '/srv/files', type: 'directory' });

  test('merge node reports with unavailable copies and data directories, and keep the Docker fields', async () => {
    const { swarm } = await fakeManager(
      cluster([placed('h1', STALE), placed('h2'), placed('h3', UNAVAILABLE), directory]),
    );
    expect((await swarm('volume ls')).stdout).toMatch(
      /\/srv\/files +h2 +directory.*\ndata +h1 .*stale \(moved\).*\ndata +h2 +local +2 KiB +bound +db .*\ndata +h3 +unavailable \(node down\) +db/,
    );
    expect((await swarm('volume ls -q')).stdout).toBe('data\n');
    expect((await swarm('volume ls --format {{.Mountpoint}}')).stdout).toContain('/var/data');
    expect(JSON.parse((await swarm('volume inspect data')).stdout)).toMatchObject([
      { Mountpoint: '/var/data', Copies: [{ node: 'h1' }, { node: 'h2' }, { node: 'h3' }] },
    ]);
    expect((await swarm('volume ls --node h9')).exitCode).toBe(3);
  });

  test('ignore the record of a volume that its node no longer has', async () => {
    const routes = { ...cluster([placed('h2')]), 'GET /volumes': { rev: 1, items: [], missing: [] } };
    expect((await (await fakeManager(routes)).swarm('volume inspect data')).exitCode).toBe(3);
  });

  test.each<[string, Routes]>([
    ['on a worker', { 'GET /local/v1/info': { state: 'active', role: 'worker' } }],
    ['without a leader', { 'GET /volumes': new SwarmError('unavailable', 'no leader') }],
  ])('list this host %s', async (_title, routes) => {
    const { swarm } = await fakeManager({ ...cluster([placed('h2')]), ...routes });
    expect((await swarm('volume ls')).stdout).toMatch(/^NAME +DRIVER +CREATED\ndata +local/);
  });
});

describe('volume rm', () => {
  const ENGINE = 'DELETE /docker/volumes/data?force=false';
  const FORCED = 'DELETE /docker/volumes/data?force=true';
  const REST = 'DELETE /volumes/data?node=id-h2';
  const ONLY = { state: 'unused', users: [], isOnlyCopy: true } satisfies Partial<VolumePlacementView>;

  test.each<
    [string, VolumePlacementView[], { flags?: string; exit?: number; writes: string[]; message: RegExp }]
  >([
    ['keeps a bound copy', [placed('h1')], { exit: 6, writes: [], message: /data of db.*add --force/s }],
    [
      'keeps the only copy',
      [placed('h1', ONLY)],
      { exit: 6, writes: [], message: /only copy.*add --force/s },
    ],
    [
      'removes the only copy by force',
      [placed('h2', ONLY)],
      { flags: ' -f --node h2', writes: [`${REST}&force=true`], message: /only copy/ },
    ],
    [
      'keeps the binding of a directory',
      [placed('h2', { type: 'directory' })],
      { exit: 6, writes: [], message: /add --force/ },
    ],
    [
      'keeps meaning this host',
      [placed('h1'), placed('h2')],
      { flags: ' -f', writes: [FORCED], message: /several copies/ },
    ],
    ['does not guess', [placed('h2'), placed('h3')], { exit: 2, writes: [], message: /--node/ }],
    ['spares data on another node', [placed('h2')], { writes: [ENGINE], message: /add --node h2/ }],
    [
      'removes a named stale copy',
      [placed('h2', STALE), placed('h3')],
      { flags: ' --node h2', writes: [REST], message: /^$/ },
    ],
    [
      'keeps a stale copy if no other is left',
      [placed('h2', { ...STALE, isOnlyCopy: true })],
      { flags: ' --node h2', exit: 6, writes: [], message: /only copy/ },
    ],
    ['keeps an unavailable copy', [placed('h2', UNAVAILABLE)], { exit: 6, writes: [], message: /--force/ }],
    [
      'forgets an unavailable copy by force',
      [placed('h2', UNAVAILABLE)],
      {
        flags: ' -f',
        writes: ['DELETE /volume-placements?volume=data&node=id-h2&force=true'],
        message: /No files/,
      },
    ],
  ])('without a terminal %s', async (_title, copies, { flags = '', exit = 0, writes, message }) => {
    const routes = cluster(copies);
    const reporting = copies.filter(
      ({ node, nodeState, type }) =>
        type === 'volume' && nodeState === 'ready' && (!flags.includes('--node') || node === 'h2'),
    );
    const manager = await fakeManager({
      ...routes,
      'GET /volumes': { rev: 1, items: reporting.map(reported), missing: [] },
    });
    const { exitCode, stderr } = await manager.swarm(`volume rm data${flags}`);
    expect({ exitCode, writes: manager.writes }).toEqual({ exitCode: exit, writes });
    expect(stderr).toMatch(message);
  });

  test.each([
    ['', 6, []],
    [' --force', 0, [`${REST}&force=true`]],
  ])('removes a plugin volume without a terminal only by force (%j)', async (flags, exit, writes) => {
    const copy = placed('h2', { storage: 'network', state: 'unused', users: [] });
    const items = [{ ...reported(copy), driver: 'rclone' }];
    const manager = await fakeManager({ ...cluster([copy]), 'GET /volumes': { rev: 1, items, missing: [] } });
    const { exitCode, stderr } = await manager.swarm(`volume rm data${flags}`);
    expect({ exitCode, writes: manager.writes }).toEqual({ exitCode: exit, writes });
    expect(stderr).toContain('plugin rclone may delete the data');
  });
});

test.each(['volume rm data', 'node drain h1', 'node update --availability drain h1', 'node rm h1', 'leave'])(
  '%s changes nothing when the prompt is declined',
  async (line) => {
    const prompt = vi
      .spyOn(prompts, 'confirmOnTerminal')
      .mockRejectedValue(new SwarmError('cancelled', 'no'));
    const { swarm, writes } = await fakeManager(cluster([placed('h1')]));
    const { exitCode, stderr } = await swarm(line);
    prompt.mockRestore();
    expect({ exitCode, writes }).toEqual({ exitCode: 130, writes: [] });
    expect(stderr).toMatch(/warning: .*\bdb\b/s);
  },
);

describe('transfers', () => {
  const moving = (poll: Routes[string]): Routes => ({
    ...cluster([placed('h1')]),
    'POST /volume-transfers': transfer(),
    'GET /volume-transfers/t1': poll,
  });

  test('a move survives a change of leader, and reports the downtime and the source copy', async () => {
    const { swarm } = await fakeManager({
      ...moving(
        inSequence(
          transfer({ bytes: 1024, totalBytes: 2048, error: 'connection reset' }),
          new SwarmError('not_leader', 'no leader'),
          transfer({ phase: 'completed', services: ['db'], stoppedAtMs: 1000, endedAtMs: 2000 }),
        ),
      ),
      'GET /services/db': service(0),
      'GET /services/s1': service(1),
      'GET /services/s1/result': { id: 's1', state: 'live' },
      'GET /tasks': tasks({ state: 'running', atMs: 4000 }),
    });
    const { exitCode, stdout, stderr } = await swarm('volume move data --to h2');
    expect(stderr).toMatch(
      /1 KiB of 2 KiB \(50%\) \(retrying: connection reset\).*no leader.*db: converged/s,
    );
    expect(stdout).toMatch(/moved from h1 to h2.*Downtime of db: 3s.*swarm volume rm data --node h1/s);
    expect(exitCode).toBe(0);
  });

  test('a failed move exits with its reason', async () => {
    const { swarm } = await fakeManager(moving(transfer({ phase: 'failed', error: 'disk full' })));
    const { exitCode, stdout, stderr } = await swarm('volume move data');
    expect([exitCode, stdout]).toEqual([6, '']);
    expect(stderr).toContain('failed: disk full');
  });

  test('Ctrl-C detaches without cancelling', async () => {
    const others = process.listeners('SIGINT');
    const { swarm, writes } = await fakeManager(
      moving(() => {
        process.listeners('SIGINT').find((listener) => !others.includes(listener))?.('SIGINT');
        return transfer();
      }),
    );
    const { exitCode, stderr } = await swarm('volume move data');
    expect([exitCode, writes.length]).toEqual([130, 1]);
    expect(stderr).toContain('swarm volume cancel t1');
  });

  test('a drain with volumes fails when its move fails, and does not patch the node', async () => {
    const { swarm, writes } = await fakeManager({
      ...moving(transfer({ phase: 'cancelled' })),
      'POST /nodes/h1/move-volumes': { rev: 1, items: [transfer().item], skipped: [], warnings: [] },
    });
    expect((await swarm('node drain h1 --move-volumes --to h2')).exitCode).toBe(6);
    expect(writes).toEqual(['POST /nodes/h1/move-volumes {"to":"h2","drain":true}']);
  });

  test('cancel reports a move that completed first', async () => {
    const { swarm } = await fakeManager({
      ...moving(transfer({ phase: 'completed' })),
      'GET /volume-transfers': { rev: 1, items: [transfer().item] },
      'POST /volume-transfers/t1/cancel': transfer({ phase: 'switching' }),
    });
    expect((await swarm('volume cancel data')).stderr).toContain('completed before');
  });

  test('logs the transfer rate every ten seconds', () => {
    const progress = new ByteProgress(true);
    const show = vi.spyOn(progress.line, 'show').mockReturnValue();
    for (let second = 0; second <= 12; second += 1) {
      progress.show({ title: 'copying', bytes: second * 2048 }, second * 1000);
    }
    expect(show.mock.calls).toEqual([['copying'], ['copying, 20 KiB, 2 KiB/s']]);
  });
});

test('a waiting command continues during a move, and fails when the task is blocked', async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const pending = (code: string) => {
    const { items } = tasks({ state: 'pending', reason: { code } });
    return { rev: 1, items: items.map((task) => ({ ...task, why: { code, headline: code, next: '' } })) };
  };
  const moving = pending('sched.volumeMoving');
  const next = inSequence(moving, moving, moving, pending('sched.volumeNodeDrained'));
  const { swarm } = await fakeManager({
    ...cluster([]),
    'POST /services/db/scale': { rev: 1, item: service(0), warnings: ['each replica has its own copy'] },
    'GET /services/s1': service(0),
    'GET /services/s1/result': inSequence(
      ...['transfer', 'transfer', 'transfer', 'repair'].map((waitsFor) => ({
        id: 's1',
        state: 'inProgress',
        waitsFor,
      })),
    ),
    'GET /tasks': () => {
      nowMs += 61_000;
      return next();
    },
  });
  const { exitCode, stderr } = await swarm('service scale db=1');
  clock.mockRestore();
  expect(stderr).toMatch(/^warning: each replica.*error:.* service db: db.1: sched.volumeNodeDrained/s);
  expect(exitCode).toBe(6);
});

describe('backups and recovery', () => {
  const backup = {
    ...meta,
    id: 'b',
    name: 'b1',
    destination: '/mnt',
    state: 'good',
    nodeId: 'n',
    endedAtMs: Date.now() - 7_200_000,
  };
  const job = (change: object) => ({
    item: { id: 'j1', type: 'backup', state: 'running', bytes: 0, ...change },
  });

  test('recover restores images first, and fails while a data directory stays unavailable', async () => {
    const restore = { type: 'restore', backup: 'b1', from: on('h3') } as const;
    const skipped = [{ volume: '/srv/files', ...on('h3'), reason: 'copy it by hand' }];
    const schedule = {
      destination: { type: 'folder', path: '/mnt' },
      frequency: { type: 'interval', intervalMs: 300_000 },
    };
    const { swarm, writes } = await fakeManager({
      ...cluster([placed('h3', { ...UNAVAILABLE, name: '/srv/files', type: 'directory' })], {
        recoverySinceMs: 1,
      }),
      'POST /cluster/recovery': { rev: 1, items: [transfer(restore).item], skipped, warnings: [] },
      'GET /cluster/backups': { rev: 1, items: [backup] },
      'GET /cluster/backup-schedule': {
        schedule: { ...schedule, retention: { last: 1 }, images: true, setAtMs: 0, nextAtMs: 0 },
      },
      'POST /cluster/backup-jobs': job({}),
      'GET /cluster/backup-jobs/j1': job({ state: 'completed', backup }),
      'GET /volume-transfers/t1': transfer({ ...restore, phase: 'completed' }),
    });
    const PLAN = 'POST /cluster/recovery {"dryRun":true}';
    expect((await swarm('recover --dry-run')).stdout).toMatch(/data +h3 +b1 +2h ago +h2.*copy it by hand/s);
    expect(writes.splice(0)).toEqual([PLAN]);
    const { exitCode, stderr } = await swarm('recover');
    expect(writes).toEqual([
      PLAN,
      'POST /cluster/backup-jobs {"type":"restore-images"}',
      'POST /cluster/recovery {}',
    ]);
    expect(stderr).toMatch(/still unavailable: \/srv\/files on h3.*--finish/s);
    expect(exitCode).toBe(6);
  });

  test.each([
    [[], false],
    [[{ name: 'app' }], true],
  ])('recover misses the images %j only if a backup lists some', async (images, isMissed) => {
    const schedule = {
      destination: { type: 'folder', path: '/mnt' },
      frequency: { type: 'interval', intervalMs: 300_000 },
      retention: { last: 1 },
    };
    const { swarm } = await fakeManager({
      ...cluster([], { recoverySinceMs: 1 }),
      'POST /cluster/recovery': { rev: 1, items: [], skipped: [], warnings: [] },
      'GET /cluster/backups': { rev: 1, items: [{ ...backup, images }] },
      'GET /cluster/backup-schedule': { schedule: { ...schedule, images: true, setAtMs: 0, nextAtMs: 0 } },
      'POST /cluster/backup-jobs': new SwarmError('not_found', 'no images'),
    });
    const { stderr, exitCode } = await swarm('recover');
    expect([stderr.includes('images were not restored'), exitCode !== 0]).toEqual([isMissed, isMissed]);
  });

  test('a backup that lacks a volume is reported as incomplete', async () => {
    const volumes = [
      { node: 'h1', name: 'a', sizeBytes: 2048, uploadedBytes: 1024 },
      { node: 'h2', name: 'b', error: 'hook failed' },
    ];
    const { swarm } = await fakeManager({
      'POST /cluster/backup-jobs': job({}),
      'GET /cluster/backup-jobs/j1': job({
        state: 'failed',
        error: { code: 'failed_precondition', message: 'incomplete' },
        backup: { ...backup, volumes },
      }),
      'GET /cluster/backups': {
        rev: 1,
        items: [
          { ...backup, volumes },
          { ...backup, isKeptForVolumes: true },
        ],
      },
    });
    const { exitCode, stdout } = await swarm('backup run');
    expect(exitCode).toBe(6);
    expect(stdout).toMatch(/incomplete.*1 KiB uploaded.*not saved: hook failed/s);
    expect((await swarm('backup ls')).stdout).toMatch(
      /1 \(2 KiB\) +1 KiB .*incomplete: missing volume h2\/b\n.*kept for volumes/,
    );
  });

  test.each([
    ['fails', job({ state: 'failed', error: { code: 'data_loss', message: 'damaged' } }), 11],
    ['is lost with its leader', new SwarmError('not_found', 'no job'), 9],
  ])('a job that %s sets the exit code', async (_title, result, exitCode) => {
    const { swarm } = await fakeManager({
      'POST /cluster/backup-jobs': job({}),
      'GET /cluster/backup-jobs/j1': result,
    });
    expect((await swarm('backup check')).exitCode).toBe(exitCode);
  });
});
