import type { AlertThresholds, Cluster } from '@skep/model';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';
import { setNotified } from '@skep/orchestrator/admin/cluster/notification';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { expect, test } from 'vitest';

import { readerFor } from '../../cluster/audit/utc-reader.ts';
import type { UsageView } from '../../cluster/dispatcher/nodes/usage-cache.ts';
import { deploy, setUp } from '../../cluster/loops/testing/cluster-helpers.ts';
import { aSpec } from '../../cluster/loops/testing/mini-cluster.ts';
import { decide, type Observations } from './decide.ts';
import { renderMessage } from './message.ts';
import { conditionsOf } from './testing/conditions-of.ts';

type Resource = 'cpu' | 'memory' | 'disk' | 'task';

function viewAt(resource: Resource, percent: number | undefined): UsageView {
  const used = (name: Resource): number => (name === resource ? (percent ?? 0) : 1);
  const times = { atMs: 0, everyMs: 10_000 };
  const figures = {
    cpus: 4,
    memoryBytes: 100,
    memoryFreeBytes: 100 - used('memory'),
    diskBytes: 100,
    diskFreeBytes: 100 - used('disk'),
  };
  const node = { ...times, figures, perSecond: { cpuSecondsTotal: used('cpu') / 25 } };
  const task = { ...times, figures: { memoryBytes: used('task') * 1024 ** 2 }, perSecond: {} };
  return {
    node: () => (percent === undefined ? undefined : node),
    task: () => (percent === undefined ? undefined : task),
    route: () => undefined,
    requests: () => undefined,
  };
}

/** Returns a function that evaluates the alerts for some minutes at one usage, and returns the titles of the messages. */
function monitor(resource: Resource, changes: Partial<AlertThresholds> = {}) {
  const cluster = setUp(1);
  const task = { container: { image: 'web' }, resources: { limits: { memoryBytes: 100 * 1024 ** 2 } } };
  const id = deploy(cluster, { ...aSpec('web', 1), task });
  cluster.until(() => cluster.running(id).length === 1);
  const alertThresholds: Cluster['alertThresholds'] = { ...DEFAULT_ALERT_THRESHOLDS, ...changes };
  cluster.run((tx) => tx.update('cluster', { ...requireCluster(tx), alertThresholds }));
  let observations: Observations = new Map();
  let { nowMs } = cluster;
  return (percent: number | undefined, minutes: number): string[] =>
    Array.from({ length: minutes }).flatMap(() => {
      nowMs += 60_000;
      const tx = cluster.store.view();
      const { notified, ...decision } = decide(
        conditionsOf(tx, nowMs, { usage: viewAt(resource, percent) }),
        { notified: tx.cluster()?.notified, observations },
        nowMs,
      );
      ({ observations } = decision);
      if (notified !== undefined) {
        cluster.run((writable) => setNotified(writable, notified));
      }
      return decision.notices.map(
        (notice) => renderMessage(notice, { id: '', atMs: 0, cluster: '' }, readerFor('en')).title,
      );
    });
}

test.each<[Resource, string, string]>([
  ['cpu', 'CPU usage on n1 is 95% (3.8 of 4 CPUs). The threshold is 90%.', 'CPU usage on n1'],
  ['memory', 'Memory usage on n1 is 95%', 'Memory usage on n1'],
  ['disk', 'Low disk space on n1', 'Disk usage on n1'],
  ['task', 'web: A task uses 95% of its memory limit', 'Memory usage of web'],
])(
  'a %s alert fires after the duration, and resolves only at a known low usage',
  (resource, firing, subject) => {
    const run = monitor(resource);
    expect(run(87, 30)).toEqual([]);
    expect(run(95, 10)).toEqual([]);
    expect(run(95, 1)).toEqual([expect.stringContaining(firing)]);
    expect(run(87, 30)).toEqual([]);
    expect(run(undefined, 30)).toEqual([]);
    expect(run(80, 3)).toEqual([`${subject} is back to normal`]);
  },
);

test('short CPU peaks do not add up', () => {
  const run = monitor('cpu');
  expect(Array.from({ length: 20 }).flatMap(() => [...run(99, 1), ...run(5, 1)])).toEqual([]);
});

test('follows the configured threshold and duration', () => {
  expect(monitor('disk', { diskPercent: 50, durationMs: 60_000 })(60, 2)).toHaveLength(1);
  expect(monitor('cpu', { cpuPercent: 0 })(100, 30)).toEqual([]);
});
