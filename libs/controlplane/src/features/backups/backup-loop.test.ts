import { SwarmError } from '@skep/kernel';
import { formatBackupDestination, type DrilledVolume } from '@skep/model';
import { backupProblems, backupStateOf, type BackupStatus, type StoredVolumeCopy } from '@skep/orchestrator';
import { createCluster } from '@skep/orchestrator/admin/cluster/cluster';
import {
  setBackupPlan,
  setSecondaryDestination,
  setStackBackupPlan,
} from '@skep/orchestrator/features/backups/backup';
import { expect, test } from 'vitest';

import { aCluster } from '../../cluster/loops/testing/mini-cluster.ts';
import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import type { BackupDestination } from './backup-destination.ts';
import { BackupLoop } from './backup-loop.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const CONTEXT = { actor: { name: 'admin', from: 'test', via: 'system' }, requestId: 'r' } as const;

class Files {
  backups: string[] = [];
  volumes: StoredVolumeCopy[] = [];
  statuses = new Map<string, BackupStatus>();
  isDown = false;
}

/** A store, a clock and two destinations in memory. */
class World extends MemoryState {
  readonly primary = new Files();
  readonly secondary = new Files();
  readonly selections: unknown[] = [];
  drillOutcome: DrilledVolume['outcome'] = 'passed';
  override nowMs = Date.parse('2026-12-01T00:00:00Z');
  /** The names of the volumes on the nodes. */
  names = ['db'];
  hookError: string | undefined;
  volumeError: string | undefined;
  imageRuns = 0;
  localPaths: string[] = [];
  damaged: string[] = [];
  /** Run inside the calls to the destination. */
  onSave = (): Promise<void> => Promise.resolve();
  onPrune = (): void => undefined;
  loop = this.newLoop();

  constructor() {
    super();
    this.run((tx) => createCluster(tx, { ...aCluster(), id: 'c1' }, this));
    this.loop.start();
  }

  get events(): string[] {
    return this.recordedEvents().map(({ action }) => action);
  }

  async schedule(last: number): Promise<void> {
    this.run((tx) =>
      tx.create('backupPlan', {
        id: 'plan',
        place: { type: 'folder', path: '/b' },
        timing: { type: 'interval', everyMs: HOUR },
        keep: { last },
        passphrase: 'a long passphrase',
      }),
    );
    await this.passAsync(0);
  }

  setRecovery(isOn: boolean): void {
    this.run((tx) => tx.patch('cluster', 'c1', { recovery: isOn ? { sinceMs: this.nowMs } : undefined }));
  }

