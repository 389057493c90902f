import { expect, test } from 'vitest';

import { ObjectKeys } from './object-keys.ts';

test('objects whose keys would collide get distinct keys', () => {
  const keys = new ObjectKeys('shop', [{ name: 'shop_db' }]);
  expect(['db', 'shop_db', 'shop_web', 'web'].map((name) => keys.keyOf(name))).toEqual([
    'db_',
    'db',
    'web',
    'web_',
  ]);
  expect(keys.external()).toEqual({
    db_: { external: true, name: 'db' },
    web: { external: true, name: 'shop_web' },
    web_: { external: true, name: 'web' },
  });
  expect(keys.explicitName('shop_db')).toBeUndefined();
});
