import { defined } from '@skep/kernel';
import { SESSION_LEVEL, SESSION_LEVEL_MIN, type Service, type Task } from '@skep/model';
import type { AssignmentChange } from '@skep/wire';
import { expect, test } from 'vitest';

import { PublishedState } from '../testing/published-state.ts';
import { SampleState } from '../testing/sample-state.ts';
import { AssignmentSet } from './assignment-set.ts';
import { SubscriberIndex } from './subscriber-index.ts';

test('a deploy sends new limits to the node of a task that it does not replace', () => {
  const state = new SampleState();
  state.apply({ kind: 'service', index: 1, value: 0 });
  // A running task on n3, without networks.
  state.apply({ kind: 'task', index: 1, value: 32 });
  const subscribers = new SubscriberIndex();
  subscribers.upsert({ nodeId: 'n3', networkIds: new Set() });
  const egress = () =>
    state
      .assignmentsOf('n3')
      .flatMap((each) => (each.op === 'put' && each.kind === 'task' ? [each.value.egress] : []));
  const deploy = (labels: Record<string, string>) => {
    const service = state.view.get('service', 'service1')!;
    state.put(
      'service',
      defined<Service>({ ...service, spec: { ...service.spec, labels }, hasSafeDefaults: true }),
    );
    expect([...subscribers.affectedBy(state.view, state.changed.at(-1)!.event, [])]).toHaveLength(1);
    return egress();
  };
  expect(egress()).toEqual([undefined]);
  expect(deploy({})).toEqual([{ allowsMetadata: false }]);
  expect(deploy({ 'skep.network.allow-metadata': 'true' })).toEqual([{ allowsMetadata: true }]);
});

test('a node that an upgrade has not reached gets no field that would end its session', () => {
  const state = new PublishedState();
  state.apply({ kind: 'service', index: 1, value: 0 });
  state.apply({ kind: 'task', index: 1, value: 32 });
  state.put('service', {
    ...state.view.get('service', 'service1')!,
    hasSafeDefaults: true,
    isQuarantined: true,
  });
  [0, 1, 2, 3].forEach((index) => state.apply({ kind: 'node', index, value: 0 }));
  state.view.list('node').forEach((node) => state.put('node', { ...node, hasEncryptedLinks: true }));
  const task = state.view.list('task')[0]!;
  state.put('task', { ...task, status: { ...task.status, localData: ['/srv'] } });
  const receivers = [SESSION_LEVEL, SESSION_LEVEL_MIN].map((level) => {
    const receiver = state.connect('n3', level);
    state.pass(1000);
    state.publisher.remove(receiver.session);
    return receiver;
  });
  const [current, previous] = receivers.map(
    ({ held }) =>
      new Set(JSON.stringify([...held]).match(/egress|hasEncryptedLinks|localData|isQuarantined/g)),
  );
  expect(current).toEqual(new Set(['egress', 'hasEncryptedLinks', 'localData', 'isQuarantined']));
  expect(previous).toEqual(new Set());
  expect(receivers[1]?.held.get('policy:service1')).toMatchObject({ allowTo: [], nodePorts: [] });
});

const actor = { name: 'system', from: 'leader', via: 'system' } as const;

test.each<[string, Partial<Task>]>([
  ['a one-off task', { serviceId: 'task1', oneOff: { serviceId: 'service1', actor } }],
  [
    'a release step',
    { serviceId: 'pre-start:web', oneOff: { serviceId: 'service1', actor, preStartStep: 1 } },
  ],
  ['a sidecar', { targetTaskId: 'task2' }],
])('%s follows the limits of its service, on a node without another task of it', (_, fields) => {
  const state = new SampleState();
  state.apply({ kind: 'service', index: 1, value: 0 });
  state.apply({ kind: 'task', index: 1, value: 32 });
  const service = state.view.get('service', 'service1')!;
  const setLabels = (labels: Record<string, string>): void =>
    state.put('service', {
      ...service,
      spec: { ...service.spec, name: 'web', labels },
      hasSafeDefaults: true,
    });
  setLabels({});
  state.put('task', { ...state.view.get('task', 'task1')!, ...fields });
  const limitsIn = (changes: AssignmentChange[]) =>
    changes.flatMap((each) =>
      each.op === 'put' && each.kind === 'task' ? [[each.value.serviceId, each.value.egress]] : [],
    );
  const set = new AssignmentSet('n3');
  expect(limitsIn(set.complete(state.assignments))).toEqual([['service1', { allowsMetadata: false }]]);

  const subscribers = new SubscriberIndex();
  subscribers.upsert({ nodeId: 'n3', networkIds: new Set() });
  setLabels({ 'skep.network.allow-metadata': 'true' });
  const { event, object } = state.changed.at(-1)!;
  expect([...subscribers.affectedBy(state.view, event, [])]).toHaveLength(1);
  expect(limitsIn(set.incremental(state.assignments, [object]))).toEqual([
    ['service1', { allowsMetadata: true }],
  ]);
});
