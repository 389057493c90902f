import type { Mount, Service, ServiceSpec } from '@skep/model';
import { beforeEach, describe, expect, test } from 'vitest';

import { replicasIn } from '../../core/tasks/replicas.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { applyRuling } from '../rollouts/apply-ruling.ts';
import { createService, rollbackService, scaleService, updateService } from '../services/service.ts';
import { deployService } from '../stacks/stack-service.ts';
import { applyAutoscale } from './autoscale.ts';

const LABELS = { 'skep.autoscale.min': '2', 'skep.autoscale.max': '8', 'skep.autoscale.cpu': '0.5' };

function file(image = 'app:1', replicas = 1, labels: Record<string, string> = LABELS): ServiceSpec {
  return aSpec('web', { labels, mode: { type: 'replicated', replicas }, task: { container: { image } } });
}

let store: TestStore;
beforeEach(() => {
  store = new TestStore();
});

const current = (): Service => store.view.byName('service', 'web')!;
const count = (): number => replicasIn(current().spec);
const create = (spec = file()): Service => store.run((tx) => createService(tx, spec, store));
const update = (spec: ServiceSpec): Service => store.run((tx) => updateService(tx, { service: 'web', spec }));
const scale = (replicas: number): Service =>
  store.run((tx) => scaleService(tx, { service: 'web', replicas }));
const autoscale = (to: number): Service =>
  store.run((tx) => applyAutoscale(tx, current(), { from: count(), to }));

function deploy(spec: ServiceSpec, isReset = false): ReturnType<typeof deployService> {
  const options = {
    image: spec.task.container.image,
    isReset,
    mayRunOnce: false,
    replaced: new Set<string>(),
  };
  return store.run((tx) => deployService(tx, spec, { ...options, env: store }));
}

describe('the replica count', () => {
  test('starts within the range', () => {
    create();
    expect(count()).toBe(2);
  });

  test('survives an update and a rollback, which undoes the last change of a user', () => {
    create();
    autoscale(4);
    update(file('app:2'));
    autoscale(6);
    store.run((tx) => rollbackService(tx, { service: 'web' }));
    expect([count(), current().spec.task.container.image]).toEqual([6, 'app:1']);
  });

  test('survives an automatic rollback', () => {
    create();
    update(file('app:2'));
    autoscale(5);
    const updateStatus = { state: 'rollback_started', startedAtMs: 0, message: '' } as const;
    const ruling = {
      updateStatus,
      rollbackTo: { spec: current().previousSpec!, specVersion: 1 },
    };
    store.run((tx) => applyRuling(tx, current(), ruling));
    expect([count(), current().spec.task.container.image]).toEqual([5, 'app:1']);
  });

  test('is neither a change nor drift in a stack deploy', () => {
    deploy(file());
    autoscale(6);
    expect(deploy(file())).toMatchObject({ op: 'none', desired: { mode: { replicas: 6 } } });
    expect(deploy(file(), true).op).toBe('none');
    expect(deploy(file('app:1', 3)).op).toBe('none');
    expect(deploy(file('app:2')).op).toBe('update');
    expect(count()).toBe(6);
  });

  test('is kept when autoscaling is enabled, follows a new range, and returns to the spec without labels', () => {
    create(file('app:1', 7, {}));
    update(file());
    expect(count()).toBe(7);
    update(file('app:1', 1, { ...LABELS, 'skep.autoscale.max': '3' }));
    expect(count()).toBe(3);
    update(file('app:1', 1, {}));
    expect(count()).toBe(1);
  });

  test('can be set manually within the range, or to 0', () => {
    deploy(file());
    scale(8);
    expect(count()).toBe(8);
    for (const replicas of [1, 9]) {
      expect(store.errorOf(() => scale(replicas))).toMatch(/^invalid_argument: .*from 2 to 8 replicas/);
    }
    scale(0);
    deploy(file());
    expect(count()).toBe(0);
    update(file('app:2'));
    expect(count()).toBe(2);
  });
});

test('a decision does not invalidate the version that a user has read', () => {
  create();
  const { version, spec } = current();
  autoscale(5);
  store.run((tx) =>
    updateService(tx, { service: 'web', version, spec: { ...spec, task: file('app:2').task } }),
  );
  expect(count()).toBe(5);
  expect(store.errorOf((tx) => updateService(tx, { service: 'web', version, spec }))).toMatch(
    /^version_conflict/,
  );
});

describe('validation', () => {
  const errorOf = (spec: ServiceSpec): string => store.errorOf((tx) => createService(tx, spec, store));
  const data: Mount = { type: 'volume', source: 'data-{{.Task.Slot}}', target: '/data' };
  const mounting = (mount: Mount, labels = {}): ServiceSpec => ({
    ...file('app', 1, { ...LABELS, ...labels }),
    task: { container: { image: 'app', mounts: [mount] } },
  });

  test('rejects replicas that are bound to data', () => {
    expect(errorOf(mounting(data))).toMatch(/^invalid_argument: .*stored on one node/);
  });

  test.each([
    mounting({ ...data, readOnly: true }),
    mounting(data, { 'skep.disposable': 'true' }),
    mounting(data, { 'skep.concurrent-writes': 'true' }),
    mounting({ ...data, volume: { driver: { name: 'local', options: { type: 'nfs' } } } }),
  ])('accepts a volume that does not bind them (%#)', (spec) => {
    expect(replicasIn(create(spec).spec)).toBe(2);
  });

  test('rejects labels on the container', () => {
    const spec = aSpec('web', { task: { container: { image: 'app', labels: LABELS } } });
    expect(errorOf(spec)).toMatch(/has no effect on a container/);
  });

  test('accepts invalid labels that are stored', () => {
    const labels = { 'skep.autoscale.max': 'many' };
    const { id } = create(file('app:1', 1, {}));
    store.run((tx) => tx.patch('service', id, { spec: file('app:1', 1, labels) }));
    expect(replicasIn(update(file('app:2', 3, labels)).spec)).toBe(3);
  });
});
