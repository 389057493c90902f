import { expect, test } from 'vitest';

import { setProjectQuota } from '../../admin/projects/quota.ts';
import { newTask } from '../../core/slots/apply-task-plan.ts';
import { digestSettingsOf, imageOfTask, recordImageDigest } from '../../features/images/image-digests.ts';
import { createService, restartService } from '../../features/services/service.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';

const DIGEST = `sha256:${'1'.repeat(64)}`;

test('a service stops following its tag when its project gets signing keys', () => {
  const store = new TestStore();
  store.configure({ pinDigests: false });
  const { id } = store.run((tx) => createService(tx, aSpec('web'), store));
  const service = () => store.view.get('service', id)!;
  const task = () => ({
    ...newTask(service(), { slot: 1, desiredState: 'running' }, { id: 'task', nowMs: 1 }),
    version: 1,
    createdAtMs: 1,
    updatedAtMs: 1,
  });
  const image = () => imageOfTask(service(), task(), digestSettingsOf(store.view, service())).image;
  store.run((tx) => recordImageDigest(tx, task(), { digest: DIGEST, state: 'preparing' }));
  expect(image()).toBe('sample');

  store.run((tx) => setProjectQuota(tx, 'default', { signingKeys: ['key'] }));
  expect(image()).toBe(`sample@${DIGEST}`);
  store.run((tx) => restartService(tx, { service: id }));
  expect(image()).toBe(`sample@${DIGEST}`);
});