  get records() {
    return this.store
      .view()
      .list('backup')
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  get problems(): string[] {
    return backupProblems(this.store.view(), this.nowMs).map(({ kind, destination = '' }) =>
      `${kind} ${destination}`.trim(),
    );
  }

  async failOver(): Promise<void> {
    this.loop.stop();
    this.loop.start();
    await this.passAsync(0);
  }

  newLoop(): BackupLoop {
    return new BackupLoop({
      nodeId: 'n1',
      ...this.ports,
      confirmLeadership: () => Promise.resolve(),
      isLocalFile: (file) => Promise.resolve(this.localPaths.some((path) => file.startsWith(path))),
      open: ({ place }) =>
        this.#destination(formatBackupDestination(place) === '/b' ? this.primary : this.secondary),
      drill: (copies) =>
        Promise.resolve(copies.map(({ node, name }) => ({ node, name, outcome: this.drillOutcome }))),
    });
  }

  #destination(files: Files): BackupDestination {
    const state = {
      rev: this.store.logIndex,
      createdAtMs: this.nowMs,
      sizeBytes: 1,
      sha256: '',
      contents: {},
    };
    return {
      saveState: async (backup) => {
        await this.onSave();
        files.backups.push(backup);
        return state;
      },
      saveVolumes: (backup, selection) => {
        this.selections.push(selection);
        const volumes = this.names.map((name) => ({ node: 'a', name }));
        files.volumes.push(...volumes.map((each) => ({ ...each, backup, dataId: 'x' })));
        const error = this.volumeError;
        const failed = error === undefined ? [] : [{ node: 'b', name: 'files', error }];
        return Promise.resolve({ volumes: [...volumes, ...failed], hookError: this.hookError });
      },
      saveImages: () => {
        this.imageRuns += 1;
        return Promise.resolve([]);
      },
      restoreImages: () => Promise.resolve(),
      list: () =>
        files.isDown
          ? Promise.reject(new SwarmError('unavailable', 'down'))
          : Promise.resolve({
              backups: [...files.backups],
              volumes: [...files.volumes],
              images: [],
              statuses: new Map(files.statuses),
            }),
      readStatus: (backup) => Promise.resolve(files.statuses.get(backup)),
      writeStatus: (status) => Promise.resolve(void files.statuses.set(status.name, status)),
      copiesUsing: () => Promise.resolve(files.volumes.map((copy) => ({ ...copy, kind: 'volume' }))),
      copyFrom: (_source, backup) => {
        files.backups.push(backup);
        files.volumes.push(...this.primary.volumes.filter((copy) => copy.backup === backup));
        return Promise.resolve();
      },
      checkState: () => Promise.resolve(state),
      checkCopies: () =>
        Promise.resolve(this.damaged.map((name) => ({ node: 'a', name, message: 'bad chunk' }))),
      prune: async ({ volumes, confirm }) => {
        this.onPrune();
        await confirm();
        files.volumes = files.volumes.filter((copy) => !volumes.includes(copy));
        return [];
      },
      removeState: (backup) => {
        files.statuses.delete(backup);
        files.backups = files.backups.filter((name) => name !== backup);
        return Promise.resolve();
      },
    };
  }
}

const timesOf = (names: readonly string[]): string[] => names.map((name) => name.slice(-14, -8));

/** Blocks the next backups until the returned function is called. */
function block(world: World): () => void {
  let release = (): void => undefined;
  const blocked = new Promise<void>((resolve) => {
    release = resolve;
  });
  world.onSave = () => blocked;
  return release;
}

test('neither skips nor repeats a backup across a failover, and deletes expired backups', async () => {
  const world = new World();
  await world.schedule(2);
  world.loop.stop();
  const next = world.newLoop();
  next.start();
  await world.passAsync(MINUTE);
  expect(timesOf(world.primary.backups)).toEqual(['000000']);
  next.stop();
  await world.passAsync(3 * HOUR);
  world.loop.start();
  await world.passAsync(HOUR);
  expect(timesOf(world.primary.backups)).toEqual(['030100', '040000']);
  expect(world.records.map(({ name }) => name)).toEqual(world.primary.backups);
});

test('retries and counts failures, reports them once, and clears them after a successful backup', async () => {
  const world = new World();
  world.onSave = () => Promise.reject(new SwarmError('failed_precondition', 'no space'));
  await world.schedule(1);
  await world.passAsync(21 * MINUTE);
  expect(world.records).toMatchObject([{ failures: 3, error: 'no space' }]);
  world.onSave = () => Promise.resolve();
  await world.passAsync(10 * MINUTE);
  expect(world.records.map(({ error }) => error)).toEqual([undefined]);
  expect(world.events).toEqual(['backup.failed', 'backup.made']);
});

test('a request during a backup waits, gets a newer state and its own name, and does not repeat the schedule', async () => {
  const world = new World();
  const release = block(world);
  await world.schedule(1);
  world.run((tx) => tx.patch('cluster', 'c1', { volumeFailover: true }));
  const rev = world.store.logIndex;
  const { job, done } = world.loop.startJob({ type: 'backup' });
  expect(job.state).toBe('queued');
  expect(world.loop.startJob({ type: 'backup' }).job.id).toBe(job.id);
  release();
  expect((await done).rev).toBeGreaterThanOrEqual(rev);
  await world.passAsync(MINUTE);
  expect(world.loop.job(job.id).state).toBe('completed');
  expect(timesOf(world.primary.backups)).toEqual(['000000', '000001']);
});

