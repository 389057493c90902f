import { setImmediate } from 'node:timers/promises';

import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';
import { defaultClusterSpec } from '@skep/model';
import type { StoredVolumeCopy } from '@skep/orchestrator';
import { createCluster } from '@skep/orchestrator/control/cluster';
import { Store, encodeEntry, toEntry, type WriteTx } from '@skep/store';

import type { UpdateContext } from '../state/state-access.ts';
import type { BackupDestination } from './backup-destination.ts';
import { BackupLoop } from './backup-loop.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const CONTEXT = { actor: { name: 'admin', from: 'test', via: 'system' }, requestId: 'r' } as const;

/** A store, a clock and a destination in memory. */
class World {
  readonly store = new Store();
  readonly events: string[] = [];
  nowMs = Date.parse('2026-12-01T00:00:00Z');
  backups: string[] = [];
  volumes: StoredVolumeCopy[] = [];
  /** The names of the volumes on the nodes. */
  names = ['db'];
  hookError: string | undefined;
  damaged: string[] = [];
  /** Run inside the calls to the destination. */
  onSave = (): Promise<void> => Promise.resolve();
  onPrune = (): void => undefined;
  loop = this.newLoop();
  readonly #timers = new Set<{ atMs: number; run: () => void }>();
  #ids = 0;
  readonly newId = (): string => `id${String((this.#ids += 1))}`;

  constructor() {
    this.commit((tx) => {
      const ca = { certificatePem: 'c', keyPem: 'k', fingerprint: 'sha256:00' };
      const network = { addressPools: ['10.0.0.0/8'], subnetPrefixLength: 24, dataPathPort: 4789 };
      const joinTokens = { worker: 'w', manager: 'm' };
      createCluster(
        tx,
        { id: 'c1', spec: defaultClusterSpec('t'), ca, joinTokens, deployerRights: [], ...network },
        this,
      );
    });
    this.loop.start();
  }

  commit<T>(fn: (tx: WriteTx) => T): { value: T; rev: number } {
    const planned = this.store.plan(fn, { nowMs: this.nowMs });
    this.store.apply(encodeEntry(toEntry(planned, this)), this.store.logIndex + 1);
    return { value: planned.value, rev: this.store.logIndex };
  }

  async schedule(last: number): Promise<void> {
    this.commit((tx) =>
      tx.create('backupPlan', {
        id: 'plan',
        place: { type: 'folder', path: '/b' },
        timing: { type: 'interval', everyMs: HOUR },
        keep: { last },
        passphrase: 'a long passphrase',
        volumes: 'all',
      }),
    );
    await this.advance(0);
  }

  setRecovery(isOn: boolean): void {
    this.commit((tx) => tx.patch('cluster', 'c1', { recovery: isOn ? { sinceMs: this.nowMs } : undefined }));
  }

