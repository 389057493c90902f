import { hash } from 'node:crypto';

import { SESSION_LEVEL } from '@skep/model';
import { AssignmentsAssembler, ManagerMessage, decodeFrame, type Assignments } from '@skep/wire';
import { expect, test, vi } from 'vitest';

import { HIGH_WATER_BYTES, type Channel } from '../../../transport/channel.ts';
import { AssignmentFeeds } from '../assignments/assignment-feed.ts';
import { ChangeCache } from '../assignments/change-cache.ts';
import { SampleState } from '../testing/sample-state.ts';
import { AgentSession } from './agent-session.ts';

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

/** A session of node n2 whose agent reads only in `drain`. */
function connect(cluster: SampleState) {
  const link = { queuedBytes: 0, queuedBytesMax: 0, frameBytesMax: 0, totalBytes: 0 };
  const messages: ManagerMessage[] = [];
  const send = (frame: Uint8Array): boolean => {
    messages.push(decodeFrame(ManagerMessage, frame));
    link.totalBytes += frame.length;
    link.queuedBytes += frame.length;
    link.queuedBytesMax = Math.max(link.queuedBytesMax, link.queuedBytes);
    link.frameBytesMax = Math.max(link.frameBytesMax, frame.length);
    return link.queuedBytes <= HIGH_WATER_BYTES;
  };
  const channel = { isOpen: true, send } as Channel;
  const session = new AgentSession({
    channel,
    nodeId: 'n2',
    sessionId: 's',
    epoch: 1,
    certificateRole: 'worker',
    level: SESSION_LEVEL,
  });
  const feeds = new AssignmentFeeds();
  const flush = (): void => {
    while (!session.flush(cluster.assignments, feeds)) {
      // The feed is built in steps.
    }
  };
  const drain = (): Assignments[] => {
    do {
      link.queuedBytes = 0;
      session.unblock();
      flush();
    } while (link.queuedBytes > 0);
    const assembler = new AssignmentsAssembler();
    return messages
      .map((message) => (message.t === 'assignmentsPart' ? assembler.add(message) : message))
      .filter((message) => message?.t === 'assignments');
  };
  return { session, link, messages, flush, drain };
}

/** Each service has 32 routes, and all share a secret with 1,000 users. */
function withSharedUsers(services: number): SampleState {
  const cluster = new SampleState();
  cluster.apply({ kind: 'node', index: 1, value: 0 });
  const data = new TextEncoder().encode(
    range(1000)
      .map((user) => `${String(user)}:password\n`)
      .join(''),
  );
  cluster.put('secret', { id: 'secret1', spec: { name: 's' }, data });
  range(services).forEach((index) => cluster.apply({ kind: 'service', index, value: 1 }));
  for (const { id, spec } of cluster.view.list('service')) {
    const routeLabels = Object.fromEntries(
      range(32)
        .map(String)
        .flatMap((route) => [
          [`skep.domain-r${route}`, `${id}.test/${route}`],
          [`skep.domain-r${route}.basic-auth`, 's'],
        ]),
    );
    cluster.run((tx) => tx.patch('service', id, { spec: { ...spec, labels: routeLabels } }));
  }
  return cluster;
}

const routesIn = (updates: readonly Assignments[]) =>
  updates
    .flatMap(({ changes }) => changes)
    .flatMap((change) => (change.op === 'put' && change.kind === 'routes' ? change.value.routes : []));

test('users that 960 routes share are sent once', () => {
  const { link, drain } = connect(withSharedUsers(30));
  const updates = drain();
  expect(link.totalBytes).toBeLessThan(400_000);
  expect(routesIn(updates).map(({ usersId }) => usersId)).toEqual(range(960).map(() => 'secret1'));
  expect(updates[0]?.changes.filter(({ kind }) => kind === 'users')).toMatchObject([
    {
      id: 'secret1',
      value: { digests: range(1000).map((user) => hash('sha256', `${String(user)}:password`)) },
    },
  ]);
});

test('tasks with large specs are encoded as the agent reads them, and arrive as one update', () => {
  const cluster = new SampleState();
  range(80).forEach((index) => cluster.apply({ kind: 'task', index, value: 1 }));
  const spec = { container: { image: 'busybox', env: [`A=${'x'.repeat(100_000)}`] } };
  cluster.view.list('task').forEach((task) => cluster.put('task', { ...task, spec }));
  const { session, link, flush, drain } = connect(cluster);
  const encode = vi.spyOn(ChangeCache.prototype, 'encode');
  flush();
  expect(encode.mock.calls.filter(([{ kind }]) => kind === 'task')).toHaveLength(11);
  cluster.run((tx) => tx.remove('task', 'task79'));
  session.enqueue({ kind: 'task', id: 'task79' });
  expect(drain().map(({ changes }) => changes.filter(({ kind }) => kind === 'task').length)).toEqual([80, 1]);
  expect(link.frameBytesMax).toBeLessThan(66_000);
  expect(link.queuedBytesMax).toBeLessThan(HIGH_WATER_BYTES + 66_000);
});

test('acknowledgements and assignments overtake the data of many streams', () => {
  const { session, link, messages, drain } = connect(new SampleState());
  range(100).forEach(() =>
    session.streams.open({ kind: 'loadImage' }).send({ data: new Uint8Array(65_536) }),
  );
  session.ackHeartbeat();
  drain();
  const types = messages.map(({ t }) => t).filter((type) => type !== 'open');
  expect([types.indexOf('heartbeatAck'), types.indexOf('assignments'), types.length]).toEqual([16, 33, 102]);
  expect(link.queuedBytesMax).toBeLessThan(HIGH_WATER_BYTES + 66_000);
});

test('stream data that delays the heartbeats of an agent is acknowledged instead', () => {
  const { session, messages } = connect(new SampleState());
  range(100).forEach((tick) => session.receiveStreamPart({ t: 'stream', streamId: 1 }, 10 * tick));
  expect(messages).toEqual(range(4).map(() => ({ t: 'heartbeatAck' })));
});
