import { expect, test } from 'vitest';

import { planSystemCgroup } from './system-cgroup.ts';

const V2 = { version: 2, hierarchies: { unified: '/cg' } } as const;

test.each(['/a/skep', '/a/skep/'])('the cgroup is a sibling of %s', (parent) => {
  expect(planSystemCgroup(V2, '0::/user.slice/session-1.scope\n', parent)).toEqual([
    { from: '/cg/a/skep-system', to: '/cg/a/skep/monitors' },
  ]);
});

test('cgroup v1 uses only the mounted hierarchies that have weights', () => {
  const host = { version: 1, hierarchies: { cpu: '/cg/cpu', memory: '/cg/memory' } } as const;
  expect(planSystemCgroup(host, '1:cpu:/\n', '/skep').map(({ from }) => from)).toEqual([
    '/cg/cpu/skep-system',
  ]);
});

test('swarmd stays in a unit that runs it through a wrapper', () => {
  expect(planSystemCgroup(V2, '0::/system.slice/wrapper.service\n', '/skep')).toEqual([]);
});
