import type { ContainerSpec, Node, Service, Task } from '@skep/model';
import { expect, test } from 'vitest';

import { ChangeCache } from './change-cache.ts';
import { toWireService } from './wire-objects.ts';

const NODE = { id: 'n1', description: { hostname: 'h1' } } as Node;

function taskWith(container: Partial<ContainerSpec>, more: Partial<Task> = {}): Task {
  return {
    id: 't1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    specVersion: 1,
    serviceId: 's1',
    serviceName: 'zk',
    slot: 2,
    nodeId: 'n1',
    desiredState: 'running',
    spec: { container: { image: 'zk', ...container }, networks: [{ target: 'front' }] },
    status: { state: 'starting', atMs: 0, message: '', container: { containerId: 'c'.repeat(64) } },
    networks: ['front', 'ingress'].map((networkId) => ({ networkId, addresses: ['10.0.1.5/24'] })),
    ...more,
  };
}

function aliasesOf(task: Task, { networkId = 'front' } = {}) {
  const change = new ChangeCache().endpoint(`t1/${networkId}`, task, { networkId, node: NODE })?.change;
  return change?.kind === 'endpoint' ? change.value.aliases : 'no endpoint';
}

test.each([
  [{ hostname: 'zk{{.Task.Slot}}' }, ['zk2']],
  [{ hostname: '{{.Service.Name}}-{{.Node.Hostname}}' }, ['zk-h1']],
  [{ hostname: 'db', domainname: 'example.org' }, ['db', 'db.example.org']],
  [{}, ['cccccccccccc']],
  [{ hostname: '{{.Unknown}}' }, undefined],
])('the endpoint of a starting task with %j has the host names %j', (container, expected) => {
  expect(aliasesOf(taskWith(container))).toEqual(expected);
});

test('no host name is sent for the ingress network or for a stopping task', () => {
  const task = taskWith({ hostname: 'db' });
  expect(aliasesOf(task, { networkId: 'ingress' })).toBeUndefined();
  expect(aliasesOf({ ...task, desiredState: 'shutdown' })).toBeUndefined();
  expect(aliasesOf(task)).toEqual(['db']);
});

test('a service is sent with peer discovery', () => {
  const spec = { name: 'zk', labels: { 'skep.peer-discovery': 'true' }, task: taskWith({}).spec };
  const service = { id: 's1', spec, endpoint: { mode: 'dnsrr', virtualIps: [] } } as unknown as Service;
  expect(toWireService(service, { networkIds: new Set(['front']) })?.hasPeerDiscovery).toBe(true);
});

test('the names of a lost task are sent', () => {
  const status = { state: 'running', atMs: 0, message: '' } as const;
  const task = taskWith({ hostname: 'db' }, { lostAtMs: 1, status });
  expect(aliasesOf(task)).toEqual(['db']);
});