test('the queue is bounded, and stop() ends its jobs without a record', async () => {
  const world = new World();
  const release = block(world);
  await world.schedule(1);
  const jobs = Array.from({ length: 32 }, () => world.loop.startJob({ type: 'check' }));
  expect(() => world.loop.startJob({ type: 'check' })).toThrow(/already queued/);
  world.loop.stop();
  await expect(jobs.at(-1)?.done).rejects.toThrow(/leader changed/);
  release();
  await world.passAsync(MINUTE);
  expect([world.records, world.primary.volumes]).toEqual([[], []]);
});

test('a destination that hangs fails the backup, and gets no new work until it responds', async () => {
  const world = new World();
  const release = block(world);
  await world.schedule(3);
  await world.passAsync(29 * MINUTE);
  expect(world.records).toEqual([]);
  await world.passAsync(2 * MINUTE);
  expect(world.records[0]?.error).toMatch(/has not responded/);
  await expect(world.loop.startJob({ type: 'backup' }).done).rejects.toMatchObject({ code: 'unavailable' });
  release();
  await world.passAsync(0);
  expect(await world.loop.startJob({ type: 'backup' }).done).not.toHaveProperty('error');
});

test('a failed hook fails the job, and the last good backup stays', async () => {
  const world = new World();
  await world.schedule(1);
  world.hookError = 'skep.backup.before exited with 1';
  const { job } = world.loop.startJob({ type: 'backup' });
  await world.passAsync(MINUTE);
  expect(world.loop.job(job.id)).toMatchObject({ state: 'failed', backup: { volumes: [{ name: 'db' }] } });
  expect(world.records.map(({ error }) => error)).toEqual([
    undefined,
    expect.stringContaining('exited with 1'),
  ]);
  expect(world.events).toEqual(['backup.made', 'backup.failed']);
});

test('retains the copy that precedes a damaged one', async () => {
  const world = new World();
  await world.schedule(2);
  await world.passAsync(HOUR);
  world.damaged = ['db'];
  await expect(world.loop.startJob({ type: 'check' }).done).rejects.toMatchObject({ code: 'data_loss' });
  world.names = [];
  await world.passAsync(3 * HOUR);
  expect(timesOf(world.primary.volumes.map(({ backup }) => backup))).toEqual(['000000']);
  expect(world.records[0]).toMatchObject({ isKeptForVolumes: true, volumes: [{ name: 'db' }] });
});

test('suspends the schedule and deletion during recovery, and reconciles the records with the destination', async () => {
  const world = new World();
  await world.schedule(1);
  const found = 'skep-c1-20261201T001000Z.backup';
  world.primary.backups = [found];
  world.primary.volumes = [{ backup: found, node: 'a', name: 'db', dataId: 'x' }];
  world.setRecovery(true);
  await world.passAsync(2 * HOUR);
  expect(world.records).toMatchObject([{ name: found, volumes: [{ node: 'a', name: 'db' }] }]);
  await world.loop.startJob({ type: 'backup' }).done;
  await expect(world.loop.remove(found, { force: true, context: CONTEXT })).rejects.toThrow(/swarm recover/);
  expect(timesOf(world.primary.backups)).toEqual(['001000', '020000']);
  world.setRecovery(false);
  await world.passAsync(0);
  expect(timesOf(world.primary.backups)).toEqual(['020000', '020001']);
});

test('a restore that starts during a prune keeps its backup', async () => {
  const world = new World();
  await world.schedule(1);
  const [name = ''] = world.primary.backups;
  world.onPrune = () => {
    world.onPrune = () => undefined;
    world.run((tx) =>
      tx.create('volumeTransfer', {
        id: 't',
        volumes: [],
        toNodeId: 'n1',
        backup: { name, node: 'a' },
        phase: 'copying',
      }),
    );
  };
  await world.passAsync(2 * HOUR);
  expect(timesOf(world.primary.volumes.map(({ backup }) => backup))).toEqual(['000000', '020000']);
  await expect(world.loop.remove(name, { force: true, context: CONTEXT })).rejects.toThrow(/being restored/);
  world.run((tx) => tx.patch('volumeTransfer', 't', { phase: 'completed' }));
  await world.loop.remove(name, { force: false, context: CONTEXT });
  expect(timesOf(world.primary.backups)).toEqual(['020000']);
});

