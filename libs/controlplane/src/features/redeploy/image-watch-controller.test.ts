import { SwarmError } from '@skep/kernel';
import { IMAGE_WATCH_LABEL, type Service, type ServiceSpec } from '@skep/model';
import { setServiceCredentials } from '@skep/orchestrator/features/images/credentials';
import {
  createService,
  rollbackService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { ControllerLoop } from '../../consensus/leadership/controller.ts';
import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import { ImageWatchController, type ImageWatchPorts } from './image-watch-controller.ts';
import type { RedeployImages } from './redeploy.ts';

const MINUTE_MS = 60_000;

/** A leader with a real store and a fake registry. */
class Fixture extends MemoryState {
  digest = 'sha256:1';
  jitter = 0;
  readonly originOf = vi.fn<RedeployImages['originOf']>(() => Promise.resolve({ type: 'unknown' }));
  readonly registryDigest = vi.fn<RedeployImages['registryDigest']>(() => Promise.resolve(this.digest));
  tags = ['1.0.0', '1.1.0', '2.0.0'];
  readonly registryTags = vi.fn<RedeployImages['registryTags']>(() => Promise.resolve(this.tags));
  readonly loop: ControllerLoop<ImageWatchController>;

  constructor() {
    super();
    const ports: ImageWatchPorts = {
      ...this.ports,
      random: () => this.jitter,
      images: {
        originOf: this.originOf,
        registryDigest: this.registryDigest,
        registryTags: this.registryTags,
        compareTasks: () => Promise.resolve(undefined),
      },
    };
    this.loop = new ControllerLoop(ports, (term) => new ImageWatchController(ports, term));
    this.loop.start();
  }

  get events(): string[] {
    return this.recordedEvents().map(({ action }) => action);
  }

  create(name = 'web', image = 'app:1@sha256:1', interval = '1m', options = {}): Service {
    const labels = { [IMAGE_WATCH_LABEL]: interval, ...options };
    const spec = { name, labels, task: { container: { image } }, mode: { type: 'global' } } as const;
    return this.run((tx) => createService(tx, spec, this));
  }

  service(name = 'web'): Service {
    return this.store.view().byName('service', name)!;
  }

  image(name = 'web'): string {
    return this.service(name).spec.task.container.image;
  }

  update(change: (spec: ServiceSpec) => ServiceSpec): void {
    this.run((tx) => updateService(tx, { service: 'web', spec: change(this.service().spec) }));
  }

  finishUpdate(): void {
    this.run((tx) => tx.patch('service', this.service().id, { updateStatus: undefined }));
  }

  failOver(): void {
    this.loop.stop();
    this.loop.start();
  }

  get requests(): number {
    return this.registryDigest.mock.calls.length;
  }
}

let leader: Fixture;
const firstPoll = (): Promise<unknown> => leader.passAsync(7000);
const minutes = (count: number): Promise<unknown> => leader.passAsync(count * (MINUTE_MS + 2000));

beforeEach(() => {
  leader = new Fixture();
});

afterEach(() => {
  leader.loop.stop();
});

test('polls at the interval without writing, and deploys a new digest', async () => {
  leader.create();
  await firstPoll();
  const { logIndex } = leader.store;
  await minutes(3);
  expect([leader.requests, leader.store.logIndex]).toEqual([4, logIndex]);
  leader.digest = 'sha256:2';
  await minutes(1);
  expect([leader.image(), leader.events]).toEqual(['app:1@sha256:2', ['service.updated']]);
});

test('jitter shortens the interval by at most a tenth', async () => {
  leader.jitter = 0.999;
  leader.create('web', 'app:1@sha256:1', '10m');
  await firstPoll();
  await leader.passAsync(8.9 * MINUTE_MS);
  expect(leader.requests).toBe(1);
  await leader.passAsync(0.2 * MINUTE_MS);
  expect(leader.requests).toBe(2);
});

test('services with the same tag and credentials share one request', async () => {
  leader.digest = 'sha256:2';
  leader.create();
  leader.create('alias', 'docker.io/library/app:1@sha256:1', '1h');
  for (const name of ['private1', 'private2']) {
    const service = leader.create(name);
    leader.run((tx) => setServiceCredentials(tx, service, { username: 'ada', password: 'p' }, leader));
  }
  await firstPoll();
  expect([leader.requests, leader.events.length]).toEqual([2, 4]);
  expect(leader.image('alias')).toBe('docker.io/library/app:1@sha256:2');
});

test('waits for a running update, and then polls at once', async () => {
  leader.create();
  leader.update((spec) => withImage(spec, 'app:1@sha256:0'));
  await minutes(2);
  expect(leader.requests).toBe(0);
  leader.finishUpdate();
  await leader.passAsync(2000);
  expect(leader.image()).toBe('app:1@sha256:1');
});

test.each<[string, () => void]>([
  ['a user updates the service', () => leader.update((spec) => withImage(spec, 'app:2@sha256:9'))],
  ['a user disables the watch', () => leader.update((spec) => ({ ...spec, labels: {} }))],
  ['the term ends', () => leader.loop.stop()],
])('discards a response if %s during the request', async (_title, interrupt) => {
  const response = Promise.withResolvers<string>();
  leader.registryDigest.mockReturnValueOnce(response.promise);
  leader.create();
  await firstPoll();
  interrupt();
  const { logIndex } = leader.store;
  response.resolve('sha256:2');
  await minutes(1);
  expect([leader.requests, leader.store.logIndex]).toEqual([1, logIndex]);
});

test('a new leader skips a digest that was rolled back before any poll saw it', async () => {
  leader.create();
  leader.digest = 'sha256:2';
  leader.update((spec) => withImage(spec, 'app:1@sha256:2'));
  leader.run((tx) => rollbackService(tx, { service: 'web' }));
  leader.finishUpdate();
  leader.failOver();
  await minutes(3);
  expect([leader.image(), leader.events]).toEqual(['app:1@sha256:1', ['service.imageSkipped']]);
  leader.digest = 'sha256:3';
  await minutes(1);
  expect(leader.image()).toBe('app:1@sha256:3');
});

test('backs off after failures, reports them once, and clears the error', async () => {
  leader.registryDigest.mockRejectedValue(new SwarmError('unavailable', 'connection refused'));
  leader.create();
  await firstPoll();
  expect(leader.service().redeploy).toBeUndefined();
  await minutes(10);
  // After 0, 0.5, 1.5, 3.5 and 7.5 minutes.
  expect([leader.requests, leader.events]).toEqual([5, ['service.watchFailed']]);
  expect(leader.service().redeploy?.watchError?.message).toBe('connection refused');
  leader.registryDigest.mockResolvedValue('sha256:1');
  await minutes(6);
  expect(leader.service().redeploy).toEqual({ watchedImage: 'app:1@sha256:1' });
});

test('a rate limit pauses all images of that registry, and no others', async () => {
  leader.registryDigest.mockRejectedValueOnce(new SwarmError('resource_exhausted', 'too many requests'));
  leader.create();
  await firstPoll();
  expect(leader.events).toEqual(['service.watchFailed']);
  leader.create('same', 'db:1@sha256:1');
  leader.create('other', 'ghcr.io/a/db:1@sha256:1', '1h');
  const polled = (): string[] => leader.registryDigest.mock.calls.map(([, tag]) => tag);
  await minutes(9);
  expect(polled()).toEqual(['app:1', 'ghcr.io/a/db:1']);
  await minutes(1);
  expect(polled().slice(2).toSorted()).toEqual(['app:1', 'db:1']);
});

test('never replaces a local build with a registry image while its nodes are down', async () => {
  leader.originOf.mockResolvedValueOnce({ type: 'nodes', digest: 'sha256:built' });
  leader.create();
  await firstPoll();
  leader.finishUpdate();
  leader.failOver();
  await minutes(2);
  expect([leader.image(), leader.requests]).toEqual(['app:1@sha256:built', 0]);
  expect(leader.service().redeploy?.watchError?.message).toMatch(/no ready node has the locally built image/);
});

test('reports an image without a tag, and removes the state when the watch is disabled', async () => {
  leader.create();
  leader.update((spec) => withImage(spec, 'app@sha256:1'));
  await minutes(1);
  expect(leader.events).toEqual(['service.watchFailed']);
  leader.update((spec) => ({ ...spec, labels: { [IMAGE_WATCH_LABEL]: 'off' } }));
  await minutes(1);
  expect(leader.service().redeploy).toBeUndefined();
});

const RANGE = { 'skep.image.range': '^1' };
const NOTIFY = { 'skep.image.action': 'notify' };

test.each(['app:1.0.0@sha256:0', 'app:1.0.0'])(
  '%s follows the highest version of its range',
  async (image) => {
    leader.create('web', image, '1m', RANGE);
    await firstPoll();
    expect(leader.image()).toBe('app:1.1.0@sha256:1');
    leader.finishUpdate();
    [leader.tags, leader.digest] = [[...leader.tags, '1.10.0', '1.11.0-rc1'], 'sha256:2'];
    await minutes(1);
    expect(leader.image()).toBe('app:1.10.0@sha256:2');
  },
);

test('a version that was rolled back is skipped until a higher one exists', async () => {
  leader.create('web', 'app:1.0.0@sha256:0', '1m', RANGE);
  await firstPoll();
  leader.run((tx) => rollbackService(tx, { service: 'web' }));
  leader.finishUpdate();
  leader.failOver();
  await minutes(2);
  expect(leader.image()).toBe('app:1.0.0@sha256:0');
  [leader.tags, leader.digest] = [['1.1.0', '1.1.1'], 'sha256:2'];
  await minutes(1);
  expect(leader.image()).toBe('app:1.1.1@sha256:2');
});

test('a range without a matching version is an error, and downgrades nothing', async () => {
  leader.create('web', 'app:2.0.0@sha256:0', '1m', RANGE);
  await firstPoll();
  expect(leader.image()).toBe('app:2.0.0@sha256:0');
  expect(leader.service().redeploy?.watchError?.message).toContain('the range ^1 contains neither app:2.0.0');
});

test('a rate limit on the list of tags pauses the checks', async () => {
  leader.registryTags.mockRejectedValue(new SwarmError('resource_exhausted', 'too many requests'));
  leader.create('web', 'app:1.0.0@sha256:0', '1m', RANGE);
  await minutes(9);
  expect(leader.registryTags).toHaveBeenCalledOnce();
});

test('notify reports each image once, also across a failover, until the service runs it', async () => {
  leader.create('web', 'app:1.0.0@sha256:0', '1m', { ...RANGE, ...NOTIFY });
  await firstPoll();
  const { logIndex } = leader.store;
  leader.failOver();
  await minutes(2);
  expect([leader.image(), leader.events]).toEqual(['app:1.0.0@sha256:0', ['service.imageAvailable']]);
  expect(leader.store.logIndex).toBe(logIndex);
  expect(leader.service().redeploy?.availableImage?.image).toBe('app:1.1.0@sha256:1');
  leader.update((spec) => withImage(spec, 'app:1.1.0@sha256:1'));
  leader.finishUpdate();
  await minutes(1);
  expect(leader.service().redeploy?.availableImage).toBeUndefined();
});

test('a reported image is deployed when the action changes to deploy', async () => {
  leader.create('web', 'app:1@sha256:0', '1m', NOTIFY);
  await firstPoll();
  leader.update((spec) => ({ ...spec, labels: { [IMAGE_WATCH_LABEL]: '1m' } }));
  leader.finishUpdate();
  await minutes(1);
  expect([leader.image(), leader.service().redeploy?.availableImage]).toEqual(['app:1@sha256:1', undefined]);
});

test.each([
  ['app:1.0', { 'skep.image.range': 'newest' }, 'is not a version range'],
  ['app:stable', RANGE, 'is not a version such as'],
  ['app:1', { 'skep.image.action': 'email' }, 'use "deploy" or "notify"'],
])('rejects %s with %j', (image, options, message) => {
  expect(() => leader.create('web', image, '1m', options)).toThrow(message);
});

test('rejects an option without the watch', () => {
  leader.create();
  expect(() => leader.update((spec) => ({ ...spec, labels: NOTIFY }))).toThrow('has no effect without');
});
