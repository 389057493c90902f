import { describe, expect, test } from 'vitest';

import { resolveUser } from './user-lookup.ts';

describe('resolveUser', () => {
  const database = {
    passwd: 'root:x:0:0:root:/root:/bin/sh\napp:x:1000:1001::/home/app:/bin/sh\nbroken\n',
    group: 'root:x:0:\nadm:x:4:app,other\nstaff:x:50:\n',
  };

  test.each([
    ['', { uid: 0, gid: 0, additionalGids: [], home: '/root' }],
    ['app', { uid: 1000, gid: 1001, additionalGids: [4], home: '/home/app' }],
    ['1000', { uid: 1000, gid: 1001, additionalGids: [4], home: '/home/app' }],
    ['1000:staff', { uid: 1000, gid: 50, additionalGids: [], home: '/home/app' }],
    ['77', { uid: 77, gid: 0, additionalGids: [], home: '/' }],
    ['77:88', { uid: 77, gid: 88, additionalGids: [], home: '/' }],
  ])('%j', (text, user) => {
    expect(resolveUser(text, [], database)).toEqual({ ok: true, value: user });
  });

  test('adds supplementary groups, and rejects unknown names and invalid IDs', () => {
    expect(resolveUser('app', ['staff', '7'], database)).toMatchObject({
      value: { additionalGids: [4, 7, 50] },
    });
    expect(resolveUser('ghost', [], database)).toMatchObject({ ok: false });
    expect(resolveUser('app:ghosts', [], database)).toMatchObject({ ok: false });
    expect(resolveUser('99999999999', [], database)).toMatchObject({ ok: false });
  });
});
