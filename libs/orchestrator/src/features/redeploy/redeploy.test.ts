import {
  IMAGE_WATCH_LABEL,
  type RedeployState,
  type Service,
  type ServiceSpec,
  type UpdateStatus,
} from '@skep/model';
import { beforeEach, describe, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { restoreImageDigest } from '../images/image-digests.ts';
import {
  createService,
  removeService,
  rollbackService,
  scaleService,
  updateService,
} from '../services/service.ts';
import { decideRedeploy, isBusy, redeployService, setRedeployState, type RedeployFacts } from './redeploy.ts';
import { createWebhook, rotateWebhook } from './service-webhook.ts';

const specOf = (image: string, changes: Partial<ServiceSpec> = {}): ServiceSpec =>
  aSpec('web', { task: { container: { image } }, ...changes });
const watched = (interval: string, image = 'app:1'): ServiceSpec =>
  specOf(image, { labels: { [IMAGE_WATCH_LABEL]: interval } });

let store: TestStore;
beforeEach(() => {
  store = new TestStore();
});

const create = (spec: ServiceSpec): Service => store.run((tx) => createService(tx, spec, store));
const current = (): Service => store.view.byName('service', 'web')!;

describe('when the tag refers to the digest "new"', () => {
  type Case = Partial<Pick<RedeployFacts, 'trigger' | 'running'>> & RedeployState & { readonly from: string };
  const stale = { isCurrent: false };
  const update = { type: 'update' };

  test.each<[string, Case, object]>([
    ['updates from another digest', { from: 'app:1@old' }, { type: 'update' }],
    ['keeps the same digest', { from: 'app:1@new' }, { type: 'unchanged' }],
    [
      'keeps the same digest under another tag',
      { from: 'app:0@new', trigger: 'webhook' },
      { type: 'unchanged' },
    ],
    ['keeps tasks that run it', { from: 'app:1', running: { isCurrent: true } }, { type: 'unchanged' }],
    ['updates tasks that run another digest', { from: 'app:1', running: stale }, update],
    ['updates from the last digest without tasks', { from: 'app:1', watchedImage: 'app:1@old' }, update],
    ['the watch only records it without tasks', { from: 'app:1' }, { type: 'unchanged' }],
    [
      'the watch ignores its record of another tag',
      { from: 'app:1', watchedImage: 'app:0@old' },
      { type: 'unchanged' },
    ],
    ['the webhook deploys it without tasks', { from: 'app:1', trigger: 'webhook' }, { type: 'update' }],
    [
      'skips it after a rollback',
      { from: 'app:1@old', rolledBackDigests: ['x', 'new'] },
      { type: 'rolledBack' },
    ],
    [
      'the watch keeps a later manual change',
      { from: 'app:1@old', watchedImage: 'app:1@new' },
      { type: 'unchanged' },
    ],
    [
      'the webhook replaces a later manual change',
      { from: 'app:1@old', watchedImage: 'app:1@new', trigger: 'webhook' },
      { type: 'update' },
    ],
  ])('%s', (_title, { from, trigger = 'watch', running, ...redeploy }, expected) => {
    const service = { ...create(specOf(from)), redeploy };
    expect(decideRedeploy({ trigger, service, image: 'app:1@new', running })).toEqual(expected);
  });
});

test.each<[Omit<UpdateStatus, 'message' | 'startedAtMs'>, boolean]>([
  [{ state: 'updating' }, true],
  [{ state: 'rollback_started' }, true],
  [{ state: 'paused', pausedBy: 'ada' }, true],
  [{ state: 'paused' }, false],
  [{ state: 'completed' }, false],
])('a service with the update status %j is busy: %s', (status, expected) => {
  const updateStatus = { ...status, message: '', startedAtMs: 0 };
  expect(isBusy(store.view, { ...create(specOf('app:1')), updateStatus })).toBe(expected);
});

test('a job is busy until its tasks have ended', () => {
  const job = create(specOf('app:1', { mode: { type: 'global-job' } }));
  const status = { state: 'running', atMs: 0, message: '' } as const;
  const task = {
    id: 't',
    serviceId: job.id,
    serviceName: 'web',
    spec: job.spec.task,
    specVersion: 1,
    status,
  };
  store.run((tx) =>
    tx.create('task', { ...task, slot: 0, desiredState: 'complete', networks: [], jobIteration: 0 }),
  );
  expect(isBusy(store.view, job)).toBe(true);
  store.run((tx) => tx.setTaskStatus('t', { ...status, state: 'complete' }));
  expect(isBusy(store.view, job)).toBe(false);
});

test('a rollback restores the pinned image and records the digest, until a second rollback undoes it', () => {
  create(specOf('app:1'));
  store.run((tx) => restoreImageDigest(tx, current(), 'old'));
  store.run((tx) => redeployService(tx, current(), 'app:1@new'));
  store.run((tx) => rollbackService(tx, { service: 'web' }));
  expect(current()).toMatchObject({ spec: specOf('app:1'), redeploy: { rolledBackDigests: ['new'] } });
  store.run((tx) => rollbackService(tx, { service: 'web' }));
  expect(current().redeploy).toEqual({ rolledBackDigests: ['old'] });
});

test('a rollback to a revision records the digest, and other changes do not', () => {
  create(specOf('app:1@a'));
  store.run((tx) => updateService(tx, { service: 'web', spec: specOf('app:1@b') }));
  store.run((tx) => scaleService(tx, { service: 'web', replicas: 2 }));
  store.run((tx) => rollbackService(tx, { service: 'web' }));
  expect(current().redeploy).toBeUndefined();
  store.run((tx) => updateService(tx, { service: 'web', spec: specOf('app:1@a'), origin: 'rollback' }));
  expect(current().redeploy).toEqual({ rolledBackDigests: ['b'] });
});

test('a write of the redeploy state does not invalidate the version that a client read', () => {
  create(specOf('app:1'));
  const { version } = current();
  store.run((tx) => setRedeployState(tx, current(), { watchedImage: 'app:1@a' }));
  store.run((tx) => scaleService(tx, { service: 'web', replicas: 2, version }));
  expect(current()).toMatchObject({ spec: { mode: { replicas: 2 } }, redeploy: { watchedImage: 'app:1@a' } });
});

test.each<[ServiceSpec, RegExp]>([
  [watched('5'), /label skep.image.watch: "5" is not valid; use a duration from 1m to 7d/],
  [watched('5m', 'app@sha256:a'), /has a digest but no tag to watch; add a tag/],
  [
    aSpec('web', { task: { container: { image: 'app', labels: { [IMAGE_WATCH_LABEL]: '5m' } } } }),
    /no effect on a container; set it on the service/,
  ],
])('rejects an invalid watch: %#', (spec, message) => {
  expect(store.errorOf((tx) => createService(tx, spec, store))).toMatch(message);
});

test('a stored invalid label does not block other changes', () => {
  const { id } = create(specOf('app:1'));
  store.run((tx) => tx.patch('service', id, { spec: watched('yes') }));
  expect(store.run((tx) => scaleService(tx, { service: id, replicas: 2 })).spec.mode).toMatchObject({
    replicas: 2,
  });
});

const WEBHOOK = { secret: 's', owner: { kind: 'local', actor: 'local:root', name: 'root' } } as const;

test('a service has at most one webhook, which is removed with it', () => {
  create(specOf('app:1'));
  store.run((tx) => createWebhook(tx, current(), WEBHOOK, store));
  expect(store.errorOf((tx) => createWebhook(tx, current(), WEBHOOK, store))).toMatch(
    /^already_exists.*rotate web/,
  );
  store.run((tx) => rotateWebhook(tx, current(), { ...WEBHOOK, secret: 'new' }, store));
  expect(store.view.list('serviceWebhook')).toMatchObject([{ id: current().webhookId, secret: 'new' }]);
  store.run((tx) => removeService(tx, 'web'));
  expect(store.view.list('serviceWebhook')).toEqual([]);
});
