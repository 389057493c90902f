import type { VolumePlacementView } from '@skep/contract';
import type { DockerPayload, DockerServiceSpec } from '@skep/docker-api';
import { STACK_LABEL } from '@skep/model';
import { describe, expect, test } from 'vitest';

import type { SourceState } from '../docker/objects.ts';
import {
  IMAGE,
  container,
  dockerNode,
  mounting,
  network,
  plan,
  service,
  skepNode,
  task,
  volume,
} from '../testing/plan-fixtures.ts';
import { originalSpec, stoppedSpec } from './markers.ts';
import type { TargetState } from './target.ts';

const twoNodes = [dockerNode(1), dockerNode(2)];
const twoReplicas = { Mode: { Replicated: { Replicas: 2 } } };
const db = service('a_db', mounting('data'));
const placement = (nodeId: string) =>
  ({ name: 'data', nodeId, node: nodeId, state: 'unused', hasData: true }) as VolumePlacementView;
const NFS = { type: 'nfs', device: ':/x' };
const skepVolume = (changes: object) =>
  ({ name: 'data', nodeId: 's1', labels: {}, ...changes }) as TargetState['volumes'][number];
const secret = (Spec: object) => ({ ID: 'sid', Spec: { Name: 'key', ...Spec } }) as DockerPayload;
const secretUser = service('a_web', {
  Secrets: [{ SecretID: 'sid', SecretName: 'key', File: { Name: 'key' } }],
});

describe('nodes', () => {
  test('pair by choice, then by address, then in order, and constraints follow', () => {
    const source = {
      nodes: [...twoNodes, dockerNode(3)],
      services: [
        service(
          'a_web',
          {},
          { Placement: { Constraints: ['node.id==d1', 'node.hostname != old2', 'node.role==worker'] } },
        ),
      ],
    };
    const { report, first } = plan(
      source,
      { nodes: [skepNode(1), skepNode(2), skepNode(3, '10.1.0.1')] },
      { nodes: { old3: 'new1' } },
    );
    expect(report.nodes.map(({ from, to }) => `${from} ${to}`)).toEqual([
      'old1 new3',
      'old2 new2',
      'old3 new1',
    ]);
    expect(first.services[0]?.spec.task.placement?.constraints).toEqual([
      'node.hostname == new3',
      'node.hostname != new2',
      'node.role==worker',
    ]);
  });

  test('an unknown name is an error that lists the known ones', () => {
    expect(() => plan({ services: [db] }, {}, { names: ['b'] })).toThrow('named b; it has: a');
    expect(() => plan({ services: [db] }, {}, { nodes: { x: 'new1' } })).toThrow('its nodes are old1');
  });
});

