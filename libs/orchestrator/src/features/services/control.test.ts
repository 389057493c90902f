import { defined } from '@skep/kernel';
import {
  DEFAULT_CLUSTER_SETTINGS,
  HOST_NETWORKS_LABEL,
  type PortConfig,
  type ServiceSpec,
} from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import { Store } from '@skep/store';
import { describe, expect, test } from 'vitest';

import { createCluster } from '../../admin/cluster/cluster.ts';
import { removeNode, updateNode } from '../../admin/nodes/node.ts';
import { resolveNode, resolveService } from '../../core/commands/resolve.ts';
import { allocateNetwork } from '../../placement/allocator/allocate.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createNetwork, removeNetwork } from '../networks/network.ts';
import { createPayload, removePayload, updatePayload } from '../payloads/payload.ts';
import { resolveServiceSpec } from './service-spec.ts';
import {
  createService,
  removeService,
  restartService,
  rollbackService,
  scaleService,
  updateService,
} from './service.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const port = (publishedPort: number, changes: Partial<PortConfig> = {}): PortConfig => ({
  protocol: 'tcp',
  targetPort: 80,
  publishedPort,
  publishMode: 'ingress',
  ...changes,
});
const withPorts = (name: string, ...ports: PortConfig[]): ServiceSpec => aSpec(name, { endpoint: { ports } });
const file = { name: 'f', uid: '0', gid: '0', mode: 0o444 };

