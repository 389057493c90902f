import { expect, test } from 'vitest';

import { isPinned } from './needed-images.ts';
import { spareImages } from './spare-images.ts';
import { PULLED, aCopy, anImage } from './testing/copies.ts';

const UNNAMED = { names: [] };
const never = (): boolean => false;
const always = (): boolean => true;

test.each([
  ['a registry has it', PULLED, never, true],
  ['a registry has it, and a service needs its tag', PULLED, always, false],
  [
    'a registry has it, but not one of its tags',
    { ...PULLED, names: ['docker.io/library/mine:1'] },
    never,
    false,
  ],
  ['it has a name', {}, never, false],
  ['it is left from a build', UNNAMED, never, true],
  ['it is left from a build, and a service may go back to it', UNNAMED, always, false],
])('the last copy, when %s', (_why, changes, isNeeded, isSpare) => {
  const image = anImage('a', changes);
  const spare = spareImages('n1', [{ image, copies: [{ nodeId: 'n1', image }] }], isNeeded);
  expect(spare).toEqual(isSpare ? [image.id] : []);
});

test.each([
  ['its digest from before the push', 'sha256:m-a', 'sha256:pushed', false],
  ['its pushed digest', 'sha256:pushed', 'sha256:pushed', false],
  ['a digest that the push did not change', 'sha256:m-a', 'sha256:m-a', false],
  ['another digest', 'sha256:other', 'sha256:pushed', true],
])('the last copy of a pushed image, when a service uses %s', (_what, pinned, pushed, isSpare) => {
  const image = anImage('a', { digests: [`docker.io/library/app@${pushed}`] });
  const needs = {
    digests: new Set([pinned]),
    names: new Set(image.names),
    repositories: new Map(),
    mentions: new Set<string>(),
  };
  const candidate = { image, copies: [{ nodeId: 'n1', image }], isPinned: isPinned(needs, image) };
  expect(spareImages('n1', [candidate], always, true)).toEqual(isSpare ? [image.id] : []);
});

test('exactly one node retains each image, and the choice varies by image', () => {
  const holders = ['n1', 'n2', 'n3'];
  const retainers = Array.from({ length: 20 }, (_, index) => {
    const image = anImage(String(index));
    const keeping = holders.filter(
      (nodeId) =>
        spareImages(nodeId, [{ image, copies: holders.map((holder) => ({ nodeId: holder, image })) }], always)
          .length === 0,
    );
    expect(keeping).toHaveLength(1);
    return keeping[0];
  });
  expect(new Set(retainers).size).toBe(3);
});

test('a tag survives when all nodes collect at once, although only some copies have it', () => {
  for (let index = 0; index < 40; index += 1) {
    const copies = [{}, {}, UNNAMED, UNNAMED].map((changes, at) =>
      aCopy(`n${String(at)}`, String(index), changes),
    );
    const kept = copies.filter(
      ({ nodeId, image }) => spareImages(nodeId, [{ image, copies }], never).length === 0,
    );
    expect(kept.map(({ image }) => image.names)).toEqual([['docker.io/library/app:latest']]);
  }
});
