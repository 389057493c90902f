import { describe, expect, test } from 'vitest';

import { logSettingsOf, type ContainerSpec, type Task, type TaskSpec } from '@skep/model';
import { LOG_SETTINGS_ID } from '@skep/wire';

import { stepTaskOf } from './replica-step-config.ts';
import { toContainerConfig } from './task-container.ts';
import type { Payloads } from './task-files.ts';

const node = { id: 'n1', hostname: 'host1', os: 'linux', architecture: 'x86_64' };
const nothing: Payloads = { secrets: new Map(), configs: new Map() };

function task(
  container: Partial<ContainerSpec>,
  extra: Partial<Task> = {},
  spec: Partial<TaskSpec> = {},
): Task {
  return {
    id: 't1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    serviceId: 's1',
    serviceName: 'web',
    slot: 3,
    nodeId: 'n1',
    spec: { ...spec, container: { image: 'busybox', ...container } },
    specVersion: 1,
    status: { state: 'assigned', atMs: 0, message: '' },
    desiredState: 'running',
    networks: [],
    ...extra,
  };
}

describe('toContainerConfig', () => {
  test('labels a per-replica pre_start step with its service, which selects the egress limits', () => {
    const own = task({ labels: { 'com.docker.swarm.service.id': 'forged' } });
    for (const each of [own, stepTaskOf(own, { command: ['true'], perReplica: true })]) {
      expect(toContainerConfig(each, node, nothing).labels?.['com.docker.swarm.service.id']).toBe('s1');
    }
  });

  test('names and labels the container as Docker does', () => {
    const config = toContainerConfig(
      task({ labels: { mine: 'x', 'com.docker.swarm.task.id': 'forged' } }),
      node,
      nothing,
    );
    expect(config.name).toBe('web.3.t1');
    expect(config.labels).toEqual({
      mine: 'x',
      'com.docker.swarm.node.id': 'n1',
      'com.docker.swarm.service.id': 's1',
      'com.docker.swarm.service.name': 'web',
      'com.docker.swarm.task': '',
      'com.docker.swarm.task.id': 't1',
      'com.docker.swarm.task.name': 'web.3.t1',
    });
  });

  test("marks the cluster's log driver, but not the same driver in a service", () => {
    const driver = { name: 'fluentd', options: { 'fluentd-address': 'logs.test' } };
    const logSettings = new Map([[LOG_SETTINGS_ID, { ...logSettingsOf(undefined), driver }]]);
    const isMarked = (spec: Partial<TaskSpec>): boolean | undefined =>
      toContainerConfig(task({}, {}, spec), node, { ...nothing, logSettings }).hasClusterLogging;
    expect(isMarked({})).toBe(true);
    expect(isMarked({ logDriver: driver })).toBeUndefined();
  });

  test('lists the assigned generic resources in the environment', () => {
    const assignedGenericResources = [
      { kind: 'gpu', value: 'a' },
      { kind: 'ssd', value: 2 },
      { kind: 'gpu', value: 'b' },
    ];
    const { env } = toContainerConfig(task({ env: ['A=1'] }, { assignedGenericResources }), node, nothing);
    expect(env).toEqual(['A=1', 'DOCKER_RESOURCE_GPU=a,b', 'DOCKER_RESOURCE_SSD=2']);
  });

  test('passes the driver options of each network to its endpoint', () => {
    const driverOpts = { 'com.docker.network.endpoint.ifname': 'db0' };
    const networks = ['ingress', 'db'].map((networkId) => ({ networkId, addresses: [] }));
    const { network } = toContainerConfig(
      task({}, { networks }, { networks: [{ target: 'db', driverOpts }] }),
      node,
      nothing,
    );
    expect(network?.attachments?.map(({ driverOptions }) => driverOptions)).toEqual([undefined, driverOpts]);
  });

  test('expands templates in env, hostname and mounts', () => {
    const config = toContainerConfig(
      task(
        {
          env: [
            'A={{.Node.Hostname}}-{{ .Task.Slot }}',
            'B={{index .Service.Labels "x.y"}}',
            'C=plain',
            'D={{',
          ],
          hostname: '{{.Service.Name}}-{{.Task.Slot}}',
          mounts: [{ type: 'volume', source: 'data-{{.Task.Slot}}', target: '/data' }],
        },
        { labels: { 'x.y': 'z' } },
      ),
      node,
      nothing,
    );
    expect(config.env).toEqual(['A=host1-3', 'B=z', 'C=plain', 'D={{']);
    expect(config.hostname).toBe('web-3');
    expect(config.mounts).toEqual([{ type: 'volume', source: 'data-3', target: '/data' }]);
  });

  test.each([
    [{}, {}],
    [{ nonRecursive: true }, { nonRecursive: true }],
    [{ submounts: 'writable' }, { submounts: 'writable' }],
    [
      { submounts: 'readonly', propagation: 'rslave' },
      { submounts: 'readonly', propagation: 'rslave' },
    ],
  ] as const)('passes the bind mount options %j', (bind, expected) => {
    const mount = { type: 'bind', source: '/a', target: '/b', readOnly: true } as const;
    const config = toContainerConfig(task({ mounts: [{ ...mount, bind }] }), node, nothing);
    expect(config.mounts).toEqual([{ ...mount, ...expected }]);
  });

  test('passes an AppArmor profile and unconfined system paths', () => {
    const hostAccess = { appArmorProfile: 'web', systemPaths: 'unconfined' } as const;
    const config = toContainerConfig(task({ hostAccess }), node, nothing);
    expect(config.security?.options).toEqual(['apparmor=web', 'systempaths=unconfined']);
  });

  test('disables AppArmor', () => {
    const config = toContainerConfig(task({ privileges: { appArmor: { mode: 'disabled' } } }), node, nothing);
    expect(config.security?.options).toEqual(['apparmor=unconfined']);
  });

  test('passes host access, weights and tuning limits', () => {
    const config = toContainerConfig(
      task({
        domainname: 'example.org',
        hostAccess: {
          privileged: true,
          devices: [{ hostPath: '/dev/fuse', containerPath: '/dev/f', permissions: 'rw' }],
          deviceRules: ['c 10:229 rwm'],
          pidMode: 'host',
          ipcMode: 'host',
          utsMode: 'host',
          usernsMode: 'host',
          cgroupMode: 'host',
          cgroupParent: 'batch',
        },
        tuning: {
          cpuShares: 512,
          cpuset: '0',
          cpuPeriodMicros: 50_000,
          cpuQuotaMicros: 25_000,
          memorySwapBytes: -1,
          memorySwappiness: 0,
          oomScoreAdj: 500,
          oomKillDisable: true,
          blkioWeight: 300,
          diskLimits: [{ kind: 'readBytes', path: '/dev/sda', perSecond: 1000 }],
        },
      }),
      node,
      nothing,
    );
    expect(config).toMatchObject({
      domainname: 'example.org',
      security: { privileged: true },
      namespaces: { pid: 'host', ipc: 'host', uts: 'host', user: 'host', cgroup: 'host' },
    });
    expect(config.resources).toEqual({
      devices: [{ pathOnHost: '/dev/fuse', pathInContainer: '/dev/f', permissions: 'rw' }],
      deviceCgroupRules: ['c 10:229 rwm'],
      cgroupParent: 'batch',
      cpuShares: 512,
      cpusetCpus: '0',
      cpuPeriodMicros: 50_000,
      cpuQuotaMicros: 25_000,
      memorySwapBytes: -1,
      memorySwappiness: 0,
      oomScoreAdj: 500,
      oomKillDisable: true,
      blkioWeight: 300,
      blockIoLimits: [{ kind: 'readBytes', path: '/dev/sda', perSecond: 1000 }],
    });
  });

  test('shares no host namespaces by default', () => {
    expect(toContainerConfig(task({}), node, nothing)).not.toHaveProperty('namespaces');
  });

  test('rejects an unknown template field', () => {
    expect(() => toContainerConfig(task({ env: ['A={{.Node.Password}}'] }), node, nothing)).toThrow(
      'env: unknown field .Password; available fields: .ID, .Hostname, .Platform',
    );
  });

  test('injects secrets and configs as files, and fails while one is missing', () => {
    const spec = task({
      secrets: [
        { secretId: 'x1', secretName: 'key', file: { name: 'key', uid: '1000', gid: '0', mode: 0o400 } },
      ],
    });
    expect(() => toContainerConfig(spec, node, nothing)).toThrow('secret key has not reached this node yet');
    const data = new Uint8Array([1, 2]);
    const payloads: Payloads = {
      secrets: new Map([['x1', { id: 'x1', name: 'key', data }]]),
      configs: new Map(),
    };
    expect(toContainerConfig(spec, node, payloads).files).toEqual([
      { kind: 'secret', target: 'key', content: data, uid: 1000, gid: 0, mode: 0o400 },
    ]);
  });

  test('converts networks, host ports, limits and the health check', () => {
    const config = toContainerConfig(
      task(
        {
          healthcheck: { test: ['CMD', 'true'], intervalNs: 1_500_000_000, retries: 0 },
          hosts: ['10.0.0.9 db db.local'],
          stopGracePeriodNs: 2_500_000_000,
        },
        {
          networks: [{ networkId: 'net1', addresses: ['10.0.1.7/24'], aliases: ['w'] }],
          endpointPorts: [
            { protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'host' },
            { protocol: 'tcp', targetPort: 81, publishedPort: 8081, publishMode: 'ingress' },
            { protocol: 'udp', targetPort: 53, publishedPort: 53, publishMode: 'host', hostIp: '127.0.0.1' },
          ],
        },
        { resources: { limits: { nanoCpus: 500_000_000, memoryBytes: 64 * 2 ** 20, pids: 0 } } },
      ),
      node,
      nothing,
    );
    expect(config.network).toEqual({
      mode: 'net1',
      attachments: [{ network: 'net1', aliases: ['w'], ipv4Address: '10.0.1.7' }],
      publications: [
        { containerPort: 80, protocol: 'tcp', hostPort: 8080 },
        { containerPort: 53, protocol: 'udp', hostAddress: '127.0.0.1', hostPort: 53 },
      ],
      extraHosts: ['db:10.0.0.9', 'db.local:10.0.0.9'],
    });
    expect(config.resources).toEqual({ nanoCpus: 500_000_000, memoryBytes: 64 * 2 ** 20 });
    expect(config.healthcheck).toEqual({ test: ['CMD', 'true'], intervalMs: 1500 });
    expect(config.stopTimeoutSeconds).toBe(3);
  });
});

test.each(['host', 'none'])('a task on the network %s gets that network mode', (target) => {
  const config = toContainerConfig(task({}, {}, { networks: [{ target }] }), node, nothing);
  expect(config.network).toEqual({ mode: target });
});