describe('blockers', () => {
  const { engine: _, ...unreachable } = dockerNode(1);
  test.each<[string, Partial<SourceState>, Partial<TargetState>]>([
    ['--source-node old1=', { services: [db], nodes: [unreachable] }, {}],
    ['--allow replace-volumes', { services: [db] }, { placements: [placement('s1')] }],
    [
      'needs the plugin rclone',
      { services: [db], nodes: [dockerNode(1, { volumes: [{ ...volume('data'), Driver: 'rclone' }] })] },
      {},
    ],
    ['cannot read volume data on Docker node old1', { services: [db], nodes: [unreachable], tasks: [] }, {}],
    ['may have anonymous volumes on old1', { services: [service('a_web')], nodes: [unreachable] }, {}],
    [
      'host path /var/lib/docker/volumes/x/_data',
      { services: [service('a_db', mounting('/var/lib/docker/volumes/x/_data', 'bind'))] },
      {},
    ],
    [
      'volume data-1 on old1 has another driver',
      {
        services: [service('a_db', mounting('data-{{.Task.Slot}}'))],
        nodes: [dockerNode(1, { volumes: [volume('data-1', NFS)] })],
      },
      {},
    ],
    [
      'volume data on old1 has another driver',
      {
        services: [service('a_db', mounting('data'), {}, twoReplicas)],
        nodes: [dockerNode(1), dockerNode(2, { volumes: [volume('data', NFS)] })],
        tasks: [task('a_db'), task('a_db', 'd2', 2)],
      },
      {},
    ],
    ['is mounted from nfs :/x', { services: [db] }, { volumes: [skepVolume({ mountedFrom: 'nfs :/x' })] }],
    [
      'a_db and b_db use different copies',
      {
        services: [db, service('b_db', mounting('data'))],
        nodes: twoNodes,
        tasks: [task('a_db'), task('b_db', 'd2')],
      },
      { nodes: [skepNode(1), skepNode(2)] },
    ],
    [
      'no active Skep node can run a_web with the constraints engine.labels.zone==a',
      { services: [service('a_web', {}, { Placement: { Constraints: ['engine.labels.zone==a'] } })] },
      {},
    ],
    [
      'reserves generic resources',
      {
        services: [
          service(
            'a_web',
            {},
            {
              Resources: {
                Reservations: { GenericResources: [{ DiscreteResourceSpec: { Kind: 'gpu', Value: 1 } }] },
              },
            },
          ),
        ],
      },
      {},
    ],
    [
      'needs the encrypted network back, which new1 cannot use',
      {
        services: [service('a_web', {}, { Networks: [{ Target: 'id-back' }] })],
        networks: [network('back', '10.0.3.0/24', { Options: { encrypted: '' } })],
      },
      {},
    ],
    ['another volume data on s2', { services: [db] }, { placements: [placement('s2')] }],
    ['--allow bind-mounts', { services: [service('a_db', mounting('/srv/db', 'bind'))] }, {}],
    [
      '--allow bind-mounts',
      {
        services: [db],
        nodes: [dockerNode(1, { volumes: [volume('data', { type: 'ext4', device: '/dev/sdb' })] })],
      },
      {},
    ],
    [
      '--allow anonymous-volumes',
      {
        services: [db],
        nodes: [
          dockerNode(1, { containers: [container({ Mounts: [{ Type: 'volume', Destination: '/x' }] })] }),
        ],
      },
      {},
    ],
    [
      'container one on old1 also uses',
      {
        services: [db],
        nodes: [
          dockerNode(1, {
            containers: [
              container({
                Id: 'c2',
                Labels: null,
                Mounts: [{ Type: 'volume', Name: 'data', Destination: '/x' }],
              }),
            ],
          }),
        ],
      },
      {},
    ],
    [
      'two different copies',
      {
        services: [service('a_db', mounting('data'), {}, twoReplicas)],
        nodes: twoNodes,
        tasks: [task('a_db'), task('a_db', 'd2', 2)],
      },
      {},
    ],
    ['which copies of volume data are current', { services: [db], nodes: twoNodes, tasks: [] }, {}],
    [
      'would not use volume data-3',
      {
        services: [service('a_db', mounting('data-{{.Task.Slot}}'), {}, twoReplicas)],
        tasks: [task('a_db'), task('a_db', 'd1', 3)],
      },
      {},
    ],
    [
      'does not satisfy "node.role==manager"',
      {
        services: [service('a_db', mounting('data'), { Placement: { Constraints: ['node.role==manager'] } })],
      },
      {},
    ],
    [
      'no longer names',
      {
        services: [service('a_web')],
        nodes: [dockerNode(1, { containers: [container({})], images: [{ ...IMAGE, RepoTags: null }] })],
      },
      {},
    ],
    ['is a template', { services: [secretUser], secrets: [secret({ Templating: { Name: 'golang' } })] }, {}],
    [
      '--allow existing-objects',
      { services: [secretUser], secrets: [secret({})] },
      { secrets: [{ id: 'x', spec: { name: 'key' } }] },
    ],
    [
      'network driver "macvlan"',
      {
        services: [service('a_web', {}, { Networks: [{ Target: 'id-lan' }] })],
        networks: [network('lan', '192.0.2.0/24', { Driver: 'macvlan' })],
      },
      {},
    ],
    ['job a_job is running', { services: [service('a_job', {}, {}, { Mode: { ReplicatedJob: {} } })] }, {}],
  ])('%s', (message, source, target) => {
    expect(plan(source, target).blockers).toContain(message);
  });

  test('a host path blocks neither on the same host nor when it is allowed', () => {
    const services = [service('a_db', mounting('/srv/db', 'bind'))];
    expect(plan({ services }, { nodes: [skepNode(1, '10.1.0.1')] }).blockers).toBe('');
    const { blockers, report } = plan({ services }, {}, { allowed: ['bind-mounts'] });
    expect(blockers).toBe('');
    expect(report.workloads[0]?.differences.join()).toContain(
      '/srv/db of a_db does not move; stop all writes and copy it yourself from old1 to new1',
    );
  });
});

test('only the copy of the running task moves, and stacks that share it move together', () => {
  const source = {
    nodes: twoNodes,
    services: [db, service('b_job', mounting('data')), service('c_web')],
    tasks: [task('a_db', 'd2'), task('b_job', 'd2')],
  };
  const { steps, first } = plan(source);
  expect(steps.map((step) => step.map(({ workload }) => workload.name))).toEqual([['a', 'b'], ['c']]);
  expect(first.volumes.map(({ move }) => move.from.id)).toEqual(['d2']);
  expect(plan(source, {}, { names: ['a'] }).blockers).toContain('shares a volume with b');
});

test('a network keeps a chosen subnet, and belongs to no stack if several use it', () => {
  const Networks = [{ Target: 'id-auto' }, { Target: 'id-chosen' }];
  const services = [
    service('a_web', {}, { Networks }),
    service('b_web', {}, { Networks: Networks.slice(1) }),
  ];
  const { first } = plan({
    services,
    networks: [network('auto', '10.0.3.0/24'), network('chosen', '172.30.0.0/24')],
  });
  expect(first.objects.networks).toEqual([
    { name: 'auto', driver: 'overlay', labels: { [STACK_LABEL]: 'a' } },
    { name: 'chosen', driver: 'overlay', labels: {}, ipam: { configs: [{ subnet: '172.30.0.0/24' }] } },
  ]);
  expect(first.findings.map(({ message }) => message).join()).toContain('cannot reach b on network chosen');
});

