import type { HostContainer, HostImage, HostVolume } from '@skep/wire';
import { expect, test } from 'vitest';

import { namesOf, displayName } from './image-names.ts';
import { planPruneOf, type PruneOptions } from './prune-plan.ts';

const at = { nodeId: 'n1', node: 'worker-1' };
const ALL: PruneOptions = {
  kinds: ['container', 'image', 'volume'],
  withNamed: true,
  serviceImages: [],
  serviceVolumes: [],
  imageNeed: () => undefined,
  boundServices: () => [],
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

test('keeps the volume of a service without running tasks', () => {
  const volumes = ['shop_data', 'slot-1', 'slot', 'old', 'web-data'].map((name) => volume(name, []));
  const options = { ...ALL, serviceVolumes: ['shop_data', 'slot-{{.Task.Slot}}', '{{.Service.Name}}-data'] };
  expect(names(planPruneOf(at, { containers: [], images: [], volumes }, options))).toEqual(['slot', 'old']);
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
