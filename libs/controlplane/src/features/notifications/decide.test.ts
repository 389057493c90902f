import { expect, test } from 'vitest';

import type { NotificationState } from '@skep/model';

import type { Condition, Evaluation } from './condition-types.ts';
import { HOURLY_MAX, decide, type Notice, type Observations } from './decide.ts';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const START = 1_800_000_000_000;

/** A series of leaders that evaluate every ten seconds and share only the replicated alert state. */
class Leaders {
  nowMs = START;
  notified: NotificationState | undefined;
  observations: Observations = new Map();
  writes = 0;
  readonly sent: Notice[] = [];
  readonly removed = new Set<string>();
  isWanted: (notice: Notice) => boolean = () => true;

  /** Evaluates for a duration. `conditions` gets the time since the start. */
  run(
    forMs: number,
    conditions: (atMs: number) => readonly Condition[],
    unsure: readonly string[] = [],
  ): Notice[] {
    const from = this.sent.length;
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs; this.nowMs += 10 * SECOND) {
      const evaluation: Evaluation = {
        conditions: conditions(this.nowMs - START),
        indeterminate: new Set(unsure),
        subjectOf: (key) => (this.removed.has(key) ? undefined : { kind: 'service', name: nameOf(key) }),
      };
      const { notices, notified, observations } = decide(evaluation, this, this.nowMs, this.isWanted);
      this.observations = observations;
      this.sent.push(...notices);
      if (notified !== undefined) {
        this.notified = notified;
        this.writes += 1;
      }
    }
    return this.sent.slice(from);
  }

  elect(): void {
    this.observations = new Map();
  }
}

const nameOf = (key: string): string => key.split(':')[1] ?? key;
const down = (id: string, more: Partial<Condition> = {}): Condition => ({
  key: `service:${id}`,
  kind: 'service',
  name: id,
  severity: 'error',
  reason: { code: 'service.down', params: { self: id } },
  holdMs: MINUTE,
  ...more,
});
const names = (notices: readonly Notice[]): string[] =>
  notices.map(({ state, items }) => `${state} ${items.map(({ name }) => name).join()}`.trim());

function started(): Leaders {
  const leaders = new Leaders();
  leaders.run(10 * SECOND, () => []);
  return leaders;
}

test('a lasting condition fires once and resolves once', () => {
  const leaders = started();
  expect(leaders.run(50 * SECOND, () => [down('web')])).toEqual([]);
  expect(names(leaders.run(60 * MINUTE, () => [down('web')]))).toEqual(['problem web']);
  expect(leaders.run(MINUTE, () => [])).toEqual([]);
  expect(names(leaders.run(60 * MINUTE, () => []))).toEqual(['over web']);
  expect(leaders.writes).toBe(3);
});

test('a condition that clears within its hold time does not fire', () => {
  const leaders = started();
  leaders.run(40 * SECOND, () => [down('web')]);
  expect(leaders.run(60 * MINUTE, () => [])).toEqual([]);
});

test('groups alerts with one cause into one message, including those that are almost due', () => {
  const leaders = started();
  const conditions = (atMs: number): Condition[] =>
    Array.from({ length: 100 }, (_, index) => down(`s${String(index)}`)).slice(0, 1 + atMs / 250);
  const notices = leaders.run(10 * MINUTE, conditions);
  expect(notices).toHaveLength(1);
  expect(notices[0]?.items).toHaveLength(100);
});

test('sends separate messages for different causes, the most severe first', () => {
  const leaders = started();
  const cause = { code: 'image.notfound', params: {} };
  const notices = leaders.run(2 * MINUTE, () => [
    down('slow', { severity: 'warning' }),
    down('web', { reason: { code: 'service.down', params: {}, cause } }),
    down('api'),
    down('db', { reason: { code: 'service.looping', params: {}, cause } }),
  ]);
  expect(names(notices)).toEqual(['problem web,db', 'problem api', 'problem slow']);
});

test('treats a flapping condition as one alert, and backs off when it returns', () => {
  const leaders = started();
  const quick = (atMs: number) => (Math.floor(atMs / (30 * SECOND)) % 2 === 0 ? [down('web')] : []);
  expect(names(leaders.run(60 * MINUTE, quick))).toEqual(['problem web']);
  leaders.run(10 * MINUTE, () => []);
  const slow = (atMs: number) => (Math.floor(atMs / (5 * MINUTE)) % 2 === 0 ? [down('web')] : []);
  const undamped = 2 * 6;
  expect(leaders.run(60 * MINUTE, slow).length).toBeLessThan(undamped / 2);
});

