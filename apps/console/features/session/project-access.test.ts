import { expect, test } from 'vitest';

import type { MeView, ProjectView } from '@skep/contract';

import { withProjectPermissions } from './project-access.ts';

const me: MeView = {
  principal: 'user:ada',
  name: 'ada',
  role: 'deployer',
  via: 'session',
  permissions: ['node.operate', 'service.read', 'service.write'],
};
const project = (name: string, permissions: string[]): ProjectView => ({
  name,
  permissions,
  prefix: '',
  role: 'viewer',
  stacks: 0,
  services: 0,
});
const projects = [
  project('default', ['service.read', 'service.write']),
  project('prod', ['service.read', 'task.logs', 'task.exec']),
];

test.each([
  ['default', ['node.operate', 'service.read', 'service.write']],
  ['prod', ['node.operate', 'service.read', 'task.logs', 'task.exec']],
  ['*', ['node.operate', 'service.read', 'task.logs']],
  ['gone', ['node.operate']],
])('the permissions in %s', (selected, expected) => {
  const selection = { selected, isReadOnly: selected === '*' };
  expect(withProjectPermissions(me, projects, selection).permissions).toEqual(expected);
});
