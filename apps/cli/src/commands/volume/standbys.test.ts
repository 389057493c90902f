import { afterEach, describe, expect, test, vi } from 'vitest';

import type { VolumePlacementView, VolumeSetView, VolumeTransferView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import * as prompts from '../../terminal/prompts.ts';
import { fakeManager, inSequence, type Routes } from '../../testing/fake-manager.ts';
import { UNAVAILABLE, cluster, on, placed, service, tasks, transfer } from '../../testing/volume-fixtures.ts';

const SET = 'set00001';
const stateAtMs = Date.parse('2026-03-01T10:00:00Z');
const SWITCHOVER = { set: { id: SET, kind: 'switchover' } } satisfies Partial<VolumeTransferView>;

const replicated = (change: Partial<VolumePlacementView> = {}): VolumePlacementView =>
  placed('h1', { setId: SET, standbys: [{ ...on('h2'), state: 'current' }], ...change });

function sets(change: Partial<VolumeSetView> = {}): { rev: number; items: VolumeSetView[] } {
  const settings = { standbysWanted: 1, failover: 'manual', maxLagMs: 60_000 } as const;
  const set: VolumeSetView = {
    ...{ id: SET, volumes: ['data'], services: ['db'], usedBytes: 2048, problems: [], ...settings },
    primary: { ...on('h1'), state: 'ready' },
    standbys: [{ ...on('h2'), state: 'current', lagMs: 2000, stateAtMs }],
  };
  return { rev: 1, items: [{ ...set, ...change }] };
}

const problem = (code: VolumeSetView['problems'][number]['code']): VolumeSetView['problems'] => [
  { code, why: { code, headline: 'It is broken.', next: 'Fix it.', command: 'swarm fix' } },
];

afterEach(() => vi.restoreAllMocks());

describe('volume standbys', () => {
  test('prints a row for each standby, and problems with their remedies', async () => {
    const standbys: VolumeSetView['standbys'] = [
      { ...on('h2'), state: 'current', lagMs: 2000 },
      { ...on('h3'), state: 'syncing', receivedBytes: 1024 },
      { ...on('h4'), state: 'syncing', error: 'no btrfs' },
    ];
    const page = sets({ standbys, sizeLimitBytes: 4096, problems: problem('nearlyFull') });
    const { swarm } = await fakeManager({ 'GET /volume-sets': page });
    const { stdout, stderr } = await swarm('volume standbys');
    expect(stdout).toMatch(
      /\ndata +db +h1 +2 KiB of 4 KiB +manual +h2 +current +2s\n +h3 +syncing \(1 KiB received\)\n +h4 +syncing \(failing\)/,
    );
    expect(stderr).toMatch(
      /warning: It is broken.\n {2}Fix it.\n {2}swarm fix\n.*h4 cannot receive snapshots: no btrfs/,
    );
    expect(JSON.parse((await swarm('volume standbys --format json')).stdout)).toEqual(page.items);
    expect((await swarm('volume standbys --format {{.Standby}}')).stdout).toBe('h2, h3, h4\n');
  });

  test.each([
    ['', 0, /No volume is replicated.*--label-add skep.standbys=1/s],
    [' data', 0, /data is not replicated.*skep.standbys=1/s],
    [' typo', 3, /volume typo not found/],
  ])('explains an empty list (%j)', async (name, exit, message) => {
    const { swarm } = await fakeManager({
      ...cluster([placed('h1')]),
      'GET /volume-sets': { rev: 1, items: [] },
    });
    const { exitCode, stdout, stderr } = await swarm(`volume standbys${name}`);
    expect([exitCode, stdout]).toEqual([exit, '']);
    expect(stderr).toMatch(message);
  });
});

describe('volume promote', () => {
  const ended = (change: Partial<VolumeTransferView>): Routes => ({
    ...cluster([replicated()]),
    'GET /volume-transfers/t1': transfer({
      phase: 'completed',
      services: ['db'],
      stoppedAtMs: 1000,
      ...change,
    }),
    'GET /services/db': service(1),
    'GET /services/s1': service(1),
    'GET /services/s1/result': { id: 's1', state: 'live' },
    'GET /tasks': tasks({ state: 'running', atMs: 4000 }),
  });
  const lostPrimary = (): Routes => ({
    ...ended({ set: { id: SET, kind: 'failover', stateAtMs } }),
    'POST /volume-transfers/promote': inSequence(
      new SwarmError('failed_precondition', 'pass --accept-loss', { details: { node: 'h2', stateAtMs } }),
      transfer(),
    ),
  });
  const REQUEST = 'POST /volume-transfers/promote {"volume":"data"}';

  test('reports the downtime of a switchover, and no copy to remove', async () => {
    const { swarm } = await fakeManager({
      ...ended(SWITCHOVER),
      'POST /volume-transfers/promote': transfer(SWITCHOVER),
    });
    expect((await swarm('volume promote data')).stdout).toBe(
      'Volume data switched over from h1 to h2 without loss.\nDowntime of db: 3s.\n',
    );
  });

  test('does not accept a loss for a script', async () => {
    const { swarm, writes } = await fakeManager(lostPrimary());
    expect([(await swarm('volume promote data')).exitCode, writes]).toEqual([6, [REQUEST]]);
  });

  test('on a terminal, promotes only the state that the user has accepted', async () => {
    vi.spyOn(prompts, 'isInteractive').mockReturnValue(true);
    vi.spyOn(prompts, 'confirmOnTerminal')
      .mockRejectedValueOnce(new SwarmError('cancelled', 'no'))
      .mockResolvedValue();
    const declined = await fakeManager(lostPrimary());
    expect([(await declined.swarm('volume promote data')).exitCode, declined.writes]).toEqual([
      130,
      [REQUEST],
    ]);

    const { swarm, writes } = await fakeManager(lostPrimary());
    const { stdout, stderr } = await swarm('volume promote data');
    expect(stderr).toContain('h2 has the state of 2026-03-01T10:00:00Z');
    expect(writes[1]).toContain('"to":"h2","acceptLoss":true');
    expect(stdout).toMatch(
      /^Volume data failed over from h1 to h2 with the state of 2026-03-01T10:00:00Z.*\nOnce h1/,
    );
  });
});

describe('node drain', () => {
  const drained = (copy: VolumePlacementView, pages: Routes[string]): Routes => ({
    ...cluster([copy]),
    'PATCH /nodes/h1': {
      rev: 1,
      item: {
        id: 'id-h1',
        version: 1,
        createdAtMs: 0,
        updatedAtMs: 0,
        spec: { role: 'worker', availability: 'drain' },
        status: { state: 'ready', addr: '' },
      },
    },
    'GET /volume-sets': pages,
    'GET /volume-transfers': { rev: 1, items: [transfer({ ...SWITCHOVER, phase: 'completed' }).item] },
  });

  test('waits for the switchover instead of warning', async () => {
    const pages = inSequence(sets(), sets({ primary: { ...on('h2'), state: 'ready' } }));
    const { exitCode, stdout, stderr } = await (
      await fakeManager(drained(replicated(), pages))
    ).swarm('node drain h1');
    expect(stderr).not.toContain('warning');
    expect([exitCode, stdout]).toEqual([
      0,
      'Volume data switched over from h1 to h2 without loss.\nh1 drained\n',
    ]);
  });

  test('fails if the switchover cannot start, and does not report an earlier one', async () => {
    const { swarm } = await fakeManager(
      drained(replicated(), sets({ problems: problem('promotionFailed') })),
    );
    const { exitCode, stdout, stderr } = await swarm('node drain h1');
    expect([exitCode, stdout]).toEqual([6, '']);
    expect(stderr).toContain('It is broken.');
  });

  test.each<[string, VolumePlacementView['standbys']]>([
    ['has no complete state', [{ ...on('h2'), state: 'syncing' }]],
    ['is drained too', [{ ...on('h1'), state: 'current' }]],
  ])('warns if the standby %s', async (_title, standbys) => {
    const { swarm } = await fakeManager(drained(replicated({ standbys }), sets()));
    expect((await swarm('node drain h1')).stderr).toContain('will not run until');
  });
});

test('the lists name standbys, diverged volumes and the kind of a transfer', async () => {
  const { swarm } = await fakeManager({
    ...cluster([
      replicated(),
      placed('h2', { name: 'old', state: 'unused', users: [], divergedFrom: 'data' }),
    ]),
    'GET /volume-transfers': { rev: 1, items: [transfer({ set: { id: SET, kind: 'convert' } }).item] },
  });
  expect((await swarm('volume ls')).stdout).toMatch(/bound \(standby h2\).*unused \(diverged from data\)/s);
  expect((await swarm('volume transfers')).stdout).toMatch(/t1 +conversion +data/);
});

test('volume rm warns that the standbys are deleted, and keeps those of a lost primary', async () => {
  const healthy = await fakeManager(cluster([replicated()]));
  expect((await healthy.swarm('volume rm data')).stderr).toContain('standbys of data on h2 are deleted too');
  const { swarm, writes } = await fakeManager(cluster([replicated(UNAVAILABLE)]));
  expect((await swarm('volume rm -f data')).stderr).toContain('swarm volume promote data');
  expect(writes).toEqual([]);
});

test('recover points to the standby instead of a backup or an empty volume', async () => {
  const skipped = [{ volume: 'data', ...on('h1'), reason: 'no backup' }];
  const { swarm } = await fakeManager({
    ...cluster([replicated(UNAVAILABLE)]),
    'POST /cluster/recovery': { rev: 1, items: [], skipped, warnings: [] },
    'GET /cluster/backups': { rev: 1, items: [] },
  });
  const { exitCode, stdout, stderr } = await swarm('recover');
  expect(stdout).toMatch(/has a standby on h2.*swarm volume promote data/);
  expect([exitCode, stderr]).toEqual([6, expect.not.stringContaining('--empty')]);
});
