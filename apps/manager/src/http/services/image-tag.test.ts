import { expect, test } from 'vitest';

import { isRunByAll } from './image-tag.ts';

test('counts tasks as current only if the node of each reports the digest', () => {
  const images = [
    { digests: ['web@sha256:new'], usedBy: [{ taskId: 't1' }, {}] },
    { digests: ['web@sha256:old'], usedBy: [{ taskId: 't2' }] },
  ];
  expect(isRunByAll(images, 'sha256:new', ['t1'])).toBe(true);
  expect(isRunByAll(images, 'sha256:new', ['t1', 't2'])).toBe(false);
  expect(isRunByAll([], 'sha256:new', ['t1'])).toBe(false);
});
