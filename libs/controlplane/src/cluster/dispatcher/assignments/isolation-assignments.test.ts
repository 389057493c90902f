import { expect, test } from 'vitest';

import { SampleState } from '../testing/sample-state.ts';

/** Returns a cluster with one service that has a domain and a mesh port, and its task on n3. */
function clusterWith(name: string, labels: Record<string, string> = {}): SampleState {
  const cluster = new SampleState();
  cluster.apply({ kind: 'network', index: 0, value: 1 });
  cluster.apply({ kind: 'node', index: 2, value: 0 });
  cluster.apply({ kind: 'cluster', index: 0, value: 1, isGone: true });
  cluster.apply({ kind: 'service', index: 1, value: 1 });
  cluster.apply({ kind: 'task', index: 1, value: 17 });
  if (name.includes('--')) {
    cluster.put('project', { id: 'red', name: 'red' });
  }
  const service = cluster.view.get('service', 'service1')!;
  cluster.put('service', {
    ...service,
    spec: { ...service.spec, name, labels: { ...service.spec.labels, ...labels } },
  });
  cluster.put('task', { ...cluster.view.get('task', 'task1')!, serviceName: name });
  return cluster;
}

function sentTo(cluster: SampleState): string[] {
  const related = new Set(['isolation', 'policy', 'routes', 'endpoint', 'task']);
  return cluster.assignmentsOf('n3').flatMap((change) => {
    const hasMesh = change.op === 'put' && change.kind === 'service' && change.value.ingressPorts.length > 0;
    return hasMesh ? 'mesh' : related.has(change.kind) ? change.kind : [];
  });
}

test('a cluster without projects and policies sends nothing about isolation', () => {
  expect(sentTo(clusterWith('web'))).toEqual(['routes', 'mesh', 'endpoint', 'task']);
});

test("the isolation settings arrive before a project's service and its task", () => {
  const cluster = clusterWith('red--web');
  expect(sentTo(cluster)).toEqual(['isolation', 'routes', 'mesh', 'endpoint', 'task']);
});

test('a policy arrives before its task', () => {
  const cluster = clusterWith('web', { 'skep.network.allow-to': 'none' });
  expect(sentTo(cluster)).toEqual(['policy', 'isolation', 'routes', 'mesh', 'endpoint', 'task']);
});

test('a quarantine overrides the destinations that the spec allows', () => {
  const cluster = clusterWith('web', { 'skep.network.allow-to': '*:443', 'skep.network.node-ports': '22' });
  cluster.put('service', { ...cluster.view.get('service', 'service1')!, isQuarantined: true });
  expect(cluster.assignmentsOf('n3').find(({ kind }) => kind === 'policy')).toMatchObject({
    value: { allowTo: [], nodePorts: [], isQuarantined: true },
  });
});
