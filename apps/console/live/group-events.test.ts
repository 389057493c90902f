import { expect, test } from 'vitest';

import { groupEvents } from './group-events.ts';
import type { EventRow } from './rows.ts';

const MINUTE_MS = 60_000;
let seq = 0;

/** Builds an event at a time in minutes. */
function event(minute: number, message: string, more: Partial<EventRow> = {}): EventRow {
  seq += 1;
  return {
    id: `1.${String(seq)}`,
    logIndex: 1,
    seq,
    atMs: minute * MINUTE_MS,
    action: 'task.failed',
    severity: 'warning',
    target: { kind: 'task', id: `task-${String(seq)}`, name: message.split(/[.:]/)[0] ?? '' },
    message,
    ...more,
  };
}

const service = (name: string) => ({
  action: 'service.updated',
  target: { kind: 'service', id: name, name },
});
const node = (id: string) => ({ action: 'node.down', target: { kind: 'node', id, name: id } });

function summarize(events: readonly EventRow[]): string[] {
  return groupEvents(events).map((group) => `${group.message} ×${String(group.events.length)}`);
}

test('groups interleaved repeats into one line each', () => {
  const loop = (minute: number) => [
    event(minute, 'web.1: exit code 1'),
    event(minute, 'api.1: no such image'),
    event(minute, 'web.2: exit code 1'),
  ];
  const all = [...loop(9), ...loop(8), event(7, 'h1 is down', node('h1')), ...loop(6)];
  expect(summarize(all)).toEqual(['web: exit code 1 ×6', 'api.1: no such image ×3', 'h1 is down ×1']);
  const [web] = groupEvents(all);
  expect([web?.event, web?.events.at(-1)?.atMs]).toEqual([all[0], 6 * MINUTE_MS]);
});

test('separates events by exit code, action and node', () => {
  expect(
    summarize([
      event(3, 'web.1: exit code 1'),
      event(3, 'web.1: exit code 137'),
      event(3, 'web.1: exit code 1', { action: 'task.rejected' }),
      event(2, 'a node is down', node('h1')),
      event(2, 'a node is down', node('h2')),
    ]),
  ).toHaveLength(5);
});

test.each([
  ['ids', 'task 4l2yo0ycn3b6vsvfzqvwwpxvr is gone', 'task 7kq0fh2rmzvzq5ykkw3r2d1ba is gone'],
  ['digests', 'sha256:0123456789abcdef is damaged', 'sha256:fedcba9876543210 is damaged'],
  ['times', 'silent since 21:45:03', 'silent since 21:44'],
  ['dates', 'ends 2026-12-21T21:45:03.123Z', 'ends 2026-12-20T01:02:03Z'],
  ['durations', 'no answer within 2m3s', 'no answer within 900 ms'],
])('ignores differences in %s', (_, newer, older) => {
  const of = { target: { kind: 'task', name: 'web' } };
  expect(summarize([event(2, newer, of), event(1, older, of)])).toEqual([`${newer} ×2`]);
});

test('separates failures before and after a service update', () => {
  const failed = (minute: number) => event(minute, 'web.1: exit code 1');
  const changed = (minute: number) => event(minute, 'ann changed web', service('web'));
  expect(summarize([failed(5), failed(4), changed(3), failed(2), changed(1), failed(0)])).toEqual([
    'web.1: exit code 1 ×2',
    'ann changed web ×1',
    'web.1: exit code 1 ×1',
    'ann changed web ×1',
    'web.1: exit code 1 ×1',
  ]);
  expect(summarize([failed(5), event(4, 'ann changed api', service('api')), failed(3)])).toHaveLength(2);
});

test.each<Partial<EventRow>>([
  ...[
    'service.updated',
    'stack.deployed',
    'stack.gitFailed',
    'deployment.failed',
    'rollout.paused',
    'node.drain',
    'node.failover',
    'task.moved',
    'volume.restored',
    'action.of-a-later-version',
  ].map((action) => ({ action })),
  { action: 'node.down', attributes: { by: 'user:ann' } },
])('never merges %j', (more) => {
  const of = { ...service('web'), ...more };
  const groups = groupEvents([event(2, 'web changed', of), event(1, 'web changed', of)]);
  expect(new Set(groups.map(({ key }) => key)).size).toBe(2);
});

test('starts a new group with a new key after a long gap', () => {
  const groups = groupEvents([event(60, 'web.1: no'), event(50, 'web.1: no'), event(10, 'web.1: no')]);
  expect(groups.map(({ events }) => events.length)).toEqual([2, 1]);
  expect(new Set(groups.map(({ key }) => key)).size).toBe(2);
});

test("keeps a group's key when more events join it", () => {
  const before = [event(2, 'web.1: no'), event(1, 'web.2: no')];
  const keys = [before, [event(3, 'web.3: no'), ...before]].map((events) => groupEvents(events)[0]?.key);
  expect(keys[0]).toBe(keys[1]);
});

test('returns no groups for no events', () => {
  expect(groupEvents([])).toEqual([]);
});
