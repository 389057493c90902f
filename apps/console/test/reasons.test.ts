import type { ServiceSpec } from '@skep/model';
import { updateService } from '@skep/orchestrator/features/services/service';
import {
  describeEvent,
  explainReason,
  serviceProblem,
  summarise,
  taskFacts,
  taskReason,
} from '@skep/reasons';
import { en } from '@skep/reasons/en';
import { describe, expect, test } from 'vitest';

import { World } from './fake-manager/world.ts';

/** Runs the real scheduler and returns the explanation of an unschedulable task. */
function explainUnschedulable(
  task: Partial<ServiceSpec['task']>,
  more: Partial<ServiceSpec> = {},
): string | undefined {
  const world = new World({ managers: 1, workers: 1, nowMs: 0 });
  world.createService({
    name: 'web',
    task: { container: { image: 'web' }, ...task },
    mode: { type: 'replicated', replicas: 3 },
    ...more,
  });
  world.pass(1_000);
  const waiting = world.view.list('task').find((each) => each.status.reason !== undefined);
  return waiting === undefined
    ? undefined
    : explainReason(
        taskReason(taskFacts(waiting), () => undefined),
        { texts: en, time: String },
      ).headline;
}

test.each<[string, string | undefined, string]>([
  [
    'constraint',
    explainUnschedulable({ placement: { constraints: ['node.labels.disk==nvme'] } }),
    'No node satisfies the constraint node.labels.disk==nvme.',
  ],
  [
    'resources',
    explainUnschedulable({ resources: { reservations: { memoryBytes: 2 ** 40 } } }),
    'Not enough memory: 1 TiB required, at most 16 GiB available (on manager-1).',
  ],
  [
    'platform',
    explainUnschedulable({ placement: { platforms: [{ os: 'linux', architecture: 'arm64' }] } }),
    'The image does not support linux/x86_64 (2 of 2 nodes).',
  ],
  [
    'limit per node',
    explainUnschedulable({ placement: { maxReplicasPerNode: 1 } }),
    'Every node has reached the maximum replicas per node (1).',
  ],
  [
    'port',
    explainUnschedulable(
      {},
      {
        endpoint: {
          ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' }],
        },
      },
    ),
    'Port 80 is already used by web.',
  ],
])('explains a task that is unschedulable because of its %s', (_name, actual, expected) => {
  expect(actual).toBe(expected);
});

describe('a failed release', () => {
  const reader = { texts: en, time: () => 'TIME' };
  const SERVING = 'The last good revision keeps serving (2 of 2 tasks).';
  const NOWHERE = {
    labels: { 'skep.update.deadline': '10s' },
    task: { container: { image: 'web:2' }, placement: { constraints: ['node.labels.a==b'] } },
  };
  const withImage = (image: string) => ({ task: { container: { image } } });

  function release(change: Partial<ServiceSpec>): World {
    const world = new World({ managers: 1, workers: 1, nowMs: 0 });
    const spec = { name: 'web', ...withImage('web:1'), mode: { type: 'replicated', replicas: 2 } } as const;
    world.createService(spec);
    world.pass(10_000);
    world.changeInBatches((tx) => void updateService(tx, { service: 'web', spec: { ...spec, ...change } }));
    world.pass(60_000);
    return world;
  }

  function explain(world: World, isRetained: (state: string) => boolean = () => true): string {
    const service = world.service('web')!;
    const nodeOf = (id: string) => world.view.get('node', id);
    const tasks = world.view.tasksByService(service.id).filter(({ status }) => isRetained(status.state));
    const summary = summarise(service, tasks.map(taskFacts), nodeOf, world.nowMs);
    return `${summary.state.family}: ${explainReason(serviceProblem(service, summary, nodeOf)!, reader).headline}`;
  }

  test('is explained after its slot has returned to the last good revision', () => {
    const world = release(withImage('crash'));
    expect(explain(world)).toMatch(/^warn: Update paused\. The container exited with code 1/);
    expect(explain(world, (state) => state === 'running')).toBe(
      `warn: Update paused. Cause: web.1: task: non-zero exit (1). ${SERVING}`,
    );
  });

  test('is reported as down, and not as serving, if no task runs', () => {
    expect(explain(release(withImage('crash')), () => false)).toMatch(
      /^bad: Update paused\..* Down, 0 of 2 running\.$/,
    );
  });

  test('mentions its retries until they end', () => {
    const world = release(withImage('missing'));
    expect(explain(world)).toMatch(/^warn: Update paused\. .*missing.* Retrying until TIME.*keeps serving/);
    world.pass(600_000);
    expect(explain(world)).toMatch(/^warn: Update paused\. (?!.*Retrying).*missing.*keeps serving/);
  });

  test.each(['pause', 'rollback'] as const)(
    'names its deadline in the state and the event (%s)',
    (failureAction) => {
      const world = release({ ...NOWHERE, update: { failureAction } });
      const cause = 'no progress for 10s: web.1 is pending: no suitable node';
      expect(explain(world)).toContain(`Cause: ${cause}`);
      const events = world.cluster.first
        .historyAfter(0, Infinity)
        .flatMap(({ record }) => (record.type === 'event' ? describeEvent(record, reader) : []));
      expect(events).toContainEqual(expect.stringContaining(cause));
    },
  );
});