describe('services', () => {
  test('resolves references to IDs and leaves the rest of the spec unchanged', () => {
    const store = new TestStore();
    const network = store.run((tx) => createNetwork(tx, { name: 'net' }, store));
    const secret = store.run((tx) =>
      createPayload(tx, 'secret', { spec: { name: 'pw' }, data: bytes('x') }, store),
    );
    const spec = aSpec('web', {
      task: {
        container: { image: 'sample', secrets: [{ secretId: '', secretName: 'pw', file }] },
        networks: [{ target: 'net', aliases: ['w'] }, { target: 'host' }],
      },
    });
    const service = store.run((tx) => createService(tx, spec, store));
    expect(service.spec.task.networks).toEqual([{ target: network.id, aliases: ['w'] }, { target: 'host' }]);
    expect(service.spec.task.container.secrets).toEqual([{ secretId: secret.id, secretName: 'pw', file }]);
    expect(resolveService(store.view, 'WEB').id).toBe(service.id);
    expect(resolveService(store.view, service.id.slice(0, 25)).id).toBe(service.id);
  });

  test.each<[string, (store: TestStore) => ServiceSpec, string]>([
    [
      'a name in use',
      () => aSpec('taken'),
      'name_conflict: name conflicts with an existing object: service taken already exists',
    ],
    [
      'an ingress port in use',
      () => withPorts('b', port(8080)),
      "invalid_argument: port '8080' is already in use by service 'taken' (id00000000000000000000003) as an ingress port",
    ],
    [
      'a host port against an ingress port',
      () => withPorts('b', port(8080, { publishMode: 'host' })),
      "invalid_argument: port '8080' is already in use by service 'taken' (id00000000000000000000003) as an ingress port",
    ],
    [
      'an ingress port against a host port',
      () => withPorts('b', port(9090)),
      "invalid_argument: port '9090' is already in use by service 'taken' (id00000000000000000000003) as a host-published port",
    ],
    [
      'the same port twice',
      () => withPorts('b', port(1), port(1, { targetPort: 81 })),
      'invalid_argument: EndpointSpec: duplicate published ports provided',
    ],
    [
      'the same port on one address and on all',
      () =>
        withPorts(
          'b',
          port(1, { publishMode: 'host', hostIp: '127.0.0.1' }),
          port(1, { publishMode: 'host', hostIp: '0.0.0.0' }),
        ),
      'invalid_argument: EndpointSpec: duplicate published ports provided',
    ],
    [
      'an ingress port against a host port on one address',
      () => withPorts('b', port(7070)),
      "invalid_argument: port '7070' is already in use by service 'taken' (id00000000000000000000003) as a host-published port",
    ],
    [
      'an ingress port on one address',
      () => withPorts('b', port(1, { hostIp: '127.0.0.1' })),
      'invalid_argument: EndpointSpec: the routing mesh listens on all addresses; use host mode to publish a port on one address',
    ],
    [
      'dnsrr with ingress',
      () => aSpec('b', { endpoint: { mode: 'dnsrr', ports: [port(1)] } }),
      "invalid_argument: EndpointSpec: port published with ingress mode can't be used with dnsrr mode",
    ],
    [
      'an unknown network',
      () => aSpec('b', { task: { container: { image: 'x' }, networks: [{ target: 'nope' }] } }),
      'not_found: network nope not found',
    ],
    [
      'the ingress network',
      () => aSpec('b', { task: { container: { image: 'x' }, networks: [{ target: 'ingress' }] } }),
      'invalid_argument: Service cannot be explicitly attached to the ingress network "ingress"',
    ],
    [
      'unknown secrets',
      () =>
        aSpec('b', {
          task: {
            container: {
              image: 'x',
              secrets: [
                { secretId: '', secretName: 'p', file },
                { secretId: 'q', secretName: 'q', file },
              ],
            },
          },
        }),
      'invalid_argument: secrets not found: p, q',
    ],
    [
      'an unknown config',
      () =>
        aSpec('b', {
          task: { container: { image: 'x', configs: [{ configId: '', configName: 'c', file }] } },
        }),
      'invalid_argument: config not found: c',
    ],
    [
      'an invalid log option',
      () =>
        aSpec('b', {
          task: { container: { image: 'x' }, logDriver: { name: 'local', options: { 'max-file': '0' } } },
        }),
      "invalid_argument: invalid value '0' for log opt 'max-file'; use an integer of 1 or more",
    ],
    [
      'a duplicate mount point',
      () =>
        aSpec('b', {
          task: {
            container: {
              image: 'x',
              mounts: [
                { type: 'volume', target: '/a' },
                { type: 'tmpfs', target: '/a' },
              ],
            },
          },
        }),
      'invalid_argument: ContainerSpec: duplicate mount point: /a',
    ],
    [
      'a managed volume plugin',
      () => {
        const volume = { driver: { name: 'rexray/ebs' } };
        return aSpec('b', {
          task: { container: { image: 'x', mounts: [{ type: 'volume', target: '/a', volume }] } },
        });
      },
      'invalid_argument: volume driver "rexray/ebs" is a managed plugin, which Skep cannot run; run the plugin as a host service and use the name of its socket, such as driver "NAME" for /run/docker/plugins/NAME.sock',
    ],
    [
      'a bad constraint',
      () =>
        aSpec('b', { task: { container: { image: 'x' }, placement: { constraints: ['node.colour==red'] } } }),
      'invalid_argument: constraint "node.colour==red": unknown key "node.colour"; use node.id, node.hostname, node.role, node.ip, node.platform.os, node.platform.arch, node.labels.<key> or engine.labels.<key>',
    ],
  ])('rejects %s', (_name, spec, refusal) => {
    const store = new TestStore();
    const local = port(7070, { publishMode: 'host', hostIp: '127.0.0.1' });
    store.run((tx) =>
      createService(tx, withPorts('taken', port(8080), port(9090, { publishMode: 'host' }), local), store),
    );
    expect(store.errorOf((tx) => createService(tx, spec(store), store))).toBe(refusal);
  });

  test('updates a service whose stored log driver is invalid', () => {
    const store = new TestStore();
    const { id } = store.run((tx) => createService(tx, aSpec('a'), store));
    const spec = aSpec('a', { task: { container: { image: 'x' }, logDriver: { name: 'splunk' } } });
    expect(() => resolveServiceSpec(store.view, spec, id)).toThrow("no log driver named 'splunk'");
    store.run((tx) => tx.patch('service', id, { spec }));
    expect(resolveServiceSpec(store.view, { ...spec, labels: { a: 'b' } }, id).labels).toEqual({ a: 'b' });
  });

  test('allows the same port on two host addresses', () => {
    const store = new TestStore();
    const ports = ['127.0.0.1', '10.1.0.1'].map((hostIp) => port(80, { publishMode: 'host', hostIp }));
    const service = store.run((tx) => createService(tx, withPorts('a', ...ports), store));
    expect(service.spec.endpoint?.ports).toEqual(ports);
  });

  test('allows services to share a host-mode port, and releases ports on removal', () => {
    const store = new TestStore();
    const hostPort = port(9090, { publishMode: 'host' });
    store.run((tx) => createService(tx, withPorts('a', hostPort, port(8080)), store));
    store.run((tx) => createService(tx, withPorts('b', hostPort), store));
    store.run((tx) => removeService(tx, 'a'));
    store.run((tx) => createService(tx, withPorts('c', port(8080)), store));
    expect(store.errorOf((tx) => removeService(tx, 'a'))).toBe('not_found: service a not found');
  });

  test('checks version, name and mode on update, and starts a rollout only to replace tasks', () => {
    const store = new TestStore();
    const service = store.run((tx) => createService(tx, aSpec('web'), store));
    const update = (changes: Partial<ServiceSpec>, version?: number) =>
      store.errorOf((tx) =>
        updateService(
          tx,
          defined({
            service: 'web',
            spec: { ...resolveService(tx, 'web').spec, ...changes },
            version,
          }),
        ),
      );
    expect(update({ name: 'other' })).toBe('unimplemented: renaming services is not supported');
    expect(update({ mode: { type: 'global' } })).toBe('unimplemented: service mode change is not allowed');
    expect(update({ labels: { a: 'b' } }, 1)).toBe('version_conflict: update out of sequence');
    expect(update({ labels: { a: 'b' } }, store.view.get('service', service.id)!.version)).toBe(
      'not refused',
    );
    const relabelled = store.view.get('service', service.id)!;
    expect(relabelled.specVersion).toBe(service.specVersion);
    expect(relabelled.previousSpec).toEqual(service.spec);
    expect(relabelled.updateStatus).toBeUndefined();
    update({ task: { container: { image: 'other' } } });
    const updated = store.view.get('service', service.id)!;
    expect(updated.specVersion).toBeGreaterThan(service.specVersion);
    expect(updated.updateStatus?.state).toBe('updating');
    update({ endpoint: { ports: [port(80, { publishMode: 'host' })] } });
    expect(store.view.get('service', service.id)!.specVersion).toBeGreaterThan(updated.specVersion);
  });

  test("reports a version conflict after another user's edit, but not after a status write", () => {
    const store = new TestStore();
    const { id } = store.run((tx) => createService(tx, aSpec('web'), store));
    const version = (): number => store.view.get('service', id)!.version;
    const writeStatus = (state: 'updating' | 'completed'): void => {
      const updateStatus = { state, startedAtMs: 1, message: state };
      store.run((tx) => tx.patch('service', id, { updateStatus }));
    };
    const update = (label: string, seen: number): string =>
      store.errorOf((tx) =>
        updateService(tx, { service: id, spec: { ...aSpec('web'), labels: { label } }, version: seen }),
      );
    const created = version();
    writeStatus('updating');
    expect(version()).toBeGreaterThan(created);
    expect(update('first', created)).toBe('not refused');
    const first = version();
    writeStatus('completed');
    expect(update('stale', created)).toMatch(/update out of sequence/);
    expect(update('second', first)).toBe('not refused');
    expect(update('from the future', version() + 1)).toMatch(/update out of sequence/);
  });

  test('accepts any label name in a spread preference', () => {
    const store = new TestStore();
    const placement = { preferences: [{ spread: 'datacenter' }, { spread: 'node.labels.rack/row' }] };
    const spec = aSpec('spread', { task: { container: { image: 'x' }, placement } });
    expect(store.run((tx) => createService(tx, spec, store)).spec.task.placement).toEqual(placement);
  });

  test('updates ingress ports, restart policy and placement in place', () => {
    const store = new TestStore();
    const service = store.run((tx) => createService(tx, withPorts('web', port(8080)), store));
    store.run((tx) =>
      updateService(tx, {
        service: 'web',
        spec: {
          ...service.spec,
          endpoint: { ports: [port(8081)] },
          task: {
            ...service.spec.task,
            restart: { condition: 'none' },
            placement: { constraints: ['node.role==worker'] },
          },
        },
      }),
    );
    expect(store.view.get('service', service.id)).toMatchObject({ specVersion: service.specVersion });
    expect(store.view.ownerOfIngressPort('tcp', 8080)).toBeUndefined();
    expect(store.view.ownerOfIngressPort('tcp', 8081)?.id).toBe(service.id);
  });

  test('rollback swaps the current and previous spec, and fails without a previous spec', () => {
    const store = new TestStore();
    store.run((tx) => createService(tx, aSpec('web'), store));
    expect(store.errorOf((tx) => rollbackService(tx, { service: 'web' }))).toBe(
      'failed_precondition: service web does not have a previous spec',
    );
    store.run((tx) => scaleService(tx, { service: 'web', replicas: 4 }));
    const back = store.run((tx) => rollbackService(tx, { service: 'web' }));
    expect(back.spec.mode).toEqual({ type: 'replicated', replicas: 1 });
    expect(back.updateStatus).toMatchObject({
      state: 'rollback_started',
      message: 'manually requested rollback',
    });
    const forward = store.run((tx) => rollbackService(tx, { service: 'web' }));
    expect(forward.spec.mode).toEqual({ type: 'replicated', replicas: 4 });
  });

  test('rejects scaling a global service, and restarts it with forceUpdate', () => {
    const store = new TestStore();
    store.run((tx) => createService(tx, aSpec('agent', { mode: { type: 'global' } }), store));
    expect(store.errorOf((tx) => scaleService(tx, { service: 'agent', replicas: 2 }))).toBe(
      'invalid_argument: scale can only be used with replicated or replicated-job mode',
    );
    const restarted = store.run((tx) => restartService(tx, { service: 'agent' }));
    expect(restarted.spec.task.forceUpdate).toBe(1);
    expect(restarted.updateStatus?.state).toBe('updating');
  });
});