  get records() {
    return this.store
      .view()
      .list('backup')
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  async advance(ms: number): Promise<void> {
    const endMs = this.nowMs + ms;
    for (;;) {
      await setImmediate();
      const [next] = [...this.#timers].sort((a, b) => a.atMs - b.atMs);
      if (next === undefined || next.atMs > endMs) {
        this.nowMs = endMs;
        return;
      }
      this.#timers.delete(next);
      this.nowMs = Math.max(this.nowMs, next.atMs);
      next.run();
    }
  }

  newLoop(): BackupLoop {
    const ignore = (): void => undefined;
    return new BackupLoop({
      nodeId: 'n1',
      newId: () => this.newId(),
      clock: { nowMs: () => this.nowMs, monotonicMs: () => this.nowMs },
      log: { debug: ignore, info: ignore, warn: ignore },
      timers: {
        after: (delayMs, run) => {
          const timer = { atMs: this.nowMs + delayMs, run };
          this.#timers.add(timer);
          return () => this.#timers.delete(timer);
        },
      },
      view: (fn) => fn(this.store.view()),
      update: <T>({ events = [] }: UpdateContext<T>, fn: (tx: WriteTx) => T) => {
        const result = this.commit(fn);
        this.events.push(
          ...(typeof events === 'function' ? events(result.value) : events).map(({ action }) => action),
        );
        return Promise.resolve(result);
      },
      onApplied: (callback) => this.store.onApplied(callback),
      confirmLeadership: () => Promise.resolve(),
      open: () => this.#destination(),
    });
  }

  #destination(): BackupDestination {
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
        this.backups.push(backup);
        return state;
      },
      saveVolumes: (backup) => {
        const volumes = this.names.map((name) => ({ node: 'a', name }));
        this.volumes.push(...volumes.map((each) => ({ ...each, backup, dataId: 'x' })));
        return Promise.resolve({ volumes, hookError: this.hookError });
      },
      saveImages: () => Promise.resolve([]),
      restoreImages: () => Promise.resolve(),
      list: () => Promise.resolve({ backups: [...this.backups], volumes: [...this.volumes], images: [] }),
      checkState: () => Promise.resolve(state),
      checkCopies: () =>
        Promise.resolve(this.damaged.map((name) => ({ node: 'a', name, message: 'bad chunk' }))),
      prune: async ({ volumes, confirm }) => {
        this.onPrune();
        await confirm();
        this.volumes = [...volumes];
      },
      removeState: (backup) => {
        this.backups = this.backups.filter((name) => name !== backup);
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
  await world.advance(MINUTE);
  expect(timesOf(world.backups)).toEqual(['000000']);
  next.stop();
  await world.advance(3 * HOUR);
  world.loop.start();
  await world.advance(HOUR);
  expect(timesOf(world.backups)).toEqual(['030100', '040000']);
  expect(world.records.map(({ name }) => name)).toEqual(world.backups);
});

test('retries and counts failures, reports them once, and clears them after a successful backup', async () => {
  const world = new World();
  world.onSave = () => Promise.reject(new SwarmError('failed_precondition', 'no space'));
  await world.schedule(1);
  await world.advance(21 * MINUTE);
  expect(world.records).toMatchObject([{ failures: 3, error: 'no space' }]);
  world.onSave = () => Promise.resolve();
  await world.advance(10 * MINUTE);
  expect(world.records.map(({ error }) => error)).toEqual([undefined]);
  expect(world.events).toEqual(['backup.failed', 'backup.made']);
});

test('a request during a backup waits, gets a newer state and its own name, and does not repeat the schedule', async () => {
  const world = new World();
  const release = block(world);
  await world.schedule(1);
  const { rev } = world.commit((tx) => tx.patch('cluster', 'c1', { volumeFailover: true }));
  const { job, done } = world.loop.startJob({ type: 'backup' });
  expect(job.state).toBe('queued');
  expect(world.loop.startJob({ type: 'backup' }).job.id).toBe(job.id);
  release();
  expect((await done).rev).toBeGreaterThanOrEqual(rev);
  await world.advance(MINUTE);
  expect(world.loop.job(job.id).state).toBe('completed');
  expect(timesOf(world.backups)).toEqual(['000001']);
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
  await world.advance(MINUTE);
  expect([world.records, world.volumes]).toEqual([[], []]);
});

test('a destination that hangs fails the backup, and gets no new work until it responds', async () => {
  const world = new World();
  const release = block(world);
  await world.schedule(3);
  await world.advance(29 * MINUTE);
  expect(world.records).toEqual([]);
  await world.advance(2 * MINUTE);
  expect(world.records[0]?.error).toMatch(/has not responded/);
  await expect(world.loop.startJob({ type: 'backup' }).done).rejects.toMatchObject({ code: 'unavailable' });
  release();
  await world.advance(0);
  expect(await world.loop.startJob({ type: 'backup' }).done).not.toHaveProperty('error');
});

test('a failed hook fails the job, and the last good backup stays', async () => {
  const world = new World();
  await world.schedule(1);
  world.hookError = 'skep.backup.before exited with 1';
  const { job } = world.loop.startJob({ type: 'backup' });
  await world.advance(MINUTE);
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
  await world.advance(HOUR);
  world.damaged = ['db'];
  await expect(world.loop.startJob({ type: 'check' }).done).rejects.toMatchObject({ code: 'data_loss' });
  world.names = [];
  await world.advance(3 * HOUR);
  expect(timesOf(world.volumes.map(({ backup }) => backup))).toEqual(['000000']);
  expect(world.records[0]).toMatchObject({ isKeptForVolumes: true, volumes: [{ name: 'db' }] });
});

test('suspends the schedule and deletion during recovery, and reconciles the records with the destination', async () => {
  const world = new World();
  await world.schedule(1);
  const found = 'skep-c1-20261201T001000Z.backup';
  world.backups = [found];
  world.volumes = [{ backup: found, node: 'a', name: 'db', dataId: 'x' }];
  world.setRecovery(true);
  await world.advance(2 * HOUR);
  expect(world.records).toMatchObject([{ name: found, volumes: [{ node: 'a', name: 'db' }] }]);
  await world.loop.startJob({ type: 'backup' }).done;
  await expect(world.loop.remove(found, { force: true, context: CONTEXT })).rejects.toThrow(/swarm recover/);
  expect(timesOf(world.backups)).toEqual(['001000', '020000']);
  world.setRecovery(false);
  await world.advance(0);
  expect(timesOf(world.backups)).toEqual(['020001']);
});

test('a restore that starts during a prune keeps its backup', async () => {
  const world = new World();
  await world.schedule(1);
  const [name = ''] = world.backups;
  world.onPrune = () => {
    world.onPrune = () => undefined;
    world.commit((tx) =>
      tx.create('volumeTransfer', {
        id: 't',
        volumes: [],
        toNodeId: 'n1',
        backup: { name, node: 'a' },
        phase: 'copying',
      }),
    );
  };
  await world.advance(2 * HOUR);
  expect(timesOf(world.volumes.map(({ backup }) => backup))).toEqual(['000000', '020000']);
  await expect(world.loop.remove(name, { force: true, context: CONTEXT })).rejects.toThrow(/being restored/);
  world.commit((tx) => tx.patch('volumeTransfer', 't', { phase: 'completed' }));
  await world.loop.remove(name, { force: false, context: CONTEXT });
  expect(timesOf(world.backups)).toEqual(['020000']);
});
