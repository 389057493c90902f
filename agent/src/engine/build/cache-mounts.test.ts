import { expect, test } from 'vitest';

import { noteMounts } from './cache-mounts.ts';

test('a cache is described under the directory name of every builder version', () => {
  const mount = { key: '0123456789abcdef', owner: '5:6', description: 'npm', needsLock: false };
  const index = noteMounts({}, [mount], 7);
  expect(Object.keys(index)).toEqual(['0123456789abcdef', '9f9f5111f7b27a78', '37faca7e1e9fd35e']);
  expect(Object.values(index).map(({ description }) => description)).toEqual(['npm', 'npm', 'npm']);
});
