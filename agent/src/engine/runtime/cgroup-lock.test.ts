import { expect, test } from 'vitest';

import { cgroupOf } from './cgroup-lock.ts';

const TEXT = ['4:name=freezer:/named', '3:cpu,freezer:/a:b c', '2:cpuset:/', '0::/unified', ''].join('\n');

test.each([
  ['freezer', '/a:b c'],
  ['cpu', '/a:b c'],
  ['cpuset', '/'],
  ['pids', undefined],
])('the cgroup of %s is %s', (controller, cgroup) => {
  expect(cgroupOf(TEXT, controller)).toBe(cgroup);
});
