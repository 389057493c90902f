import type { DockerServiceSpec } from '@skep/docker-api';
import { expect, test } from 'vitest';

import { dockerNode, mounting, plan, service, skepNode, task, volume } from '../testing/plan-fixtures.ts';

const DISK = volume('disk', { type: 'ext4', device: '/dev/sdb' });

interface Case {
  readonly mount?: object;
  readonly on?: readonly string[];
  readonly constraints?: string[];
  readonly mode?: DockerServiceSpec['Mode'];
}

/** Plans one service on three hosts that run both Docker and Skep. */
function planOf({ mount = mounting('/srv/db', 'bind'), on = ['d2'], constraints = [], mode }: Case) {
  const Mode = mode ?? { Replicated: { Replicas: on.length } };
  const { first, blockers, report } = plan(
    {
      nodes: [1, 2, 3].map((number) => dockerNode(number, { volumes: [DISK] })),
      services: [service('a_db', mount, { Placement: { Constraints: constraints } }, { Mode })],
      tasks: on.map((node, index) => task('a_db', node, index + 1)),
    },
    { nodes: [1, 2, 3].map((number) => skepNode(number, `10.1.0.${number}`)) },
  );
  const { spec } = first.services[0]!;
  return {
    constraints: spec.task.placement?.constraints ?? [],
    blockers,
    differences: report.workloads[0]!.differences.join(),
  };
}

test.each<[string, Case, string[], string]>([
  ['one task', {}, ['node.hostname == new2'], 'to stay with the host path /srv/db'],
  ['a local disk', { mount: mounting('disk') }, ['node.hostname == new2'], '/dev/sdb'],
  ['tasks on two nodes', { on: ['d1', 'd3'] }, ['node.hostname != new2'], 'is constrained'],
  [
    'a wide constraint',
    { constraints: ['node.role==worker'] },
    ['node.role==worker', 'node.hostname == new2'],
    'is constrained',
  ],
  ['a global service', { mode: { Global: {} } }, [], 'also starts on new1, new3'],
  ['no task', { on: [] }, [], 'unknown which node has the host path'],
])('a host path with %s', (_title, input, constraints, message) => {
  const result = planOf(input);
  expect(result).toMatchObject({ constraints, blockers: '' });
  expect(result.differences).toContain(message);
});

test.each<[string, Case, string[]]>([
  ['the Docker socket', { mount: mounting('/var/run/docker.sock', 'bind') }, []],
  ['the time zone', { mount: mounting('/etc/localtime', 'bind') }, []],
  ['a task on every node', { on: ['d1', 'd2', 'd3'] }, []],
  ['a constraint to its node', { constraints: ['node.id==d2'] }, ['node.hostname == new2']],
])('a service with %s is not pinned', (_title, input, constraints) => {
  expect(planOf(input)).toEqual({ constraints, blockers: '', differences: '' });
});

test.each<[string, Case]>([
  ['needs the host path /srv/db on new2', { on: ['d1', 'd2'], constraints: ['node.ip==10.1.0.1/32'] }],
  ['a slot may start on another node', { on: ['d1', 'd2'], mount: mounting('/srv/{{.Task.Slot}}', 'bind') }],
])('blocker: %s', (message, input) => {
  expect(planOf(input).blockers).toContain(message);
});
