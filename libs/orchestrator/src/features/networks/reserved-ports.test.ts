import type { PortConfig, Service, ServiceSpec } from '@skep/model';
import { NODE_PORTS_LABEL } from '@skep/model/reserved-ports';
import { beforeEach, expect, test } from 'vitest';

import { updateDockerListener } from '../../admin/access/docker-listener.ts';
import { updateCluster } from '../../admin/cluster/cluster.ts';
import { choosePorts } from '../../placement/allocator/ports.ts';
import { TestStore } from '../../testing/test-store.ts';
import { updateProxy } from '../routes/proxy.ts';
import { resolveServiceSpec } from '../services/service-spec.ts';
import { createService } from '../services/service.ts';

let store: TestStore;
beforeEach(() => {
  store = new TestStore();
  addNode('n1', 'manager=2377/tcp,api=8377/tcp,image=7946/tcp@10.1.0.1,wireguard=7947/udp');
});

function addNode(id: string, ports: string): void {
  const { description } = store.addNode(id);
  const engine = { version: '1', labels: { [NODE_PORTS_LABEL]: ports } };
  store.run((tx) => tx.patch('node', id, { description: { ...description!, engine } }));
}

function specOf(port: Partial<PortConfig>, constraints: string[] = []): ServiceSpec {
  return {
    name: 'web',
    mode: { type: 'global' },
    task: { container: { image: 'web' }, placement: { constraints } },
    endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress', ...port }] },
  };
}

const create = (port: Partial<PortConfig>, constraints?: string[]): Service =>
  store.run((tx) => createService(tx, specOf(port, constraints), store));
const reserve = (...reservedPorts: string[]): unknown =>
  store.run((tx) => updateCluster(tx, { spec: tx.cluster()!.spec, reservedPorts }));
const listen = (changes: { isEnabled?: boolean; port?: number }): void =>
  store.run((tx) => updateDockerListener(tx, changes, { certificatePem: 'ca', keyPem: 'key' }));

test.each([
  [2377, 'tcp', 'listen-addr'],
  [8377, 'tcp', 'api-addr'],
  [7946, 'tcp', 'image-port'],
  [7947, 'udp', 'wireguard-port'],
  [4789, 'udp', 'VXLAN'],
  [2376, 'tcp', 'Docker API'],
  [9110, 'udp', 'administrator'],
] as const)('port %i/%s is rejected in both modes', (publishedPort, protocol, purpose) => {
  listen({ isEnabled: true });
  reserve('9100-9110');
  expect(() => create({ publishedPort, protocol })).toThrow(purpose);
  expect(() => create({ publishedPort, protocol, publishMode: 'host' })).toThrow(purpose);
});

test.each<Partial<PortConfig>>([
  { publishedPort: 22 },
  { publishedPort: 2376 },
  { publishedPort: 7946, protocol: 'udp' },
  { publishedPort: 7946, publishMode: 'host', hostIp: '127.0.0.1' },
])('%j can be published', (port) => {
  expect(create(port).spec.endpoint?.ports).toMatchObject([port]);
});

test('constraints avoid the port of one node only in host mode', () => {
  addNode('n2', 'api=443/tcp');
  expect(() => create({ publishedPort: 443 }, ['node.id==n1'])).toThrow('reserved');
  expect(() => create({ publishedPort: 443, publishMode: 'host' })).toThrow('reserved');
  create({ publishedPort: 443, publishMode: 'host' }, ['node.id==n1']);
});

test('a node cannot reserve a range', () => {
  addNode('n2', 'api=1-65535/tcp,api=80/tcp,administrator=80/tcp');
  expect(() => create({ publishedPort: 80 })).not.toThrow();
});

test('a service that already has a reserved port can be updated, but cannot add another', () => {
  const { id } = create({ publishedPort: 9000 });
  addNode('n2', 'api=9000/tcp');
  expect(() =>
    resolveServiceSpec(store.view, specOf({ publishedPort: 9000, targetPort: 81 }), id),
  ).not.toThrow();
  expect(() => resolveServiceSpec(store.view, specOf({ publishedPort: 2377 }), id)).toThrow('reserved');
});

test('an assigned port is never a reserved one, even if the service had it before', () => {
  reserve('30000-30004/tcp');
  addNode('n2', 'api=30005/tcp');
  const ports = specOf({ publishedPort: 2377 }).endpoint!.ports!;
  const service: Service = { ...create({}), endpoint: { mode: 'vip', ports, virtualIps: [] } };
  expect(choosePorts(store.view, service)).toMatchObject({ value: [{ publishedPort: 30_006 }] });
});

test('a setting cannot take the port of a service', () => {
  create({ publishedPort: 2376 });
  expect(() => reserve('2000-2376')).toThrow('service web publishes port 2376/tcp');
  expect(() => listen({ isEnabled: true })).toThrow('service web publishes port 2376/tcp');
  reserve('2376/udp');
});

test('the proxy and the Docker API listener cannot move to a reserved port', () => {
  listen({ isEnabled: true });
  listen({ port: 2376 });
  expect(() => listen({ port: 7946 })).toThrow('image-port');
  expect(() => store.run((tx) => updateProxy(tx, { httpsPort: 8377 }))).toThrow('api-addr');
});