test('damage marks the backups that share the file, and survives a rewound or lost state', async () => {
  const world = new World();
  await world.schedule(3);
  await world.loop.startJob({ type: 'backup' }).done;
  const [earlier] = world.records;
  await world.loop.markDamage('/b', earlier!.name, { node: 'a', name: 'db', message: 'bad', file: 'pack' });
  world.run((tx) => {
    world.records.forEach(({ id }) => tx.remove('backup', id));
    tx.create('backup', { ...earlier!, id: 'rewound' });
  });
  await world.failOver();
  expect(world.records.map(backupStateOf)).toEqual(['damaged', 'damaged']);
  expect(world.records[1]?.isManual).toBe(true);
  expect(world.problems).toEqual(['damaged /b', 'damaged /b']);
  await world.loop.startJob({ type: 'check' }).done;
  expect(world.records.map(backupStateOf)).toEqual(['damaged', 'good']);
});

test('backups return with their marks after a run on an empty mount point', async () => {
  const world = new World();
  await world.schedule(3);
  await world.loop.markDamage('/b', world.primary.backups[0]!, { node: 'a', name: 'db', message: 'bad' });
  const { backups, volumes, statuses } = world.primary;
  Object.assign(world.primary, new Files());
  await world.passAsync(HOUR);
  expect(world.events).toContain('backup.missing');
  Object.assign(world.primary, { backups, volumes, statuses });
  await world.passAsync(HOUR);
  expect(world.records.map(backupStateOf)).toEqual(['damaged', 'good']);
});

test('a new leader gives the backups of 0.3.0 their identity and a status, and marks files only while they are missing', async () => {
  const world = new World();
  await world.schedule(3);
  world.primary.statuses.clear();
  world.run((tx) =>
    tx.patch('backup', world.records[0]!.id, {
      volumes: [{ node: 'a', name: 'db' }],
      statusVersion: undefined,
    }),
  );
  await world.failOver();
  expect(
    [...world.records, ...world.primary.statuses.values()].map(({ volumes }) => volumes?.[0]?.dataId),
  ).toEqual(['x', 'x']);
  const removed = world.primary.volumes.splice(0);
  await world.failOver();
  expect(world.problems).toEqual(['damaged /b']);
  world.primary.volumes = removed;
  await world.failOver();
  expect(world.problems).toEqual([]);
});

test('a status does not quote the output of a hook', async () => {
  const world = new World();
  world.hookError = 'password hunter2';
  await world.schedule(1);
  expect(JSON.stringify([...world.primary.statuses])).not.toContain('hunter2');
  expect(world.records[0]?.error).toContain('hunter2');
});

test('reports a failed retention, what the next one deleted, and an overdue backup', async () => {
  const world = new World();
  world.onPrune = () => {
    throw new SwarmError('failed_precondition', 'access denied');
  };
  await world.schedule(1);
  const first = [...world.primary.backups];
  expect(world.problems).toEqual(['retention /b']);
  world.onPrune = () => undefined;
  await world.passAsync(HOUR);
  expect(world.records).toMatchObject([{ expiredBackups: first }]);
  expect(world.events).toEqual(['backup.made', 'backup.retentionFailed', 'backup.made', 'backup.expired']);
  world.loop.stop();
  await world.passAsync(2 * HOUR);
  expect(world.problems).toEqual([]);
  await world.passAsync(MINUTE);
  expect(world.problems).toEqual(['overdue']);
});

test('both destinations get one snapshot, and one that fails is retried alone', async () => {
  const world = new World();
  await world.schedule(1);
  world.run((tx) => setSecondaryDestination(tx, { type: 'folder', path: '/c' }));
  await world.passAsync(HOUR);
  expect(world.secondary.backups).toEqual(world.primary.backups);
  expect(world.selections).toHaveLength(3);
  world.primary.isDown = true;
  await world.passAsync(HOUR + 15 * MINUTE);
  expect(world.problems).toEqual(['failed /b']);
  world.primary.isDown = false;
  await world.passAsync(10 * MINUTE);
  expect(timesOf([...world.primary.backups, ...world.secondary.backups])).toEqual(['022000', '020000']);
  expect(world.problems).toEqual([]);
});

