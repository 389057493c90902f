import type { AutoscaleStatus } from '@skep/model';
import { setNotified } from '@skep/orchestrator/admin/cluster/notification';
import { pauseRollout } from '@skep/orchestrator/features/rollouts/rollout';
import { runNow } from '@skep/orchestrator/features/schedules/schedule';
import { scaleService, updateService } from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { readerFor } from '../../cluster/audit/utc-reader.ts';
import type { UsageView } from '../../cluster/dispatcher/nodes/usage-cache.ts';
import { deploy, setUp } from '../../cluster/loops/testing/cluster-helpers.ts';
import { aSpec, type MiniCluster } from '../../cluster/loops/testing/mini-cluster.ts';
import { decide, type Observations } from './decide.ts';
import { renderMessage } from './message.ts';
import { conditionsOf } from './testing/conditions-of.ts';

const MEMORY_BYTES = 100 * 1024 ** 2;
const USAGE: UsageView = {
  node: () => undefined,
  task: () => ({ atMs: 0, everyMs: 10_000, figures: { memoryBytes: MEMORY_BYTES }, perSecond: {} }),
  route: () => undefined,
  requests: () => undefined,
};

/** Returns a function that evaluates the alerts once a minute, and returns the titles of the messages. */
function monitor(cluster: MiniCluster) {
  let observations: Observations = new Map();
  cluster.run((tx) => setNotified(tx, { things: {}, sentMs: [] }));
  return (minutes: number, autoscalers: AutoscaleStatus[] = []): string[] =>
    Array.from({ length: minutes }).flatMap(() => {
      cluster.pass(60_000);
      const { nowMs } = cluster;
      const tx = cluster.store.view();
      const state = { notified: tx.cluster()?.notified, observations };
      const { notified, notices, ...rest } = decide(
        conditionsOf(tx, nowMs, { usage: USAGE, autoscalers }),
        state,
        nowMs,
      );
      ({ observations } = rest);
      if (notified !== undefined) {
        cluster.run((writable) => setNotified(writable, notified));
      }
      return notices.map(
        (each) => renderMessage(each, { id: '', atMs: 0, cluster: '' }, readerFor('en')).title,
      );
    });
}

test('a failed run raises one alert, even if a later run succeeds before the evaluation', () => {
  const cluster = setUp(1);
  const titles = monitor(cluster);
  const id = deploy(cluster, {
    name: 'job',
    labels: { 'skep.schedule': 'manual' },
    mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
    task: { container: { image: 'job' }, restart: { condition: 'none' } },
  });
  const run = (endsAs: 'failed' | 'complete'): void => {
    cluster.images.set('job', { endsAs });
    cluster.run((tx) => runNow(tx, tx.get('service', id)!, 'ada'));
    cluster.pass(1000);
  };
  run('failed');
  run('complete');
  expect(titles(20)).toEqual(['job: Run 1 of job failed.', 'job is healthy again']);
  run('failed');
  expect(titles(1)).toEqual([expect.stringContaining('Run 3 of job failed.')]);
  run('complete');
  expect(titles(20)).toEqual(['job is healthy again']);
});

test('an autoscaler that stays at its maximum raises an alert, which only complete metrics resolve', () => {
  const cluster = setUp(1);
  const titles = monitor(cluster);
  const services = ['web', 'api'].map((name) => ({ name, id: deploy(cluster, aSpec(name, 2)) }));
  const all = (state: string): AutoscaleStatus[] =>
    services.map((each) => ({ ...each, state, replicas: 2, max: 2, recommended: 5, metrics: [] }));
  expect(titles(15, all('atMaximum'))).toEqual([]);
  expect(titles(1, all('atMaximum'))).toEqual(['2 services cannot scale with their usage']);
  expect(titles(10, all('measuring'))).toEqual([]);
  expect(titles(3, all('stable'))).toEqual(['Autoscaling of 2 services is back to normal']);
});

test('the memory alert of a service resolves when it has no task left', () => {
  const cluster = setUp(1);
  const titles = monitor(cluster);
  const task = { container: { image: 'web' }, resources: { limits: { memoryBytes: MEMORY_BYTES } } };
  const id = deploy(cluster, aSpec('web', 1, { task }));
  expect(titles(11)).toEqual([expect.stringContaining('100% of its memory limit')]);
  cluster.run((tx) => scaleService(tx, { service: id, replicas: 0 }));
  expect(titles(3)).toEqual(['Memory usage of web is back to normal']);
});

describe('a release that does not proceed', () => {
  function release(how: 'blocked' | 'failed' | 'pausedByUser') {
    const cluster = setUp(1);
    const id = deploy(cluster, aSpec('web', 1));
    cluster.images.set('bad', { endsAs: 'failed' });
    const task = { container: { image: 'bad' } };
    const mode = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;
    deploy(cluster, { name: 'migrate', mode, task: { ...task, restart: { condition: 'none' } } });
    const titles = monitor(cluster);
    titles(1);
    const labels: Record<string, string> = how === 'blocked' ? { 'skep.after': 'migrate:completed' } : {};
    cluster.run((tx) => {
      updateService(tx, { service: id, spec: aSpec('web', 1, { task, labels }) });
      return how === 'pausedByUser' && pauseRollout(tx, { service: id, by: 'user:ada' });
    });
    return { cluster, titles };
  }

  test('does not send the command line in a recorded cause', () => {
    const { cluster, titles } = release('pausedByUser');
    const failure = { cause: 'task', message: 'web.1: exec: "login -psecret": not found' } as const;
    const updateStatus = { state: 'paused', startedAtMs: cluster.nowMs, message: '', failure } as const;
    cluster.run((tx) => tx.patch('service', tx.byName('service', 'web')!.id, { updateStatus }));
    expect(titles(1)).toEqual([expect.stringMatching(/Cause: web.1: exec: (?!.*secret)/)]);
  });

  test.each(['blocked', 'failed'] as const)('raises one alert when it is %s', (how) => {
    expect(release(how).titles(10)).toEqual([expect.stringMatching(/^web: (Blocked|Update paused)/)]);
  });

  test.each(['blocked', 'failed', 'pausedByUser'] as const)(
    'does not hide a later outage when it is %s',
    (how) => {
      const { cluster, titles } = release(how);
      titles(10);
      cluster.killNode('n1');
      expect(titles(2)).toContainEqual(expect.stringContaining('web: Down, 0 of 1 running.'));
      cluster.addNode('n2');
      expect(titles(5)).toEqual(['web is healthy again']);
    },
  );
});

test('the services of a preview raise no alert', () => {
  const cluster = setUp(1);
  const titles = monitor(cluster);
  const head = { branch: 'next', commit: 'a' };
  cluster.run((tx) =>
    tx.create('preview', { id: 'next', source: 'shop', head, activeAtMs: 0, isAdmitted: true }),
  );
  cluster.images.set('broken', { endsAs: 'failed' });
  for (const stack of ['shop', 'next']) {
    const labels = { 'com.docker.stack.namespace': stack };
    deploy(cluster, aSpec(`${stack}_web`, 1, { labels, task: { container: { image: 'broken' } } }));
  }
  expect(titles(10)).toEqual([expect.stringContaining('shop_web')]);
});
