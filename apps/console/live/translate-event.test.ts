import { expect, test } from 'vitest';

import { fr } from '@skep/reasons/fr';

import { groupEvents } from './group-events.ts';
import type { EventRow } from './rows.ts';
import { normalizeEvent, translateEvent } from './translate-event.ts';

const event = (target: EventRow['target'], message: string): EventRow => ({
  id: '1',
  logIndex: 1,
  seq: 0,
  atMs: 0,
  action: 'rollout.completed',
  severity: 'info',
  target,
  message,
});
const normalize = (input: EventRow) => normalizeEvent(input, (id) => (id === 'n5' ? 'worker-5' : undefined));

test("replaces a node ID with the node's name", () => {
  expect(normalize(event({ kind: 'node', id: 'n5' }, 'Node n5 is down: heartbeat failure'))).toMatchObject({
    message: 'Node worker-5 is down: heartbeat failure',
    target: { name: 'worker-5' },
  });
  const gone = event({ kind: 'node', id: 'n6' }, 'Node n6 is down: heartbeat failure');
  expect(normalize(gone)).toEqual(gone);
});

test('prefixes a rollout event with its service, so that services are not grouped together', () => {
  const input = ['web', 'api'].map((name) =>
    normalize(event({ kind: 'service', id: `${name}-id`, name }, 'update completed')),
  );
  expect(groupEvents(input).map(({ event: { message } }) => message)).toEqual([
    'web: update completed',
    'api: update completed',
  ]);
});

test('leaves a message that already names its target unchanged', () => {
  const input = event({ kind: 'task', id: 't1', name: 'web' }, 'web.1: task: non-zero exit (1)');
  expect(normalize(input)).toEqual(input);
});

test('removes the user: prefix from principals', () => {
  const stored = event({ kind: 'service', id: 's1', name: 'web' }, 'service web was created by user:ann');
  expect(normalize(stored).message).toBe('service web was created by ann');
  const other = event({ kind: 'service', id: 's1', name: 'web' }, 'service web was removed by token:ci');
  expect(normalize(other).message).toBe('service web was removed by token:ci');
});

test('translates an event, and falls back to the message if it has no attributes', () => {
  const reader = { texts: fr, time: String };
  const stored = event({ kind: 'service', id: 's1', name: 'web' }, 'service web was updated by user:ann');
  const old = { ...stored, action: 'service.updated' };
  const translate = (row: EventRow) => translateEvent(row, () => undefined, reader).message;
  expect(translate({ ...old, attributes: { by: 'user:ann' } })).toBe('ann a modifié le service web.');
  expect(translate(old)).toBe('service web was updated by ann');
});
