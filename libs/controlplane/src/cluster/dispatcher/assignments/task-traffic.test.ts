import { type Service, type ServiceSpec, type Task } from '@skep/model';
import { expect, test } from 'vitest';

import { aCluster } from '../../loops/testing/mini-cluster.ts';
import { SampleState } from '../testing/sample-state.ts';
import { ChangeCache } from './change-cache.ts';
import { endpointTrafficOf, portCheckOf } from './task-traffic.ts';
import { toWireService } from './wire-objects.ts';

const meta = { id: 'a', version: 1, createdAtMs: 0, updatedAtMs: 0 };
const ports = [{ protocol: 'tcp', targetPort: 81, publishedPort: 8080, publishMode: 'ingress' } as const];
const specOf = (name: string): ServiceSpec => ({
  name: 'web',
  labels: { 'skep.domain': `${name}.test`, 'skep.domain.port': '80' },
  task: {
    container: { image: name },
    networks: [
      { target: name, aliases: ['web'] },
      { target: 'both', aliases: [name] },
    ],
  },
  mode: { type: 'replicated', replicas: 1 },
  endpoint: { ports },
});
const spec = specOf('new');
const service: Service = {
  ...meta,
  spec,
  specVersion: 2,
  lastGood: { spec: specOf('old'), specVersion: 1 },
  endpoint: { mode: 'vip', ports, virtualIps: [] },
};
const task: Task = {
  ...meta,
  serviceId: 'a',
  serviceName: 'web',
  slot: 1,
  nodeId: 'n1',
  spec: spec.task,
  specVersion: 2,
  desiredState: 'running',
  status: {
    state: 'starting',
    atMs: 0,
    message: '',
    reason: { code: 'start.listen' },
    ports: { listening: [] },
  },
  networks: [{ networkId: 'ingress', addresses: ['10.0.0.2/24'] }],
  expectedPorts: [81],
};

test.each<[string, Partial<Service>, number[]]>([
  ['an update', {}, [80, 81]],
  ['a restart', { lastGood: undefined }, [80]],
  ['a rollback', { updateStatus: { state: 'rollback_started', startedAtMs: 0, message: '' } }, [80]],
  ['an opt-out', { spec: { ...spec, labels: { ...spec.labels, 'skep.port-readiness': 'false' } } }, []],
])('the required ports in %s', (_, change, required) => {
  expect(portCheckOf(task, { ...service, ...change }, { portReadiness: true })?.required).toEqual(required);
  expect(portCheckOf(task, { ...service, ...change }, { portReadiness: false })).toBeUndefined();
});

test('the networks and aliases of the last good revision stay', () => {
  const node = { networkIds: new Set(['old', 'both']) };
  expect(toWireService(service, node)?.aliases).toEqual([
    { networkId: 'both', names: ['new', 'old'] },
    { networkId: 'old', names: ['web'] },
  ]);
});

test('an agent receives the fields for port readiness', () => {
  const cluster = new SampleState();
  cluster.apply({ kind: 'node', index: 0, value: 0 });
  cluster.put('cluster', { ...aCluster(), portReadiness: true });
  ['new', 'both'].forEach((id) => cluster.put('network', { id, spec: { name: id } }));
  cluster.put('service', service);
  cluster.put('task', task);
  const fields = ['portCheck', 'targets', 'isAwaitingPort', 'ranks', 'retriesRequests', 'listening'];
  const text = JSON.stringify(cluster.assignmentsOf('n1'));
  expect([...fields, 'expectedPorts'].filter((field) => text.includes(`"${field}"`))).toEqual(fields);
});

const RUNNING = { state: 'running', atMs: 0, message: '' } as const;
const LOST = { lostAtMs: 1 } as const;

test.each<[string, Partial<Task>, string[]]>([
  ['is ready', { status: { ...RUNNING, readiness: 'ready' } }, ['isServing']],
  ['fails it', { status: { ...RUNNING, readiness: 'failing' } }, []],
  ['is a standby', { status: { ...RUNNING, readiness: 'standby' } }, []],
  ['has no result', { status: RUNNING }, []],
  ['waits for its port', {}, []],
  ['was ready when it was lost', { ...LOST, status: { ...RUNNING, readiness: 'ready' } }, ['isLost']],
  ['was a standby when it was lost', { ...LOST, status: { ...RUNNING, readiness: 'standby' } }, []],
])('the claims to traffic of a task with a readiness check that %s', (_, change, claims) => {
  const checked = { ...task, labels: { 'skep.readiness.command': 'ready' }, ...change };
  const context = { networkId: 'ingress', node: undefined, service };
  const text = JSON.stringify(new ChangeCache().endpoint('e', checked, context)?.change);
  expect(
    ['isServing', 'isLost', 'isAwaitingPort'].filter((field) => text.includes(`"${field}":true`)),
  ).toEqual(claims);
});

test.each([true, false])('a task keeps proxy-protocol=%s of its revision during an update', (wasOn) => {
  const revision = (name: string, isOn: boolean) => ({
    ...specOf(name),
    labels: {
      ...spec.labels,
      'skep.domain.protocol': 'passthrough',
      'skep.domain.proxy-protocol': String(isOn),
    },
  });
  const old = revision('old', wasOn);
  const updating = { ...service, spec: revision('new', !wasOn), lastGood: { spec: old, specVersion: 1 } };
  const running: Task = {
    ...task,
    spec: old.task,
    specVersion: 1,
    status: { state: 'running', atMs: 0, message: '' },
  };
  expect(endpointTrafficOf(running, updating, 'ingress')?.targets).toEqual({
    'route/': { port: 80, protocol: 'passthrough', proxyProtocol: wasOn || undefined, isFallback: false },
  });
});