describe('networks', () => {
  test.each([
    [
      'the bridge driver',
      { name: 'n', driver: 'bridge' as const },
      'invalid_argument: invalid driver specified: bridge; cluster networks must use the overlay driver',
    ],
    ['a name in use', { name: 'Taken' }, 'name_conflict: network with name Taken already exists'],
    [
      'a second ingress',
      { name: 'n', ingress: true },
      'already_exists: ingress network (ingress) is already present',
    ],
    [
      'an invalid subnet',
      { name: 'n', ipam: { configs: [{ subnet: 'x' }] } },
      'invalid_argument: ipam configuration: invalid subnet x',
    ],
    [
      'an IPv6 subnet without IPv6',
      { name: 'n', ipam: { configs: [{ subnet: '2001:db8::1/64' }] } },
      'invalid_argument: ipam configuration: subnet 2001:db8::1/64 requires IPv6; add --ipv6, or remove the subnet',
    ],
    [
      'a gateway outside the subnet',
      { name: 'n', ipam: { configs: [{ subnet: '10.9.0.0/24', gateway: '10.8.0.1' }] } },
      'invalid_argument: ipam configuration: subnet 10.9.0.0/24 does not contain gateway 10.8.0.1',
    ],
    [
      'an overlapping subnet',
      { name: 'n', ipam: { configs: [{ subnet: '10.0.0.0/16' }] } },
      'failed_precondition: Pool overlaps with other one on this address space: 10.0.0.0/16 overlaps 10.0.0.0/24 of network ingress; choose another subnet',
    ],
  ])('rejects %s', (_name, spec, refusal) => {
    const store = new TestStore();
    store.run((tx) => createNetwork(tx, { name: 'taken' }, store));
    expect(store.errorOf((tx) => createNetwork(tx, spec, store))).toBe(refusal);
  });

  test('subnets never overlap host networks', () => {
    const store = new TestStore();
    const { description, ...node } = store.addNode('n1');
    const labels = { [HOST_NETWORKS_LABEL]: '10.79.0.0/16,10.0.2.0/23,10.0.0.0/8' };
    store.run((tx) =>
      tx.patch('node', node.id, {
        description: { ...description!, engine: { version: '1', labels } },
        dataPathAddr: '10.0.1.9',
      }),
    );
    const refusal = (subnet: string) =>
      store.errorOf((tx) => createNetwork(tx, { name: 'n', ipam: { configs: [{ subnet }] } }, store));
    const end = 'which containers could then not reach; choose another subnet';
    expect(refusal('10.79.9.0/24')).toBe(
      `failed_precondition: subnet 10.79.9.0/24 overlaps the network 10.79.0.0/16 of host host-n1, ${end}`,
    );
    expect(refusal('10.1.0.0/24')).toContain('overlaps the address 10.1.0.1 of host host-n1');
    // A route that covers the entire pool is ignored; the /16 of each other host range is avoided.
    const { id } = store.run((tx) => createNetwork(tx, { name: 'chosen' }, store));
    store.run((tx) => allocateNetwork(tx, tx.get('network', id)!));
    expect(store.view.get('network', id)?.ipam?.[0]?.subnet).toBe('10.2.0.0/24');
  });

  test("the ingress network avoids the first host's networks", () => {
    const store = new Store();
    const { value } = store.plan(
      (tx) =>
        createCluster(
          tx,
          {
            ...DEFAULT_CLUSTER_SETTINGS,
            id: 'cluster',
            spec: defaultClusterSpec(),
            ca: { certificatePem: '', keyPem: '', fingerprint: '' },
            joinTokens: { worker: 'w', manager: 'm' },
            addressPools: ['10.0.0.0/8'],
            subnetPrefixLength: 24,
            dataPathPort: 4789,
          },
          { newId: () => 'id', hostNetworks: ['10.0.0.4/32', '10.0.0.0/16'] },
        ),
      { nowMs: 1 },
    );
    expect(value.ingress.ipam?.[0]?.subnet).toBe('10.1.0.0/24');
  });

  test('rejects removal of a network that is in use, including ingress', () => {
    const store = new TestStore();
    const network = store.run((tx) => createNetwork(tx, { name: 'net' }, store));
    const spec = aSpec('web', { task: { container: { image: 'x' }, networks: [{ target: 'net' }] } });
    const web = store.run((tx) => createService(tx, spec, store));
    expect(store.errorOf((tx) => removeNetwork(tx, 'net'))).toBe(
      `failed_precondition: network ${network.id} is in use by service ${web.id}`,
    );
    const api = store.run((tx) => createService(tx, withPorts('api', port(80)), store));
    expect(store.errorOf((tx) => removeNetwork(tx, 'ingress'))).toBe(
      `failed_precondition: ingress network cannot be removed because service ${api.id} depends on it`,
    );
    store.run((tx) => {
      removeService(tx, 'api');
      removeService(tx, 'web');
      removeNetwork(tx, 'net');
      removeNetwork(tx, 'ingress');
    });
    expect(store.errorOf((tx) => createService(tx, withPorts('api', port(80)), store))).toBe(
      'failed_precondition: service needs ingress network, but no ingress network is present',
    );
  });
});

