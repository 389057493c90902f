import { expect, test } from 'vitest';

import { socketGroupId } from './socket-group.ts';

const GROUPS = 'root:x:0:\nskep:x:990:\nskep-admin:x:991:ann,bob\nmixed:x:992:ann,skep\n';
const MANAGER = { name: 'skep', gid: 990 };

test('people may have a group of their own', () => {
  expect(socketGroupId('skep-admin', GROUPS, MANAGER)).toEqual({ gid: 991 });
  expect(socketGroupId(undefined, GROUPS, MANAGER)).toEqual({ gid: 0 });
  expect(socketGroupId('skep', GROUPS, undefined)).toEqual({ gid: 990 });
});

test.each(['skep', 'mixed'])('the group %s would make the manager root, and gets nothing', (name) => {
  const { gid, warning } = socketGroupId(name, GROUPS, MANAGER);
  expect(gid).toBe(0);
  expect(warning).toMatch(/the manager is a member of group .* groupadd/);
});

test('an unknown group is named', () => {
  expect(() => socketGroupId('ske', GROUPS, MANAGER)).toThrow('--socket-group: group ske not found');
});
