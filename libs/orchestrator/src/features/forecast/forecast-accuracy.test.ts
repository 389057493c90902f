import { START_AFTER_LABEL, type ServiceSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { createService, updateService } from '../services/service.ts';
import { forecastTasks } from './forecast.ts';

type Change = Partial<Omit<ServiceSpec, 'task'>> & { readonly task?: Partial<ServiceSpec['task']> };

const container = (image: string): Pick<ServiceSpec['task'], 'container'> => ({ container: { image } });
const constrainedTo = (...constraints: string[]): Pick<ServiceSpec['task'], 'placement'> => ({
  placement: { constraints },
});
const reserveGib = (gib: number): Pick<ServiceSpec['task'], 'resources'> => ({
  resources: { reservations: { memoryBytes: gib * 1024 ** 3 } },
});
const replicas = (count: number): Pick<ServiceSpec, 'mode'> => ({
  mode: { type: 'replicated', replicas: count },
});
const GLOBAL: Pick<ServiceSpec, 'mode'> = { mode: { type: 'global' } };
const job = (count: number): Pick<ServiceSpec, 'mode'> => ({
  mode: { type: 'replicated-job', maxConcurrent: count, totalCompletions: count },
});

const toSpec = ({ task, ...rest }: Change): ServiceSpec => ({
  name: 'web',
  ...replicas(3),
  ...rest,
  task: { ...container('web:1'), ...task },
});

/** Name, spec before and spec after. Each case compares the forecast with the actual result on three nodes of 8 GiB. */
const CASES: readonly (readonly [string, Change | undefined, Change])[] = [
  ['a new service', undefined, {}],
  ['a new service that fits on no node', undefined, { task: constrainedTo('node.labels.gpu==1') }],
  ['a new service that partly fits', undefined, { task: reserveGib(6), ...replicas(5) }],
  ['labels', {}, { labels: { a: 'b' } }],
  ['another image', {}, { task: container('web:2') }],
  ['more replicas', {}, replicas(5)],
  ['fewer replicas', {}, replicas(1)],
  ['no replicas', {}, replicas(0)],
  ['another image and fewer replicas', {}, { ...replicas(2), task: container('web:2') }],
  ['a constraint that one node satisfies', {}, { task: constrainedTo('node.id==n1') }],
  ['a constraint that no node satisfies', {}, { task: constrainedTo('node.id==n9') }],
  ['an unsatisfiable reservation', {}, { task: reserveGib(9) }],
  [
    'an unsatisfiable reservation with start-first',
    { update: { order: 'start-first' } },
    { update: { order: 'start-first' }, task: reserveGib(9) },
  ],
  ['a new global service', undefined, GLOBAL],
  ['a global service with another image', GLOBAL, { ...GLOBAL, task: container('web:2') }],
  ['a global service on fewer nodes', GLOBAL, { ...GLOBAL, task: constrainedTo('node.id!=n1') }],
  ['a global service on more nodes', { ...GLOBAL, task: constrainedTo('node.id==n1') }, GLOBAL],
  ['a new global service with an unsatisfiable reservation', undefined, { ...GLOBAL, task: reserveGib(9) }],
  ['a global service updated to an unsatisfiable reservation', GLOBAL, { ...GLOBAL, task: reserveGib(9) }],
  [
    'a global job with another image',
    { mode: { type: 'global-job' } },
    { mode: { type: 'global-job' }, task: container('web:2') },
  ],
  [
    'labels of a global job',
    { mode: { type: 'global-job' } },
    { mode: { type: 'global-job' }, labels: { a: 'b' } },
  ],
  ['a new job', undefined, job(2)],
  ['a job with another image runs again', job(2), { ...job(2), task: container('web:2') }],
  ['labels of a job', job(2), { ...job(2), labels: { a: 'b' } }],
  [
    'a new service whose dependency does not exist',
    undefined,
    { labels: { [START_AFTER_LABEL]: 'db:started' } },
  ],
  [
    'another image for a service with a dependency',
    { labels: { [START_AFTER_LABEL]: 'db:started' } },
    { labels: { [START_AFTER_LABEL]: 'db:started' }, task: container('web:2') },
  ],
];

test.each(CASES)('%s', (_name, before, after) => {
  const cluster = new FakeCluster();
  ['n1', 'n2', 'n3'].forEach((id) => cluster.addNode(id));
  if (before !== undefined) {
    cluster.run((tx) => createService(tx, { ...toSpec({}), name: 'db' }, cluster));
    cluster.run((tx) => createService(tx, toSpec(before), cluster));
    cluster.settle();
  }
  const slotsBefore = cluster.tasksBySlot('web');
  const existingIds = new Set(cluster.view.list('task').map(({ id }) => id));
  const forecast = cluster.run((tx) => {
    const existing = tx.byName('service', 'web');
    const changed =
      existing === undefined
        ? createService(tx, toSpec(after), cluster)
        : updateService(tx, { service: existing.id, spec: toSpec(after) });
    return forecastTasks(tx, existing, changed, { nodes: NodeSet.fromTotals(tx) });
  });
  cluster.settle();
  const slotsAfter = cluster.tasksBySlot('web');
  const placed = [...slotsAfter].filter(([, { status }]) => status.state !== 'pending');
  const jobs = cluster.view
    .list('task')
    .filter(
      ({ id, status, serviceName }) =>
        serviceName === 'web' && !existingIds.has(id) && status.state === 'complete',
    );
  const actual = {
    started: placed.filter(([slot]) => !slotsBefore.has(slot)).length + jobs.length,
    restarted: [...slotsBefore].filter(
      ([slot, { id }]) => slotsAfter.has(slot) && slotsAfter.get(slot)?.id !== id,
    ).length,
    stopped: [...slotsBefore.keys()].filter((slot) => !slotsAfter.has(slot)).length,
    waiting: cluster.pendingCount('web'),
  };
  const { waiting, ...counts } = forecast;
  expect({ ...counts, waiting: waiting?.tasks ?? 0 }).toEqual(actual);
});
