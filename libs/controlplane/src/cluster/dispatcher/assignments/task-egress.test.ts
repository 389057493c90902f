import { defined } from '@skep/kernel';
import { levelOf, type Service } from '@skep/model';
import { expect, test } from 'vitest';

import { SampleState } from '../testing/sample-state.ts';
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
  const state = new SampleState();
  state.apply({ kind: 'service', index: 1, value: 0 });
  state.apply({ kind: 'task', index: 1, value: 32 });
  state.put('service', { ...state.view.get('service', 'service1')!, hasSafeDefaults: true });
  [0, 1, 2, 3].forEach((index) => state.apply({ kind: 'node', index, value: 0 }));
  state.view.list('node').forEach((node) => state.put('node', { ...node, hasEncryptedLinks: true }));
  const task = state.view.list('task')[0]!;
  state.put('task', { ...task, status: { ...task.status, localData: ['/srv'] } });
  const fields = (level: number) =>
    new Set(JSON.stringify(state.assignmentsOf('n3', level)).match(/egress|hasEncryptedLinks|localData/g));
  expect(fields(levelOf('safeDefaults'))).toEqual(new Set(['egress', 'hasEncryptedLinks', 'localData']));
  expect(fields(levelOf('safeDefaults') - 1)).toEqual(new Set());
});
