import { expect, test } from 'vitest';

import { socketGroupId } from './socket-group.ts';

const GROUPS = 'root:x:0:\nskep:x:990:\nskep-admin:x:991:ann,bob\nmixed:x:992:ann,skep\n';
const MANAGER = { name: 'skep', gid: 990 };

test('resolves a group that does not contain the manager', () => {
  expect(socketGroupId('skep-admin', GROUPS, MANAGER)).toEqual({ gid: 991 });
  expect(socketGroupId(undefined, GROUPS, MANAGER)).toEqual({ gid: 0 });
  expect(socketGroupId('skep', GROUPS, undefined)).toEqual({ gid: 990 });
});

test.each(['skep', 'mixed'])('ignores the group %s, which would give the manager root access', (name) => {
  const { gid, warning } = socketGroupId(name, GROUPS, MANAGER);
  expect(gid).toBe(0);
  expect(warning).toMatch(/the manager is a member of group .* groupadd/);
});

test('rejects an unknown group', () => {
  expect(() => socketGroupId('ske', GROUPS, MANAGER)).toThrow('--socket-group: group ske not found');
});
