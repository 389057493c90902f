import { expect, test } from 'vitest';

import { digestOf, isRunByAll, tagOf } from './image-tag.ts';

test.each([
  ['nginx', 'nginx'],
  ['nginx:1.27', 'nginx:1.27'],
  ['nginx:1.27@sha256:ab', 'nginx:1.27'],
  ['nginx@sha256:ab', undefined],
  ['registry:5000/web@sha256:ab', undefined],
  ['registry:5000/web:2@sha256:ab', 'registry:5000/web:2'],
])('%s is looked up as %s', (image, tag) => {
  expect(tagOf(image)).toBe(tag);
});

test('counts tasks as current only if the node of each reports the digest', () => {
  const images = [
    { digests: ['web@sha256:new'], usedBy: [{ taskId: 't1' }, {}] },
    { digests: ['web@sha256:old'], usedBy: [{ taskId: 't2' }] },
  ];
  expect(isRunByAll(images, 'sha256:new', ['t1'])).toBe(true);
  expect(isRunByAll(images, 'sha256:new', ['t1', 't2'])).toBe(false);
  expect(isRunByAll([], 'sha256:new', ['t1'])).toBe(false);
});

test('picks the digest that most tasks of a version were started from', () => {
  const images = [
    { digests: ['web@sha256:old'], usedBy: [{ taskId: 't1' }, { taskId: 't2' }] },
    { digests: ['web@sha256:new'], usedBy: [{ taskId: 't3' }, { taskId: 'other' }, {}] },
    { digests: [], usedBy: [{ taskId: 'built' }] },
  ];
  expect(digestOf(images, ['t1', 't2', 't3'])).toBe('sha256:old');
  expect(digestOf(images, ['t3'])).toBe('sha256:new');
  expect(digestOf(images, ['built'])).toBeUndefined();
  expect(digestOf(images, ['gone'])).toBeUndefined();
});