test('a deploy cannot prune the secret of a job', () => {
  const job = { ...secretUser, Spec: { ...secretUser.Spec, Mode: { ReplicatedJob: {} } } };
  const { first } = plan({
    services: [job],
    tasks: [],
    secrets: [secret({ Labels: { [STACK_LABEL]: 'a' } })],
  });
  expect(first.objects.secrets[0]?.Spec.Labels).toEqual({ 'skep.migrate.origin': 'sid' });
});

test('a tag is pinned to the digest that runs, and an NFS volume is mounted again', () => {
  const images = [{ ...IMAGE, RepoDigests: ['other@sha256:00', 'app@sha256:11'] }];
  const Options = { type: 'nfs', device: ':/x' };
  const { first } = plan({
    services: [db],
    nodes: [dockerNode(1, { images, containers: [container({})], volumes: [volume('data', Options)] })],
  });
  expect(first.services[0]?.image.pull).toBe('app:1@sha256:11');
  expect(first.volumes).toEqual([]);
  expect(first.services[0]?.spec.task.container.mounts?.[0]?.volume?.driver).toEqual({
    name: 'local',
    options: Options,
  });
});

test('a service without tasks keeps the driver of its volume, and a managed plugin becomes a host service', () => {
  const nodes = [
    dockerNode(1, { volumes: [{ ...volume('data', { path: '/x' }), Driver: 'vieux/sshfs:latest' }] }),
  ];
  const { first } = plan({ services: [db], nodes, tasks: [] });
  expect(first.services[0]?.spec.task.container.mounts?.[0]?.volume?.driver).toEqual({
    name: 'sshfs',
    options: { path: '/x' },
  });
  expect(plan({ services: [db], nodes }).blockers).toContain('needs the plugin sshfs,');
});

test('the plan reports data that a task may not get', () => {
  const { engine: _, ...down } = dockerNode(2);
  const { report } = plan(
    {
      services: [service('a_db', mounting('data'), {}, twoReplicas)],
      nodes: [dockerNode(1), down],
      tasks: [task('a_db'), task('a_db', 'd1', 2)],
    },
    { nodes: [skepNode(1), skepNode(2)] },
  );
  expect(report.workloads[0]?.differences.join()).toMatch(
    /old2 cannot be reached.*replicas of a_db share volume data/,
  );
});

describe('a stopped service', () => {
  const marker = { clusterId: 'c', stopId: 'one', instances: [{ nodeId: 'd2', slot: 1 }] };
  const EndpointSpec = { Ports: [{ TargetPort: 80 }] };
  const published = [{ TargetPort: 80, PublishedPort: 30_000 }];
  const Endpoint = { Spec: {}, Ports: published };
  const stopped = { ...db, Spec: stoppedSpec({ Spec: { ...db.Spec, EndpointSpec }, Endpoint }, marker) };
  const source = { nodes: twoNodes, services: [stopped], tasks: [] };

  test.each([{ Replicated: { Replicas: 3 } }, { Global: {} }])('gets its spec back: %j', (Mode) => {
    const { Spec } = service('a_web', {}, { Placement: { Constraints: ['a==b'] } }, { Mode, EndpointSpec });
    const stop = (from: DockerServiceSpec) => stoppedSpec({ Spec: from, Endpoint }, marker);
    expect(stop(Spec).EndpointSpec?.Ports).toEqual([]);
    expect(originalSpec({ Spec: stop(stop(Spec)), Endpoint })).toEqual({
      ...Spec,
      EndpointSpec: { Ports: published },
    });
  });

  test('is planned with the replicas, port and node that it had', () => {
    const { first } = plan(source);
    expect(first).toMatchObject({ phase: 'stopped', volumes: [{ origin: 'd2 one', isCommitted: false }] });
    expect(first.services[0]?.spec).toMatchObject({
      mode: { replicas: 1 },
      endpoint: { ports: [{ publishedPort: 30_000 }] },
    });
  });

  test('has moved once Skep has it, unless it runs in Docker again or moved elsewhere', () => {
    const services = [{ id: 'x', spec: plan(source).first.services[0]!.spec }];
    expect(plan(source, { services, placements: [placement('s1')] })).toMatchObject({
      first: { phase: 'moved' },
      blockers: '',
    });
    const withLabels = (labels: object) =>
      plan(source, { services, volumes: [skepVolume({ labels })] }).blockers;
    expect(withLabels({ 'skep.migrate.origin': 'd2 one' })).toBe('');
    expect(withLabels({})).toContain("volume data there is not a copy of Docker's");
    const restarted = { ...stopped, Spec: { ...stopped.Spec, ...twoReplicas } };
    expect(plan({ services: [restarted] }, { services }).blockers).toContain('Docker runs a again');
    expect(plan(source, { clusterId: 'other' }).blockers).toContain('another Skep cluster');
  });
});
