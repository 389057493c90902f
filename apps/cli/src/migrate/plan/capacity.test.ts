import type { PlanAction } from '@skep/contract';
import { describe, expect, test } from 'vitest';

import { dockerNode, mounting, plan, service, skepNode, task } from '../testing/plan-fixtures.ts';
import { checkDemands, previewSpecs } from './capacity.ts';

const twoNodes = { nodes: [skepNode(1), skepNode(2)] };
const Resources = { Reservations: { MemoryBytes: 2 ** 30 } };

test('the preview has the labels and volumes that have not moved yet as constraints', () => {
  const Ports = [{ TargetPort: 80, PublishedPort: 80, PublishMode: 'host' as const }, { TargetPort: 81 }];
  const { first } = plan(
    {
      nodes: [{ ...dockerNode(1), spec: { Labels: { disk: 'ssd' } } }, dockerNode(2)],
      services: [
        service(
          'a_web',
          {},
          { Placement: { Constraints: ['node.labels.disk==ssd'], MaxReplicas: 1 } },
          { EndpointSpec: { Ports } },
        ),
        service('a_db', mounting('data'), { Resources }),
      ],
      tasks: [task('a_web'), task('a_db', 'd2')],
    },
    twoNodes,
  );
  expect(previewSpecs(first.demands)).toMatchObject([
    {
      endpoint: { ports: [{ publishedPort: 80 }] },
      task: { placement: { constraints: ['node.hostname == new1'], maxReplicasPerNode: 1 } },
    },
    {
      task: {
        placement: { constraints: ['node.id == s2'] },
        resources: { reservations: { memoryBytes: 2 ** 30 } },
        container: { mounts: [] },
      },
    },
  ]);
});

test('pending tasks block only if Skep would run fewer tasks than Docker', () => {
  const { demands } = plan({ services: [service('a_web')] }).first;
  const [{ name } = { name: '' }] = previewSpecs(demands);
  const check = (...actions: object[]) => {
    const preview = {
      actions: actions.map((action) => ({ kind: 'service', name, ...action }) as PlanAction),
      blockers: [],
    };
    return [...checkDemands(demands, preview, []).values()]
      .flat()
      .map(({ kind, message }) => `${kind}: ${message}`)
      .join();
  };
  const waiting = { tasks: 1, reason: 'full' };
  expect(check({ tasksStarted: 1 })).toBe('');
  expect(check({ tasksStarted: 0, waiting })).toMatch(
    /^blocker: 1 task of a_web would stay pending: full.*--allow pending-tasks/,
  );
  expect(check({ tasksStarted: 1, waiting })).toMatch(/^difference: 1 task/);
  expect(check()).toContain('was not checked');
});

describe('on a node of another architecture', () => {
  const arm = skepNode(2, undefined, 'aarch64');
  const pulled = (...names: string[]) =>
    service(
      'a_web',
      { Image: 'app:1@sha256:11' },
      { Placement: { Platforms: names.map((Architecture) => ({ Architecture, OS: 'linux' })) } },
    );

  test.each([
    ['a copied image', service('a_web'), ['node.platform.arch != aarch64'], 'only for amd64'],
    ['an image for amd64', pulled('amd64', 'unknown'), ['node.platform.arch != aarch64'], 'only for amd64'],
    ['an image for both', pulled('amd64', 'arm64'), undefined, /^(?!.*aarch64)/],
    ['an image without platforms', pulled(), undefined, 'may start on aarch64'],
  ])('%s', (_title, web, constraints, message) => {
    const { first, report, blockers } = plan({ services: [web] }, { nodes: [skepNode(1), arm] });
    expect(first.services[0]?.spec.task.placement?.constraints).toEqual(constraints);
    expect(report.workloads[0]?.differences.join()).toMatch(message);
    expect(blockers).toBe('');
  });

  test('a service that fits no other node, or whose volume moves there, blocks', () => {
    expect(plan({ services: [pulled('amd64')] }, { nodes: [arm] }).blockers).toContain('no active Skep node');
    const source = { services: [service('a_db', mounting('data'))] };
    expect(plan(source, { nodes: [skepNode(1), arm] }, { nodes: { old1: 'new2' } }).blockers).toContain(
      'does not satisfy "node.platform.arch != aarch64"',
    );
  });
});
