import type { StreamOp, StreamServerFrame, StreamTopic } from '@skep/contract';
import { expect, test } from 'vitest';

import { eventToJsonLine, matchesEvent } from '../convert/event-json.ts';
import { SwarmEventTracker } from './event-tracker.ts';

const welcome = (epoch: string): StreamServerFrame => ({ t: 'welcome', epoch }) as StreamServerFrame;

function snap(topic: StreamTopic, rows: readonly Readonly<Record<string, unknown>>[]): StreamServerFrame {
  const cols = [...new Set(rows.flatMap((row) => Object.keys(row)))];
  const values = rows.map((row) => cols.map((column) => row[column] ?? null));
  return { t: 'snap', topic, rev: 1, part: 0, last: true, cols, rows: values };
}

const delta = (...ops: StreamOp[]): StreamServerFrame => ({ t: 'delta', prev: 1, rev: 2, ts: 0, ops });

const service = (version: number, image: string, replicas: number): Readonly<Record<string, unknown>> => ({
  id: 's1',
  version,
  spec: {
    name: 'web',
    labels: { tier: 'front' },
    task: { container: { image } },
    mode: { type: 'replicated', replicas },
  },
});

function createTracker(): SwarmEventTracker {
  const rows = new SwarmEventTracker();
  const first = snap('secrets', [{ id: 'x0', version: 1, spec: {} }]);
  const frames = [
    welcome('a'),
    snap('services', []),
    { ...first, last: false } as StreamServerFrame,
    snap('secrets', [{ id: 'x1', version: 1, spec: {} }]),
  ];
  expect(frames.flatMap((frame) => rows.receive(frame))).toEqual([]);
  return rows;
}

test('emits Docker’s create, update and remove events for a service', () => {
  const rows = createTracker();
  const { spec: scaled } = service(3, 'nginx:2', 5);
  const events = rows.receive(
    delta(
      ['services', '+', 's1', service(2, 'nginx:1', 1)],
      ['services', '~', 's1', { version: 3, spec: scaled }],
      ['services', '~', 's1', { version: 4, updateStatus: { state: 'updating' } }],
      ['services', '~', 's1', { version: 5, updateStatus: { state: 'completed' } }],
      ['services', '~', 's1', { version: 6, pendingDelete: true }],
      // The last task has stopped. Users have already seen the service as removed.
      ['services', '-', 's1'],
    ),
  );
  expect(events.map(({ kind, action, attributes }) => [kind, action, attributes])).toEqual([
    ['service', 'create', { name: 'web' }],
    [
      'service',
      'update',
      {
        name: 'web',
        'image.new': 'nginx:2',
        'image.old': 'nginx:1',
        'replicas.new': '5',
        'replicas.old': '1',
      },
    ],
    ['service', 'update', { name: 'web', 'updatestate.new': 'updating' }],
    ['service', 'update', { name: 'web', 'updatestate.new': 'completed', 'updatestate.old': 'updating' }],
    ['service', 'remove', { name: 'web' }],
  ]);
  expect(events.every(({ scope, actorId }) => scope === 'swarm' && actorId === 's1')).toBe(true);
});

test('names a node by its hostname and reports its changed attributes', () => {
  const rows = createTracker();
  const node = {
    id: 'n1',
    version: 1,
    spec: { role: 'worker', availability: 'active' },
    description: { hostname: 'h1' },
    status: { state: 'ready' },
  };
  rows.receive(delta(['nodes', '+', 'n1', node]));
  const drained = { version: 2, spec: { role: 'worker', availability: 'drain' }, status: { state: 'down' } };
  expect(rows.receive(delta(['nodes', '~', 'n1', drained]))).toEqual([
    {
      kind: 'node',
      action: 'update',
      actorId: 'n1',
      scope: 'swarm',
      attributes: {
        name: 'h1',
        'availability.new': 'drain',
        'availability.old': 'active',
        'state.new': 'down',
        'state.old': 'ready',
      },
    },
  ]);
});

test('emits missed events from the snapshot after a gap, but none for a new cluster epoch', () => {
  const rows = createTracker();
  const secrets = [{ id: 'x2', version: 7, spec: { name: 'new' } }];
  const missed = [welcome('a'), snap('secrets', secrets)].flatMap((frame) => rows.receive(frame));
  expect(missed.map(({ action, actorId }) => [action, actorId])).toEqual([
    ['create', 'x2'],
    ['remove', 'x0'],
    ['remove', 'x1'],
  ]);
  expect([welcome('b'), snap('secrets', [])].flatMap((frame) => rows.receive(frame))).toEqual([]);
});

test('filters match swarm events', () => {
  const [event] = createTracker().receive(delta(['services', '+', 's1', service(2, 'nginx:1', 1)]));
  const timedEvent = { ...(event as NonNullable<typeof event>), timeMs: 1000, timeNano: 1_000_000_001n };
  const container = {
    kind: 'container' as const,
    action: 'start',
    actorId: 'c1',
    attributes: { name: 'web' },
    timeMs: 1000,
    timeNano: 1_000_000_002n,
  };
  const matches = (key: string, value: string): boolean[] =>
    [timedEvent, container].map((candidate) => matchesEvent(candidate, new Map([[key, [value]]])));
  expect(matches('type', 'service')).toEqual([true, false]);
  expect(matches('scope', 'swarm')).toEqual([true, false]);
  expect(matches('scope', 'local')).toEqual([false, true]);
  expect(matches('service', 'web')).toEqual([true, false]);
  expect(matches('service', 's1')).toEqual([true, false]);
  expect(matches('service', 'other')).toEqual([false, false]);
  // A name prefix matches, for example all services of a stack.
  expect(matches('service', 'we')).toEqual([true, false]);
  expect(matches('node', 'web')).toEqual([false, false]);
  expect(matches('event', 'create')).toEqual([true, false]);
  expect(matches('label', 'tier=front')).toEqual([true, false]);
  expect(matches('label', 'tier=back')).toEqual([false, false]);
  expect(JSON.parse(eventToJsonLine(timedEvent))).toMatchObject({
    Type: 'service',
    Action: 'create',
    Actor: { ID: 's1', Attributes: { name: 'web' } },
    scope: 'swarm',
  });
  expect(eventToJsonLine(timedEvent)).not.toContain('tier');
});

test.each([
  ['registry.example:5000/team/web:1', 'registry.example:5000/team/web'],
  ['docker.io/library/busybox:1.36', 'busybox'],
  ['busybox', 'busybox'],
])('the image filter matches %s without its tag', (image, repository) => {
  const event = { kind: 'container', action: 'start', actorId: 'c1', timeMs: 1, timeNano: 1n } as const;
  const matches = (value: string): boolean =>
    matchesEvent({ ...event, attributes: { image } }, new Map([['image', [value]]]));
  expect([matches(image), matches(repository), matches('other')]).toEqual([true, true, false]);
});
