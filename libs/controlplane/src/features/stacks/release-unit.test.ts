import { AddressAllocator } from '@skep/orchestrator';
import { createOneOff } from '@skep/orchestrator/features/one-off/one-off';
import { runNow } from '@skep/orchestrator/features/schedules/schedule';
import {
  restartService,
  rollbackService,
  scaleService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { deployed, type StackCluster } from './testing/stack-cluster.ts';

const JOB = { deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } } };
const SCHEDULED = { ...JOB, 'x-skep': { schedule: { cron: 'manual' } } };
const AFTER_WEB = { depends_on: ['web'] };
const AFTER_MIGRATION = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };

const statesOf = (cluster: StackCluster): string[] =>
  cluster.stack().releases.history.map(({ revision, state }) => `${String(revision)} ${state}`);

/** Runs a scheduled job, and returns the outcome with the images of the tasks that started. */
async function run(cluster: StackCluster, key: string): Promise<string> {
  const before = cluster.started(key).length;
  await cluster.change((tx) => runNow(tx, cluster.service(key), 'ada'));
  return [cluster.service(key).schedule?.runs[0]?.state, ...cluster.started(key).slice(before)].join(' ');
}

function oneOffImage(cluster: StackCluster, key: string): string {
  const actor = { name: 'ada', from: '', via: 'api' } as const;
  const request = { service: `shop_${key}`, options: {}, actor, requestId: '' };
  const env = { id: cluster.ports.newId(), allocator: new AddressAllocator() };
  return cluster.run((tx) => createOneOff(tx, request, env)).spec.container.image;
}

const setImage = (cluster: StackCluster, key: string, image: string): Promise<void> =>
  cluster.change((tx) => {
    const { id, spec } = cluster.service(key);
    updateService(tx, { service: id, spec: withImage(spec, image), origin: 'edit' });
  });

/** The steps of a new release wait for the one that still runs. */
const endHangingStep = ({ images }: StackCluster): unknown =>
  images.set('hang:2', { endsAs: 'complete', runsMs: 100 });

const release = (tag: number, step = `once:${String(tag)}`, more: object = {}) => {
  const job = { image: `once:${String(tag)}`, ...SCHEDULED };
  return {
    services: {
      web: { image: `web:${String(tag)}`, pre_start: [{ image: step, command: 'migrate' }] },
      worker: { image: `worker:${String(tag)}`, ...AFTER_WEB },
      api: { image: `api:${String(tag)}` },
      dependent: { ...job, ...AFTER_WEB },
      plain: job,
      ...more,
    },
  };
};

describe.each([
  ['has failed', 'crash:2', 'failed'],
  ['is a candidate', 'hang:2', 'candidate'],
])('while a release %s', (_title, step, state) => {
  test('scheduled jobs run the last good one, until a release is good', async () => {
    const cluster = await deployed(release(1), release(2, step));
    expect(statesOf(cluster)).toEqual([`2 ${state}`, '1 good']);
    expect([await run(cluster, 'dependent'), await run(cluster, 'plain')]).toEqual([
      'succeeded once:1',
      'succeeded once:1',
    ]);
    endHangingStep(cluster);
    await cluster.deploy(release(3));
    expect(statesOf(cluster)).toEqual(['3 good', `2 ${state}`, '1 good']);
    expect(cluster.service('plain').lastGood).toBeUndefined();
    expect(await run(cluster, 'dependent')).toBe('succeeded once:3');
  });

  test('one-off tasks run the last good one, also for a service that has been updated', async () => {
    const cluster = await deployed(release(1), release(2, step));
    expect(cluster.serving()).toContain('api:2');
    expect(['web', 'worker', 'api', 'plain'].map((key) => oneOffImage(cluster, key))).toEqual([
      'web:1',
      'worker:1',
      'api:1',
      'once:1',
    ]);
    await setImage(cluster, 'api', 'api:hotfix');
    expect(oneOffImage(cluster, 'api')).toBe('api:hotfix');
  });

  test('a job that it added does not run', async () => {
    const added = { added: { ...JOB, image: 'once:2', 'x-skep': { schedule: { cron: '@every 10s' } } } };
    const cluster = await deployed(release(1), release(2, step, added));
    expect(cluster.started('added')).toEqual([]);
    expect(cluster.service('added').schedule?.runs).toMatchObject([{ state: 'skipped' }]);
    await expect(run(cluster, 'added')).rejects.toThrow('is not part of a good revision of stack shop');
    endHangingStep(cluster);
    await cluster.deploy(release(3, 'once:3', added));
    expect(cluster.started('added')).toContain('once:2');
  });
});

