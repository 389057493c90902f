import type { Network, Node, Task } from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import { describe, expect, test } from 'vitest';

import { parseBody } from './body.ts';
import { DockerNetworkCreate, networkSpecFromDocker, networkToDocker } from './network.ts';
import { nodeSpecFromDocker, nodeToDocker } from './node.ts';
import {
  DockerSwarmSpec,
  clusterToDocker,
  logDriverPatch,
  mergeSwarmSpec,
  swarmSpecToDocker,
  updateSwarmSpec,
} from './swarm.ts';
import { taskToDocker } from './task.ts';

const meta = { id: 'id', version: 5, createdAtMs: 1000, updatedAtMs: 2000 };

const network: Network = {
  ...meta,
  id: 'net1',
  spec: { name: 'front', driver: 'overlay', attachable: true },
  vni: 4097,
  ipam: [{ subnet: '10.0.1.0/24', gateway: '10.0.1.1' }],
};

describe('tasks', () => {
  const task: Task = {
    ...meta,
    serviceId: 'svc',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    spec: { container: { image: 'nginx' } },
    specVersion: 3,
    status: {
      state: 'running',
      atMs: 3000,
      message: 'started',
      container: { containerId: 'c1', pid: 12 },
      hostPorts: [{ protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' }],
    },
    desiredState: 'running',
    networks: [{ networkId: 'net1', addresses: ['10.0.1.5/24'] }],
  };

  test('embed their networks, as in Docker', () => {
    const converted = taskToDocker(task, (id) => (id === 'net1' ? network : undefined));
    expect(converted).toMatchObject({
      ID: 'id',
      Version: { Index: 5 },
      Slot: 1,
      Status: {
        State: 'running',
        ContainerStatus: { ContainerID: 'c1', PID: 12, ExitCode: 0 },
        PortStatus: { Ports: [{ TargetPort: 80 }] },
      },
      NetworksAttachments: [
        { Network: { ID: 'net1', Spec: { Name: 'front', Scope: 'swarm' } }, Addresses: ['10.0.1.5/24'] },
      ],
      Volumes: null,
    });
    expect(converted.Spec).not.toHaveProperty('Runtime');
  });

  test('a removed network appears with only its ID', () => {
    expect(taskToDocker(task, () => undefined).NetworksAttachments).toEqual([
      { Network: { ID: 'net1' }, Addresses: ['10.0.1.5/24'] },
    ]);
  });

  test('job slots start at 0', () => {
    const slots = [1, 2].map(
      (slot) => taskToDocker({ ...task, slot, jobIteration: 0 }, () => undefined).Slot ?? 0,
    );
    expect(slots).toEqual([0, 1]);
  });

  test('PortStatus is present without ports', () => {
    const { hostPorts: _ports, ...status } = task.status;
    expect(taskToDocker({ ...task, status }, () => undefined).Status.PortStatus).toEqual({});
  });
});

describe('nodes', () => {
  const node: Node = {
    ...meta,
    spec: { role: 'manager', availability: 'active', labels: { zone: 'a' } },
    description: {
      hostname: 'h1',
      platform: { architecture: 'amd64', os: 'linux' },
      resources: { nanoCpus: 2e9, memoryBytes: 1e9 },
      engine: { version: '0.1.0', plugins: [{ type: 'Network', name: 'overlay' }] },
    },
    status: { state: 'ready', addr: '10.88.0.1' },
    manager: { raftId: 1, addr: '10.88.0.1:2377', reachability: 'reachable', isLeader: true },
  };

  test('are converted to Docker’s format', () => {
    expect(nodeToDocker(node, { TrustRoot: 'PEM' })).toMatchObject({
      Spec: { Role: 'manager', Availability: 'active', Labels: { zone: 'a' } },
      Description: {
        Hostname: 'h1',
        Platform: { Architecture: 'x86_64', OS: 'linux' },
        Resources: { NanoCPUs: 2e9, MemoryBytes: 1e9 },
        TLSInfo: { TrustRoot: 'PEM' },
      },
      Status: { State: 'ready', Addr: '10.88.0.1' },
      ManagerStatus: { Leader: true, Reachability: 'reachable', Addr: '10.88.0.1:2377' },
    });
  });

  test('specs round trip', () => {
    expect(nodeSpecFromDocker(nodeToDocker(node, {}).Spec)).toEqual(node.spec);
    const messageOf = (flags: object) =>
      nodeToDocker({ ...node, status: { ...node.status, state: 'down', ...flags } }, {}).Status.Message;
    expect(messageOf({ isHeld: true })).toContain('on hold');
    expect(messageOf({ isPoweredOff: true })).toContain('powered off');
  });

  test('reject an unknown role or availability with Docker’s message', () => {
    expect(() => nodeSpecFromDocker({ Role: 'boss', Availability: 'active' })).toThrow(
      'invalid Role: "boss"',
    );
    expect(() => nodeSpecFromDocker({ Role: 'worker', Availability: 'nap' })).toThrow(
      'invalid Availability: "nap"',
    );
  });
});

describe('networks', () => {
  test('converts the CLI’s request for an overlay network', () => {
    const body = {
      Name: 'front',
      Driver: 'overlay',
      Scope: '',
      EnableIPv6: false,
      IPAM: { Driver: 'default', Options: null, Config: [{ Subnet: '10.9.0.0/24', Gateway: '10.9.0.1' }] },
      Internal: true,
      Attachable: true,
      Ingress: false,
      ConfigOnly: false,
      ConfigFrom: { Network: '' },
      Options: { encrypted: '' },
      Labels: { a: 'b' },
    };
    expect(networkSpecFromDocker(parseBody(DockerNetworkCreate, body))).toEqual({
      name: 'front',
      labels: { a: 'b' },
      driver: 'overlay',
      driverOpts: { encrypted: '' },
      internal: true,
      attachable: true,
      ipam: { driver: 'default', configs: [{ subnet: '10.9.0.0/24', gateway: '10.9.0.1' }] },
    });
  });

  test('include the subnet and the VNI', () => {
    expect(networkToDocker(network)).toMatchObject({
      Id: 'net1',
      Name: 'front',
      Scope: 'swarm',
      Driver: 'overlay',
      Attachable: true,
      IPAM: { Config: [{ Subnet: '10.0.1.0/24', Gateway: '10.0.1.1' }] },
      Options: { 'com.docker.network.driver.overlay.vxlanid_list': '4097' },
    });
  });

  test('rejects drivers other than overlay', () => {
    expect(() => networkSpecFromDocker({ Name: 'x', Driver: 'macvlan' })).toThrow(/macvlan/);
  });
});

describe('the cluster', () => {
  test('settings round trip', () => {
    const spec = defaultClusterSpec();
    const converted = parseBody(DockerSwarmSpec, swarmSpecToDocker(spec));
    expect(mergeSwarmSpec(spec, converted)).toEqual(spec);
    expect(updateSwarmSpec(spec, converted)).toEqual(spec);
  });

  test('an update clears labels and autolock if they are empty or omitted', () => {
    const spec = { ...defaultClusterSpec(), labels: { a: 'b' }, autoLockManagers: true };
    const { labels: _gone, ...rest } = spec;
    for (const body of [{}, { Labels: {}, EncryptionConfig: { AutoLockManagers: false } }]) {
      expect(updateSwarmSpec(spec, parseBody(DockerSwarmSpec, body))).toEqual({
        ...rest,
        autoLockManagers: false,
      });
    }
  });

  test('zero and omitted values change nothing', () => {
    const spec = defaultClusterSpec();
    const body = { Raft: { SnapshotInterval: 0 }, Dispatcher: { HeartbeatPeriod: 0 }, CAConfig: {} };
    const merged = mergeSwarmSpec(spec, parseBody(DockerSwarmSpec, body));
    expect(merged).toEqual(spec);
    expect(
      mergeSwarmSpec(spec, { Orchestration: { TaskHistoryRetentionLimit: 0 } }).orchestration
        .taskHistoryRetentionLimit,
    ).toBe(0);
  });

  test('is converted without secrets', () => {
    const converted = clusterToDocker({
      ca: { certificatePem: '' },
      ...meta,
      spec: defaultClusterSpec(),
      tls: { TrustRoot: 'PEM' },
      addressPools: ['10.0.0.0/8'],
      subnetPrefixLength: 24,
      dataPathPort: 4789,
    });
    expect(converted).toMatchObject({ DefaultAddrPool: ['10.0.0.0/8'], SubnetSize: 24, DataPathPort: 4789 });
    expect(JSON.stringify(converted)).not.toMatch(/SWMTKN|KeyPem/i);
  });
});

test('TaskDefaults.LogDriver replaces the default log driver, unless it is empty or unchanged', () => {
  const current = { name: 'json-file', options: { 'max-size': '20m' } };
  const patchOf = (LogDriver: object) => logDriverPatch(current, { TaskDefaults: { LogDriver } });
  expect(patchOf({ Name: 'local' })).toEqual({ logDriver: { name: 'local', options: { 'max-size': null } } });
  expect([patchOf({}), patchOf({ Name: 'json-file', Options: current.options })]).toEqual([{}, {}]);
});