describe('secrets and configs', () => {
  test('enforces size limits, unique names, label-only updates and the in-use check', () => {
    const store = new TestStore();
    expect(
      store.errorOf((tx) =>
        createPayload(tx, 'secret', { spec: { name: 's' }, data: new Uint8Array(512_000) }, store),
      ),
    ).toBe('invalid_argument: secret data must be larger than 0 and less than 512000 bytes');
    expect(
      store.errorOf((tx) =>
        createPayload(tx, 'config', { spec: { name: 's' }, data: new Uint8Array(0) }, store),
      ),
    ).toBe('invalid_argument: config data must be larger than 0 and less than 1024000 bytes');
    const copied = { name: 'copied', labels: { 'skep.file': '444:0:0:flag' } };
    store.run((tx) => createPayload(tx, 'config', { spec: copied, data: new Uint8Array(0) }, store));
    const secret = store.run((tx) =>
      createPayload(tx, 'secret', { spec: { name: 's' }, data: bytes('a') }, store),
    );
    expect(
      store.errorOf((tx) => createPayload(tx, 'secret', { spec: { name: 'S' }, data: bytes('a') }, store)),
    ).toBe('name_conflict: secret S already exists');
    expect(store.errorOf((tx) => updatePayload(tx, 'secret', { ref: 's', spec: { name: 't' } }))).toBe(
      'invalid_argument: only updates to Labels are allowed',
    );
    store.run((tx) =>
      updatePayload(tx, 'secret', { ref: 's', spec: { name: 's', labels: { a: 'b' } }, data: bytes('a') }),
    );
    const container = { image: 'x', secrets: [{ secretId: secret.id, secretName: 's', file }] };
    store.run((tx) => {
      createService(tx, aSpec('b', { task: { container } }), store);
      createService(tx, aSpec('a', { task: { container } }), store);
    });
    expect(store.errorOf((tx) => removePayload(tx, 'secret', 's'))).toBe(
      "invalid_argument: secret 's' is in use by the following services: a, b",
    );
    store.run((tx) => removeService(tx, 'a'));
    expect(store.errorOf((tx) => removePayload(tx, 'secret', 's'))).toBe(
      "invalid_argument: secret 's' is in use by the following service: b",
    );
    expect(store.errorOf((tx) => removePayload(tx, 'config', 's'))).toBe('not_found: config s not found');
  });
});

