import { expect, test } from 'vitest';

import type { NodeRow, ServiceRow, TaskRow } from '../../live/rows.ts';
import { affectsPlacement, labelCommand, labelEffect, parseLabel } from './label-effect.ts';

const node = (id: string, labels: Readonly<Record<string, string>>, overrides: object = {}) =>
  ({
    id,
    spec: { role: 'worker', availability: 'active', labels, ...overrides },
    status: { state: 'ready', addr: '10.0.0.1' },
  }) as unknown as NodeRow;
const service = (name: string, constraints: readonly string[], type = 'replicated') =>
  ({
    id: name,
    spec: { name, mode: { type, replicas: 1 }, task: { container: {}, placement: { constraints } } },
  }) as unknown as ServiceRow;
const task = (serviceId: string, nodeId?: string, state = 'running', desiredState = 'running') =>
  ({
    serviceId,
    desiredState,
    status: { state },
    ...(nodeId === undefined ? {} : { nodeId }),
  }) as unknown as TaskRow;

const target = node('n1', { zone: 'east', disk: 'ssd' });
const cluster = {
  nodes: [target, node('n2', { zone: 'west', disk: 'ssd' }), node('n3', {}, { availability: 'drain' })],
  services: [
    service('anywhere', []),
    service('db', ['node.labels.disk==ssd']),
    service('east', ['node.labels.zone == east']),
    service('west', ['node.labels.zone==west', 'node.role==worker']),
    service('agent', ['node.labels.zone!=east'], 'global'),
  ],
  tasks: [
    task('anywhere', 'n1'),
    task('db', 'n1'),
    task('db', 'n1', 'failed'),
    task('east', 'n1'),
    task('east', 'n1', 'running', 'shutdown'),
    task('west', undefined, 'pending'),
    task('west', undefined, 'pending'),
    task('west', 'n2'),
  ],
};

test('lists the services that a label change admits and evicts, with their task counts', () => {
  expect(labelEffect(target, { zone: 'west' }, cluster)).toEqual({
    admitted: [
      { name: 'west', tasks: 2, isGlobal: false, hasOthers: true },
      { name: 'agent', tasks: 1, isGlobal: true, hasOthers: true },
    ],
    evicted: [{ name: 'east', tasks: 1, isGlobal: false, hasOthers: false }],
  });
});

test('removing a label evicts the services that require it', () => {
  expect(labelEffect(target, { disk: null }, cluster)).toEqual({
    admitted: [],
    evicted: [{ name: 'db', tasks: 1, isGlobal: false, hasOthers: true }],
  });
});

test('starts no tasks on a drained node', () => {
  const drained = { ...target, spec: { ...target.spec, availability: 'drain' as const } };
  const { admitted } = labelEffect(drained, { zone: 'west' }, cluster);
  expect(admitted.map(({ tasks }) => tasks)).toEqual([0, 0]);
});

test('a label that no constraint uses has no effect', () => {
  expect(affectsPlacement(target, { rack: '4' }, cluster.services)).toBe(false);
  expect(affectsPlacement(target, { zone: 'east' }, cluster.services)).toBe(false);
  expect(affectsPlacement(target, { zone: null }, cluster.services)).toBe(true);
  expect(labelEffect(target, { rack: '4' }, cluster)).toEqual({ admitted: [], evicted: [] });
});

test.each([
  ['zone=east', { zone: 'east' }],
  [' ssd ', { ssd: '' }],
  ['a = b=c ', { a: 'b=c' }],
  [' =x', undefined],
  ['', undefined],
])('parses the label %j', (text, label) => {
  expect(parseLabel(text)).toEqual(label);
});

test('builds the equivalent command with shell quoting', () => {
  expect(labelCommand('worker-1', { zone: 'east', disk: null })).toBe(
    'swarm node update --label-add zone=east --label-rm disk worker-1',
  );
  expect(labelCommand('worker-1', { owner: "$(id) o'neil" })).toBe(
    String.raw`swarm node update --label-add 'owner=$(id) o'\''neil' worker-1`,
  );
});
