import { expect, test } from 'vitest';

import { groupUsers } from './group-users.ts';

test('groups containers by service and sorts running groups first', () => {
  const web = { serviceId: 's', serviceName: 'web', isRunning: true };
  const groups = groupUsers([
    { containerId: 'a', name: 'backup', nodeId: 'n1', isRunning: false },
    { containerId: 'b', name: 'web.1', nodeId: 'n1', taskId: 't1', ...web, isRunning: false },
    { containerId: 'c', name: 'web.2', nodeId: 'n2', taskId: 't2', ...web },
    { containerId: 'd', name: 'db', nodeId: 'n1', isRunning: true },
  ]);
  expect(groups.map(({ name, count, isRunning }) => [name, count, isRunning])).toEqual([
    ['db', 1, true],
    ['web', 2, true],
    ['backup', 1, false],
  ]);
});