test('fires again after a lasting increase in severity, but not after a brief one', () => {
  const leaders = started();
  const warning = down('web', { severity: 'warning' });
  leaders.run(5 * MINUTE, () => [warning]);
  expect(leaders.run(30 * SECOND, () => [down('web')])).toEqual([]);
  expect(leaders.run(5 * MINUTE, () => [warning])).toEqual([]);
  expect(names(leaders.run(5 * MINUTE, () => [down('web')]))).toEqual(['problem web']);
  expect(leaders.run(5 * MINUTE, () => [warning])).toEqual([]);
});

test('a new leader does not repeat an alert, and resolves the alerts of its predecessor', () => {
  const leaders = started();
  expect(names(leaders.run(5 * MINUTE, () => [down('web')]))).toEqual(['problem web']);
  for (let change = 0; change < 10; change += 1) {
    leaders.elect();
    expect(leaders.run(90 * SECOND, () => [down('web')])).toEqual([]);
  }
  leaders.elect();
  expect(names(leaders.run(10 * MINUTE, () => []))).toEqual(['over web']);
});

test('sends a one-time event once across leaders, and skips events from before the first evaluation', () => {
  const leaders = new Leaders();
  const done = (id: string): Condition =>
    down(id, { key: `news:done:${id}:1`, kind: 'rollout', severity: 'info', holdMs: 0 });
  expect(leaders.run(MINUTE, () => [done('old')])).toEqual([]);
  expect(names(leaders.run(MINUTE, () => [done('old'), done('web')]))).toEqual(['news web']);
  leaders.elect();
  expect(leaders.run(14 * MINUTE, () => [done('web')])).toEqual([]);
  expect(leaders.run(60 * MINUTE, () => [])).toEqual([]);
});

test('an indeterminate alert stays open, and the alert of a removed object ends without a message', () => {
  const leaders = started();
  leaders.run(5 * MINUTE, () => [down('web')]);
  expect(leaders.run(30 * MINUTE, () => [], ['service:web'])).toEqual([]);
  leaders.removed.add('service:web');
  expect(leaders.run(30 * MINUTE, () => [])).toEqual([]);
});

test('reports the hourly rate limit once, and groups the suppressed messages later', () => {
  const leaders = started();
  const alone = (index: number): Condition =>
    down(`s${String(index)}`, { reason: { code: `cause.${String(index)}`, params: {} }, holdMs: 0 });
  const many = Array.from({ length: 100 }, (_, index) => alone(index));
  const first = leaders.run(30 * MINUTE, () => many);
  expect(first).toHaveLength(HOURLY_MAX + 1);
  expect(first.filter(({ state }) => state === 'held')).toHaveLength(1);
  const well = leaders.run(60 * MINUTE, () => []);
  expect(names(well)).toHaveLength(1);
  expect(well[0]?.items).toHaveLength(HOURLY_MAX);
});

test('reserves part of the hourly rate limit for errors', () => {
  const leaders = started();
  const cause = (index: number) => ({ code: `cause.${String(index)}`, params: {} });
  const warnings = Array.from({ length: 60 }, (_, index) =>
    down(`s${String(index)}`, { severity: 'warning', reason: cause(index), holdMs: 0 }),
  );
  leaders.run(MINUTE, () => warnings);
  expect(names(leaders.run(5 * MINUTE, () => [...warnings, down('db')]))).toEqual(['problem db']);
});

test('an alert that no channel receives uses neither the rate limit nor a Raft entry', () => {
  const leaders = started();
  leaders.isWanted = ({ severity }) => severity === 'error';
  const { writes } = leaders;
  const cause = (index: number) => ({ code: `cause.${String(index)}`, params: {} });
  const many = (severity: 'warning' | 'error') =>
    Array.from({ length: HOURLY_MAX }, (_, index) =>
      down(`${severity}${String(index)}`, { severity, reason: cause(index), holdMs: 0 }),
    );
  expect(leaders.run(10 * MINUTE, () => many('warning'))).toEqual([]);
  expect(leaders.writes).toBe(writes);
  expect(leaders.run(MINUTE, () => [...many('warning'), ...many('error')])).toHaveLength(HOURLY_MAX);
});

test('a silence delays an alert, drops an event, and does not resolve an open alert', () => {
  const leaders = new Leaders();
  const lasting = [down('open'), down('lasting'), down('event', { key: 'news:event', holdMs: 0 })];
  expect(leaders.run(5 * MINUTE, () => [down('open')])).toHaveLength(1);
  const silenced = [...lasting, down('brief')].map((each) => ({ ...each, isSilenced: true }));
  expect(leaders.run(10 * MINUTE, () => silenced)).toEqual([]);
  expect(leaders.run(10 * SECOND, () => lasting)).toMatchObject([
    { state: 'problem', items: [{ name: 'lasting' }] },
  ]);
  expect(leaders.run(4 * MINUTE, () => lasting)).toEqual([]);
});
