import { expect, test } from 'vitest';

import type { EventRecord, Service } from '@skep/model';

import { readerFor } from '../../cluster/audit/utc-reader.ts';
import type { ControlPlane } from '../../manager/api/control-plane-api.ts';
import { decide, type AlertState } from './decide.ts';
import { renderMessage, type Message } from './message.ts';
import { EVENT_MAX_AGE_MS } from './one-time-events.ts';
import { conditionsOf, stateOf, type Objects } from './testing/conditions-of.ts';
import { VolumeEvents } from './volume-events.ts';

const START = 1_800_000_000_000;
const meta = { version: 1, createdAtMs: START, updatedAtMs: START };
const db: Service = {
  ...meta,
  id: 'db',
  specVersion: 1,
  spec: {
    name: 'shop_db',
    labels: { 'com.docker.stack.namespace': 'shop' },
    task: { container: { image: 'db' } },
    mode: { type: 'replicated', replicas: 1 },
  },
};

/** The messages of the first 20 minutes, each with the seconds after which it is sent. */
function messages(
  objectsAt: (nowMs: number) => Objects,
  events?: VolumeEvents,
): (Message & { afterS: number })[] {
  let memory: AlertState = { notified: { things: {}, sentMs: [] }, observations: new Map() };
  return Array.from({ length: 120 }, (_, tick) => tick * 10).flatMap((afterS) => {
    const nowMs = START + afterS * 1000;
    const {
      notices,
      notified = memory.notified,
      observations,
    } = decide(
      conditionsOf(stateOf(objectsAt(nowMs), START), nowMs, {}, events?.recent(nowMs)),
      memory,
      nowMs,
    );
    memory = { notified, observations };
    const envelope = { id: '', atMs: nowMs, cluster: '' };
    return notices.map((notice) => ({ ...renderMessage(notice, envelope, readerFor('en')), afterS }));
  });
}

function whileWaiting(code: string, service = db): ReturnType<typeof messages> {
  const reason = { code, params: { volume: 'shop_data', node: 'h3' } };
  const task = {
    ...meta,
    id: 't',
    serviceId: 'db',
    serviceName: 'shop_db',
    slot: 1,
    spec: db.spec.task,
    specVersion: 1,
    desiredState: 'running',
    networks: [],
    status: { state: 'pending', atMs: START, message: '', reason },
  };
  return messages(() => ({ service: [service], task: [task] }));
}

test.each<[string, Service]>([
  ['', db],
  [
    ', also during an update',
    { ...db, updateStatus: { state: 'updating', startedAtMs: START, message: '' } },
  ],
])('a service whose volume is on a lost node is reported after 1 minute%s', (_title, service) => {
  expect(whileWaiting('sched.volumeNodeDown', service)).toMatchObject([
    {
      afterS: 60,
      severity: 'error',
      title: 'shop_db: Down, 0 of 1 running. Volume shop_data is on h3, which is down.',
      command: 'swarm recover h3',
    },
  ]);
});

test('missing data is reported at once, even without a task, and resolved when it is back', () => {
  const container = { image: 'db', mounts: [{ type: 'volume', source: 'shop_data', target: '/d' }] };
  const service = {
    ...db,
    spec: { ...db.spec, task: { container }, mode: { type: 'replicated', replicas: 0 } },
  };
  const copy = {
    id: 'n/shop_data',
    name: 'shop_data',
    nodeId: 'n',
    nodeName: 'h3',
    users: [{ service: 'shop_db', slot: 1 }],
  };
  const sent = messages((nowMs) => {
    const observed = nowMs < START + 300_000 ? { storage: 'local', missing: 'empty' } : { storage: 'local' };
    return { service: [service], volume: [{ ...copy, observed }] };
  });
  expect(sent).toMatchObject([
    { severity: 'error', title: 'shop_db: Volume shop_data on h3 had data, but is empty.' },
    { state: 'over' },
  ]);
  expect(sent[0]?.afterS).toBeLessThan(30);
});

test('a move is reported only when it keeps the service stopped for more than 15 minutes', () => {
  expect(whileWaiting('sched.volumeMoving').map(({ afterS }) => afterS)).toEqual([17 * 60]);
});

test('a failover, a promotion and a failed move are reported once, and a cancelled move is not', () => {
  const event = { type: 'event', atMs: START, message: '' } as const;
  const move = { ...event, action: 'volume.move-failed', target: { kind: 'volume', name: 'shop_data' } };
  const records: EventRecord[] = [
    {
      ...event,
      action: 'volume.failover',
      severity: 'error',
      target: { kind: 'service', name: 'shop_db' },
      attributes: { volume: 'shop_data', from: 'h3', node: 'h1' },
    },
    { ...move, severity: 'error', attributes: { node: 'h2', why: 'no space left' } },
    { ...move, severity: 'info', attributes: { node: 'h2', why: 'cancelled by a user' } },
    {
      ...move,
      action: 'volume.promoted',
      severity: 'warning',
      attributes: { node: 'h2', from: 'h3', stateAt: '10:00' },
    },
  ];
  const history = records.map((record, seq) => ({ id: '', logIndex: 7, seq, record }));
  const entries = [{ logIndex: 7, entryId: '', events: [], history }];
  const watch: ControlPlane['watch'] = () => ({
    poll: () => ({ type: 'entries', entries: entries.splice(0) }),
    close: () => undefined,
  });
  const events = new VolumeEvents({ watch });
  events.start();
  // A follower is elected.
  events.stop();
  entries.length = 0;
  events.start();
  const volume = [{ id: 'v', nodeId: '', name: 'shop_data', users: [{ service: 'shop_db', slot: 1 }] }];
  const sent = messages(() => ({ service: [{ ...db, stopped: {} }], volume }), events);
  expect(sent).toMatchObject([
    {
      afterS: 0,
      title: 'shop_db: Started on h1 without the data of volume shop_data, which is on h3.',
      objects: [{ stack: 'shop' }],
    },
    { title: 'shop_db: The move of volume shop_data to h2 failed: no space left' },
    {
      title:
        'shop_db: Volume shop_data failed over from h3 to h2 with the state of 10:00. Later writes are not in it.',
    },
  ]);
  expect(events.recent(START + EVENT_MAX_AGE_MS + 1)).toEqual([]);
});
