import { expect, test } from 'vitest';

import { decideTag, type TagFacts } from './tag-rules.ts';

const NEW: TagFacts = {
  owner: 'user:ann',
  assignment: undefined,
  currentImageId: undefined,
  usedBy: undefined,
};
const assignment = { owner: 'user:ann', imageId: 'a' };

test.each<[string, Partial<TagFacts>, string]>([
  ['a new tag', {}, 'unclaimed'],
  ['an own tag, even if a service uses it', { assignment, currentImageId: 'a', usedBy: 'web' }, 'own'],
  ['an own tag whose image was removed', { assignment, usedBy: 'web' }, 'own'],
  ['an own tag that root has since moved', { assignment, currentImageId: 'b' }, 'taken'],
  ["another owner's tag", { assignment, currentImageId: 'a', owner: 'user:bob' }, 'taken'],
  ["another owner's tag whose image was removed", { assignment, owner: 'user:bob' }, 'unclaimed'],
  ['the tag of a pulled image', { currentImageId: 'a' }, 'taken'],
  ['a tag that a service runs on other nodes', { usedBy: 'web' }, 'taken'],
])('%s', (_name, facts, expected) => {
  expect(decideTag({ ...NEW, ...facts }).is).toBe(expected);
});
