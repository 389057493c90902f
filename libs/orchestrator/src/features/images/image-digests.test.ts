import type { Service, ServiceSpec, Task } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService, restartService, scaleService, updateService } from '../services/service.ts';
import { imageDigestOf, imageOfTask, recordImageDigest, restoreImageDigest } from './image-digests.ts';

const specOf = (release: number): ServiceSpec =>
  aSpec('web', { task: { container: { image: 'app:1', env: [`RELEASE=${String(release)}`] } } });

let store: TestStore;
beforeEach(() => {
  store = new TestStore();
  store.run((tx) => createService(tx, specOf(1), store));
});

const current = (): Service => store.view.byName('service', 'web')!;
const imageOf = (task: Task, pinDigests = true): string => imageOfTask(current(), task, { pinDigests }).image;
const deploy = (spec: ServiceSpec, isRollback = false): Service =>
  store.run((tx) => updateService(tx, { service: 'web', spec, origin: isRollback ? 'rollback' : undefined }));

function aTask(): Task {
  const { id: serviceId, spec, specVersion } = current();
  const status = { state: 'assigned', atMs: 0, message: '' };
  return { serviceId, spec: spec.task, specVersion, desiredState: 'running', status } as Task;
}

function report(digest: string, state: 'preparing' | 'running' = 'preparing', task = aTask()): void {
  store.run((tx) => recordImageDigest(tx, task, { digest, state }));
}

function markGood(): void {
  const { id, spec, specVersion } = current();
  store.run((tx) => tx.patch('service', id, { lastGood: { spec, specVersion } }));
}

test('the first proposal applies to all tasks, and leaves the spec and its version alone', () => {
  const { spec, specVersion, version } = current();
  report('a');
  report('b');
  expect(current()).toMatchObject({ spec, specVersion });
  store.run((tx) => scaleService(tx, { service: 'web', replicas: 9, version }));
  deploy({ ...spec, task: { ...spec.task, placement: { constraints: ['node.role==worker'] } } });
  expect(imageOf(aTask())).toBe('app:1@a');
});

test('a restart resolves the tag again, with the last digest as the fallback', () => {
  report('a');
  store.run((tx) => restartService(tx, { service: 'web' }));
  expect(imageOfTask(current(), aTask(), { pinDigests: true })).toEqual({
    image: 'app:1',
    digestRequest: { mustWait: true, fallback: 'a' },
  });
});

test('without pinning, only the current revision follows its tag', () => {
  store.configure({ pinDigests: false });
  const old = aTask();
  report('a', 'running');
  report('b', 'running');
  expect(imageOf(old, false)).toBe('app:1');
  deploy(specOf(2));
  report('c', 'running');
  report('c', 'running', old);
  expect(imageOf(old, false)).toBe('app:1@b');
  deploy(specOf(1), true);
  expect(imageOf(aTask(), false)).toBe('app:1@b');
});

test('a failed release resolves its tag again when it is repeated', () => {
  report('good');
  markGood();
  deploy(specOf(2));
  report('broken');
  deploy(specOf(1), true);
  deploy(specOf(2));
  expect(imageOf(aTask())).toBe('app:1');
});

test('the last good revision keeps its digest through many releases', () => {
  report('good');
  markGood();
  for (let release = 2; release < 30; release += 1) {
    deploy(specOf(release));
    report('broken');
  }
  expect(imageDigestOf(current(), specOf(1))).toBe('good');
  expect(current().imageDigests).toHaveLength(11);
});

test('a one-off task shares the digest of its revision, unless it has another image', () => {
  const oneOff = (image: string): Task =>
    ({
      ...aTask(),
      serviceId: 't',
      oneOff: { serviceId: current().id },
      spec: { container: { image } },
    }) as Task;
  report('tool', 'preparing', oneOff('tool:1'));
  report('a', 'preparing', oneOff('app:1'));
  expect([aTask(), oneOff('app:1'), oneOff('tool:1')].map((task) => imageOf(task))).toEqual([
    'app:1@a',
    'app:1@a',
    'tool:1',
  ]);
});

test('a restored digest applies without pinning', () => {
  store.run((tx) => restoreImageDigest(tx, current(), 'a'));
  expect(imageOf(aTask(), false)).toBe('app:1@a');
});

test('a paused release without a good revision resolves its tag again when it is retried', () => {
  report('broken');
  const updateStatus = { state: 'paused', startedAtMs: 0, message: '' } as const;
  store.run((tx) => tx.patch('service', current().id, { updateStatus }));
  deploy(specOf(1));
  expect(imageOf(aTask())).toBe('app:1');
});