describe('nodes', () => {
  test('rejects demoting the last manager, and removing a Raft member or a ready node', () => {
    const store = new TestStore();
    const node = store.addNode('n1', { role: 'manager' });
    store.addNode('n2');
    expect(
      store.errorOf((tx) => updateNode(tx, { node: 'n1', spec: { ...node.spec, role: 'worker' } })),
    ).toBe('failed_precondition: attempting to demote the last manager of the swarm');
    expect(store.errorOf((tx) => removeNode(tx, { node: 'host-n2' }))).toBe(
      "failed_precondition: node n2 is not down and can't be removed",
    );
    store.run((tx) =>
      tx.patch('node', 'n1', {
        manager: { raftId: 1, addr: 'a:1', reachability: 'reachable', isLeader: true },
      }),
    );
    expect(store.errorOf((tx) => removeNode(tx, { node: 'n1', force: true }))).toMatch(
      /^failed_precondition: node n1 is a cluster manager and is a member of the raft cluster/,
    );
    store.run((tx) => removeNode(tx, { node: 'n2', force: true }));
    expect(() => resolveNode(store.view, 'n2')).toThrow('node n2 not found');
  });

  test('rejects an ambiguous node name', () => {
    const store = new TestStore();
    store.addNode('n1', { name: 'x' });
    store.addNode('n2', { name: 'x' });
    expect(() => resolveNode(store.view, 'x')).toThrow('node x is ambiguous (2 matches found)');
  });
});
