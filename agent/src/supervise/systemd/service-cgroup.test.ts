import { expect, test } from 'vitest';

import { planCgroupMoves, selectMonitors } from './service-cgroup.ts';

const V2 = { version: 2, hierarchies: { unified: '/sys/fs/cgroup' } } as const;
const V1 = {
  version: 1,
  hierarchies: { memory: '/c/memory', cpu: '/c/cpu', cpuacct: '/c/cpu', systemd: '/c/systemd' },
} as const;

test('returns one move under the container cgroup parent on cgroup v2', () => {
  expect(planCgroupMoves(V2, '0::/system.slice/skep.service\n', '/skep')).toEqual([
    { from: '/sys/fs/cgroup/system.slice/skep.service', to: '/sys/fs/cgroup/skep/monitors' },
  ]);
});

test('returns one move for each hierarchy with a service cgroup on cgroup v1', () => {
  const membership = [
    '5:memory:/system.slice/skep.service',
    '4:cpu,cpuacct:/',
    '1:name=systemd:/system.slice/skep.service',
    '0::/system.slice/skep.service',
  ].join('\n');
  expect(planCgroupMoves(V1, membership, '/skep').map(({ to }) => to)).toEqual([
    '/c/memory/skep/monitors',
    '/c/systemd/skep/monitors',
    '/sys/fs/cgroup/unified/skep/monitors',
  ]);
});

test('returns no moves outside a service', () => {
  expect(planCgroupMoves(V2, '0::/user.slice/session-1.scope', '/skep')).toEqual([]);
});

test('selects conmon processes, but not swarmd or the children of conmon', () => {
  const table = new Map([
    [10, { name: 'node', parent: 1 }],
    [20, { name: 'conmon', parent: 1 }],
    [21, { name: 'conmon', parent: 20 }],
    [22, { name: 'crun', parent: 20 }],
    [30, { name: 'conmon', parent: 10 }],
  ]);
  expect(selectMonitors([10, 20, 21, 22, 30, 40], (pid) => table.get(pid))).toEqual([20, 30]);
});
