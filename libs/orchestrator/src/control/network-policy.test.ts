import { beforeEach, expect, test } from 'vitest';

import { SESSION_LEVEL_LABEL, levelOf, type ServiceSpec } from '@skep/model';

import { fitsOf } from '../placement/fit.ts';
import { TestStore, aSpec } from '../testing/test-store.ts';
import { assertNetworkPolicy } from './network-policy.ts';
import { assertCanBecomeManager } from './new-manager.ts';
import { createProject } from './projects.ts';
import { createService } from './service.ts';

const labels = { 'skep.network.allow-from': 'none' };
let store: TestStore;

beforeEach(() => {
  store = new TestStore();
  for (const [id, level] of Object.entries({ current: levelOf('isolation'), old: 9 })) {
    const { description } = store.addNode(id);
    const engine = { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(level) } };
    store.run((tx) => tx.patch('node', id, { description: { ...description!, engine } }));
  }
});

const create = (name: string, more: Partial<ServiceSpec> = {}) =>
  store.run((tx) => createService(tx, aSpec(name, more), store));

test('an older node gets no task of a project or with a policy, and cannot become a manager', () => {
  store.run((tx) => createProject(tx, { name: 'red' }));
  const reasons = [create('plain'), create('red--web'), create('db', { labels })].map((service) =>
    fitsOf(store.view, service, { spec: service.spec.task, slot: 1 }).map(({ lacks }) => lacks[0]?.code),
  );
  expect(reasons).toEqual([
    [undefined, undefined],
    [undefined, 'sched.isolation'],
    [undefined, 'sched.isolation'],
  ]);
  expect(() => assertCanBecomeManager(store.view, 'old', 9)).toThrow('network policies');
});

test('a policy is rejected while a task of the service runs on an older node', () => {
  const { id: serviceId, spec } = create('db');
  const add = (nodeId: string) => {
    const status = { state: 'running', atMs: 0, message: '' } as const;
    const task = {
      serviceId,
      serviceName: 'db',
      slot: nodeId.length,
      spec: spec.task,
      specVersion: 1,
      networks: [],
    };
    store.run((tx) => tx.create('task', { ...task, id: nodeId, nodeId, status, desiredState: 'running' }));
    assertNetworkPolicy({ ...spec, labels }, store.view, spec);
  };
  add('current');
  expect(() => add('old')).toThrow('upgrade or drain host-old');
});

test('a policy is rejected on the host network', () => {
  const task = { container: { image: 'app' }, networks: [{ target: 'host' }] };
  expect(() => create('agent', { labels, task })).toThrow('no effect on the host network');
});