test('a stack has its own schedule while it exists, which a new schedule of the cluster keeps', async () => {
  const world = new World();
  await world.schedule(1);
  world.run((tx) => {
    tx.create('stack', {
      id: 's',
      name: 'shop',
      revision: 1,
      deployedBy: 'ada',
      releases: { history: [], good: [] },
    });
    const { place, timing, keep, volumes } = setStackBackupPlan(tx, 'shop', {
      timing: { type: 'interval', everyMs: 10 * MINUTE },
      keep: { last: 2 },
    });
    setBackupPlan(tx, { place, timing, keep, volumes }, world);
  });
  await world.passAsync(HOUR + 20 * MINUTE);
  expect(world.records.map(({ stack }) => stack)).toEqual([undefined, 'shop', 'shop']);
  expect(world.selections).toContainEqual({ volumes: 'all', exceptStacks: ['shop'] });
  world.run((tx) => tx.remove('stack', 's'));
  await world.passAsync(2 * HOUR);
  expect([world.selections.at(-1), world.problems]).toEqual([{ volumes: 'all', exceptStacks: [] }, []]);
});

test('a failed drill marks its backup, and is reported until a drill passes, also after that backup has expired', async () => {
  const world = new World();
  await world.schedule(1);
  world.drillOutcome = 'failed';
  world.run((tx) => tx.patch('backupPlan', 'plan', { drillIntervalMs: 2 * HOUR }));
  await world.passAsync(MINUTE);
  expect([...world.records, ...world.primary.statuses.values()].map(backupStateOf)).toEqual([
    'damaged',
    'damaged',
  ]);
  world.drillOutcome = 'passed';
  await world.passAsync(HOUR);
  expect(world.problems).toEqual(['drill']);
  await world.passAsync(HOUR);
  expect(world.problems).toEqual([]);
  expect(world.events.filter((action) => action.includes('drill'))).toEqual([
    'backup.drillFailed',
    'backup.drillPassed',
  ]);
});

test('a schedule saves volumes and images unless it excludes them', async () => {
  const world = new World();
  await world.schedule(3);
  expect([world.selections, world.imageRuns]).toEqual([[{ volumes: 'all', exceptStacks: [] }], 1]);
  world.run((tx) => tx.patch('backupPlan', 'plan', { volumes: 'none', images: false }));
  await world.passAsync(HOUR);
  expect([world.records.length, world.selections.length, world.imageRuns]).toEqual([2, 1, 1]);
});

test('a backup that lacks a volume fails its job', async () => {
  const world = new World();
  await world.schedule(1);
  await world.passAsync(MINUTE);
  world.volumeError = 'b is down';
  const { job, done } = world.loop.startJob({ type: 'backup' });
  await expect(done).rejects.toThrow(/is incomplete: volume b\/files: b is down/);
  expect(world.loop.job(job.id)).toMatchObject({ state: 'failed', backup: { isManual: true } });
  expect(world.problems).toEqual(['incomplete /b']);
});

test('a local directory is a problem, unless it is allowed or another destination has the backups', async () => {
  const world = new World();
  world.localPaths = ['/b/'];
  await world.schedule(1);
  expect(world.problems).toEqual(['local /b']);
  world.run((tx) => setSecondaryDestination(tx, { type: 'folder', path: '/c' }));
  await world.passAsync(HOUR);
  expect(world.problems).toEqual([]);
  world.localPaths.push('/c/');
  await world.passAsync(HOUR);
  expect(world.problems).toEqual(['local /b', 'local /c']);
  world.run((tx) =>
    tx.patch('backupPlan', 'plan', { place: { type: 'folder', path: '/b', allowLocal: true } }),
  );
  expect(world.problems).toEqual([]);
});
