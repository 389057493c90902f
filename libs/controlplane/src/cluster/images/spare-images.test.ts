import { expect, test } from 'vitest';

import { isPinned } from './needed-images.ts';
import { spareImages } from './spare-images.ts';
import { PULLED, anImage } from './testing/copies.ts';

const UNNAMED = { names: [] };
const never = (): boolean => false;
const always = (): boolean => true;

test.each([
  ['a registry has it', PULLED, always, true],
  ['it has a name', {}, never, false],
  ['it is left from a build', UNNAMED, never, true],
  ['it is left from a build, and a service may go back to it', UNNAMED, always, false],
])('the last copy, when %s', (_why, changes, isNeeded, isSpare) => {
  const image = anImage('a', changes);
  const spare = spareImages('n1', [{ image, holders: ['n1'] }], isNeeded);
  expect(spare).toEqual(isSpare ? [image.id] : []);
});

test.each([
  ['its digest from before the push', 'sha256:m-a', 'sha256:pushed', false],
  ['its pushed digest', 'sha256:pushed', 'sha256:pushed', false],
  ['a digest that the push did not change', 'sha256:m-a', 'sha256:m-a', false],
  ['another digest', 'sha256:other', 'sha256:pushed', true],
])('the last copy of a pushed image, when a service uses %s', (_what, pinned, pushed, isSpare) => {
  const image = anImage('a', { digests: [`docker.io/library/app@${pushed}`] });
  const needs = { digests: new Set([pinned]), names: new Set(image.names), texts: [] };
  const candidate = { image, holders: ['n1'], isPinned: isPinned(needs, image) };
  expect(spareImages('n1', [candidate], always, true)).toEqual(isSpare ? [image.id] : []);
});

test('exactly one node retains each image, and the choice varies by image', () => {
  const holders = ['n1', 'n2', 'n3'];
  const retainers = Array.from({ length: 20 }, (_, index) => {
    const image = anImage(String(index));
    const keeping = holders.filter(
      (nodeId) => spareImages(nodeId, [{ image, holders }], always).length === 0,
    );
    expect(keeping).toHaveLength(1);
    return keeping[0];
  });
  expect(new Set(retainers).size).toBe(3);
});
