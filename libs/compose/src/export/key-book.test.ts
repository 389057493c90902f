import { expect, test } from 'vitest';

import { KeyBook } from './key-book.ts';

test('objects whose keys would collide get distinct keys', () => {
  const book = new KeyBook('shop', [{ name: 'shop_db' }]);
  expect(['db', 'shop_db', 'shop_web', 'web'].map((name) => book.keyOf(name))).toEqual([
    'db_',
    'db',
    'web',
    'web_',
  ]);
  expect(book.external()).toEqual({
    db_: { external: true, name: 'db' },
    web: { external: true, name: 'shop_web' },
    web_: { external: true, name: 'web' },
  });
  expect(book.ownName('shop_db')).toBeUndefined();
});