describe('a scheduled job of a failed release', () => {
  test('stays on the good one through further failures and a restart', async () => {
    const cluster = await deployed(release(1), release(2, 'crash:2'), release(3, 'crash:3'));
    await cluster.change((tx) => restartService(tx, { service: 'shop_plain' }));
    expect(await run(cluster, 'plain')).toBe('succeeded once:1');
  });

  test('follows a rollback of the stack, and a direct update', async () => {
    const cluster = await deployed(release(1), release(2, 'crash:2'));
    await setImage(cluster, 'plain', 'once:3');
    expect(await run(cluster, 'plain')).toBe('succeeded once:3');
    await cluster.request({ rollback: true });
    expect(await run(cluster, 'plain')).toBe('succeeded once:1');
  });

  test('waits for no migration of that release, and runs none of its pre_start steps', async () => {
    const file = (migrate: string, more: object = {}) => ({
      services: {
        migrate: { image: migrate, ...JOB },
        same: { image: 'once:1', ...SCHEDULED, ...AFTER_MIGRATION },
        changed: { image: 'once:1', ...SCHEDULED, ...more },
      },
    });
    const steps = { pre_start: [{ image: 'once:3', command: 'migrate' }] };
    const cluster = await deployed(file('once:1'), file('crash:2', steps));
    expect([await run(cluster, 'same'), await run(cluster, 'changed')]).toEqual([
      'succeeded once:1',
      'succeeded once:1',
    ]);
  });

  test('does not run if no release was good', async () => {
    const cluster = await deployed(release(1, 'crash:1'));
    await expect(run(cluster, 'plain')).rejects.toThrow('is not part of a good revision');
  });
});

describe('a rollback without a revision', () => {
  const file = (web: string, more: object = {}) => ({
    ...more,
    services: { web: { image: web }, api: { image: 'api' } },
  });
  const REMEDY = /was already rolled back.*"swarm stack history shop" with --revision/;

  test('is rejected after an automatic one', async () => {
    const automatic = { 'x-skep': { failure_action: 'rollback' } };
    const cluster = await deployed(file('web:1'), file('web:2'), file('crash:3', automatic));
    expect(statesOf(cluster)).toEqual(['4 good', '3 failed', '2 good', '1 good']);
    await expect(cluster.request({ rollback: true })).rejects.toThrow(REMEDY);
    await cluster.request({ revision: 1 });
    expect(cluster.serving()).toEqual(['api', 'web:1']);
  });

  test('is rejected after the rollback of a service of a good release', async () => {
    const cluster = await deployed(file('web:1'), file('web:2'));
    await cluster.change((tx) => rollbackService(tx, { service: 'shop_web' }));
    await cluster.change((tx) => scaleService(tx, { service: 'shop_web', replicas: 2 }));
    await expect(cluster.request({ rollback: true })).rejects.toThrow(REMEDY);
  });

  test('completes the rollback of a service of a failed release', async () => {
    const cluster = await deployed(file('web:1'), file('web:2'), file('crash:3'));
    await cluster.change((tx) => rollbackService(tx, { service: 'shop_web' }));
    await cluster.request({ rollback: true });
    expect([cluster.stack().message, cluster.serving()]).toEqual([
      'rollback to revision 2',
      ['api', 'web:2'],
    ]);
  });

  test('undoes only the failed update of a service, if the release is good', async () => {
    const cluster = await deployed(file('web:1'), file('web:2'));
    await cluster.change((tx) => scaleService(tx, { service: 'shop_web', replicas: 2 }));
    await setImage(cluster, 'web', 'reject:3');
    await cluster.request({ rollback: true });
    expect([cluster.stack().message, cluster.result()]).toEqual(['rollback to revision 2', 'live']);
    expect(cluster.serving()).toEqual(['api', 'web:2', 'web:2']);
  });
});
