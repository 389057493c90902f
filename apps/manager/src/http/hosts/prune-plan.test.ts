import type { HostContainer, HostImage, HostVolume } from '@skep/wire';
import { expect, test } from 'vitest';

import { diskUsageOf } from './disk-usage.ts';
import { namesOf, displayName } from './image-names.ts';
import { planPruneOf, type PruneOptions } from './prune-plan.ts';

const at = { nodeId: 'n1', node: 'worker-1' };
const ALL: PruneOptions = {
  kinds: ['container', 'image', 'volume'],
  withNamed: true,
  serviceImages: [],
  imageNeed: () => undefined,
  volumeNeed: () => undefined,
  historyTaskIds: new Set(),
};

const container = (id: string, more: Partial<HostContainer>): HostContainer =>
  ({ id, name: id, state: 'exited', ...more }) as HostContainer;
const image = (id: string, layers: Record<string, number>, users: readonly string[] = []): HostImage =>
  ({
    id,
    tags: [`${id}:1`],
    digests: [],
    layers: Object.entries(layers).map(([digest, sizeBytes]) => ({ digest, sizeBytes })),
    usedBy: users.map((containerId) => ({ containerId, name: containerId, isRunning: false })),
  }) as unknown as HostImage;
const volume = (name: string, users: readonly string[], isAnonymous = false): HostVolume =>
  ({
    name,
    isAnonymous,
    labels: {},
    usedBy: users.map((containerId) => ({ containerId, name: containerId, isRunning: false })),
  }) as unknown as HostVolume;

const names = (items: readonly { readonly name: string }[]): string[] => items.map(({ name }) => name);

test('keeps task containers and running containers, with their images and volumes', () => {
  const content = {
    containers: [
      container('old', {}),
      container('task', { taskId: 't1' }),
      container('up', { state: 'running' }),
    ],
    images: [image('a', {}, ['old']), image('b', {}, ['task']), image('c', {}, ['old', 'up'])],
    volumes: [volume('x', ['old']), volume('y', ['task']), volume('z', ['up'])],
  };
  expect(names(planPruneOf(at, content, ALL))).toEqual(['old', 'a:1', 'x']);
  expect(names(planPruneOf(at, content, { ...ALL, kinds: ['image', 'volume'] }))).toEqual([]);
});

test('keeps the volumes of plugins', () => {
  const volumes = ['local', 'rclone'].map((driver) => ({ ...volume(driver, []), driver }));
  expect(names(planPruneOf(at, { containers: [], images: [], volumes }, ALL))).toEqual(['local']);
});

test('keeps a volume that a failover has set aside', () => {
  const volumes = [volume('old', []), { ...volume('aside', []), labels: { 'skep.diverged-from': 'data' } }];
  expect(names(planPruneOf(at, { containers: [], images: [], volumes }, ALL))).toEqual(['old']);
});

test('counts a shared layer once, and not while a remaining image uses it', () => {
  const images = [
    image('a', { base: 100, a: 1 }),
    image('b', { base: 100, b: 2 }),
    image('c', { kept: 50, c: 4 }),
    image('d', { kept: 50 }, ['up']),
  ];
  const plan = planPruneOf(at, { containers: [], images, volumes: [] }, ALL);
  expect(plan.map(({ freesBytes }) => freesBytes)).toEqual([1, 102, 4]);
});

test('keeps an image that a service pins by manifest digest after its tag has moved', () => {
  const images = ['old', 'other'].map((id) => ({ ...image(id, {}), tags: [], manifest: `sha256:${id}` }));
  const options = { ...ALL, serviceImages: ['app:1@sha256:old'] };
  const plan = planPruneOf(at, { containers: [], images, volumes: [] }, options);
  expect(plan.map(({ id }) => id)).toEqual(['other']);
});

test('keeps named volumes by default, and images that a service references', () => {
  const content = {
    containers: [],
    images: [image('web', {}), image('old', {})],
    volumes: [volume('data', []), volume('f00', [], true)],
  };
  const options = { ...ALL, withNamed: false, serviceImages: ['docker.io/library/web:1'] };
  expect(names(planPruneOf(at, content, options))).toEqual(['old:1', 'f00']);
});

test('keeps the named and anonymous volumes that a service needs', () => {
  const volumes = [volume('data', []), volume('old', []), volume('f00', [], true)];
  const volumeNeed = (_nodeId: string, name: string) => (name === 'old' ? undefined : 'needed');
  expect(names(planPruneOf(at, { containers: [], images: [], volumes }, { ...ALL, volumeNeed }))).toEqual([
    'old',
  ]);
});

test.each([
  ['nginx', true],
  ['nginx:latest', true],
  ['docker.io/library/nginx', true],
  ['docker.io/nginx:latest', true],
  ['nginx:1.27', false],
  ['nginx:1.27@sha256:aa', true],
  ['nginx:latest@sha256:bb', false],
  ['registry:5000/nginx', false],
  ['registry:5000/team/app', true],
])('the reference %s matches the image: %s', (reference, isMatch) => {
  const tags = ['nginx:latest', 'registry:5000/team/app:latest'];
  expect(namesOf({ tags, digests: ['nginx@sha256:aa'] }).includes(displayName(reference))).toBe(isMatch);
});

test('keeps tagged images that no registry has, on request', () => {
  const images = [image('built', {}), { ...image('pulled', {}), isInRegistry: true }];
  const plan = planPruneOf(at, { containers: [], images, volumes: [] }, { ...ALL, keepLocalImages: true });
  expect(names(plan)).toEqual(['pulled:1']);
});

test('counts each byte once, marks unknown sizes, and keeps the logs of the task history', () => {
  const content = {
    containers: [container('old', {})],
    images: [image('a', { base: 100, a: 1 }), image('b', { base: 100, b: 2 }, ['up'])],
    volumes: [volume('x', [])],
    usage: {
      containers: [{ id: 'old', writableBytes: 5, logBytes: 7 }],
      buildCache: { count: 3, sizeBytes: 30, reclaimableBytes: 20 },
      retainedLogs: ['t1', 't2'].map((taskId) => ({ taskId, service: 'web', sizeBytes: 1000 })),
    },
  };
  const kinds = [...ALL.kinds, 'buildCache', 'logs'] as const;
  const plan = planPruneOf(at, content, { ...ALL, kinds, historyTaskIds: new Set(['t1']) });
  expect(names(plan)).toEqual(['old', 'a:1', 'x', 'unused entries', 'web.t2']);
  expect(diskUsageOf(at, content, plan)).toMatchObject([
    { kind: 'image', sizeBytes: 103, reclaimableBytes: 1 },
    { kind: 'container', sizeBytes: 5, reclaimableBytes: 5 },
    { kind: 'volume', unmeasured: 1 },
    { kind: 'buildCache', sizeBytes: 30, reclaimableBytes: 20 },
    { kind: 'logs', sizeBytes: 2007, reclaimableBytes: 1007 },
  ]);
});

test('prunes the build cache with an image whose layers it may hold', () => {
  const usage = {
    containers: [],
    buildCache: { count: 1, sizeBytes: 0, reclaimableBytes: 0 },
    retainedLogs: [],
  };
  const plan = (images: HostImage[]) =>
    names(
      planPruneOf(
        at,
        { containers: [], images, volumes: [], usage },
        { ...ALL, kinds: ['image', 'buildCache'] },
      ),
    );
  expect(plan([image('a', { a: 1 })])).toEqual(['a:1', 'unused entries']);
  expect(plan([])).toEqual([]);
});
