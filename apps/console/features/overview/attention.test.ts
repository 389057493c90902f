import { expect, test } from 'vitest';

import { attentionItems } from './attention.ts';

test('lists failed Git syncs after the problems of the cluster', () => {
  const error = { message: 'connection refused', sinceMs: 1 };
  const stacks = [{ name: 'shop' }, { name: 'blog', git: { error } }, { name: 'wiki', git: {} }];
  expect(attentionItems({ nodes: [], services: [], quorum: false }, stacks)).toMatchObject([
    { kind: 'quorum' },
    { kind: 'sync', key: 'blog', error },
  ]);
});
