import { expect, test } from 'vitest';

import { decodeFrame, encodeFrame } from './frame.ts';
import { AgentMessage } from './session.ts';
import { TASK_METRICS, packMetrics, unpackMetrics } from './usage.ts';

const rows = [{ first: 1.5, second: 2 ** 52 }, { second: 0 }, {}];
const NAMES = ['first', 'second'] as const;

test('metrics round-trip, and missing ones stay missing', () => {
  const bytes = packMetrics(NAMES, rows);
  expect(rows.map((_, index) => unpackMetrics(NAMES, bytes, { index, count: rows.length }))).toEqual(rows);
});

test('a reader with fewer or more metric names decodes the common ones', () => {
  const bytes = packMetrics(NAMES, rows);
  expect(unpackMetrics(['first'], bytes, { index: 0, count: 3 })).toEqual({ first: 1.5 });
  expect(unpackMetrics(['first', 'second', 'third'], bytes, { index: 1, count: 3 })).toEqual({ second: 0 });
});

test.each([
  ['an empty buffer', new Uint8Array()],
  ['a truncated number', new Uint8Array(11)],
  ['negative or infinite numbers', packMetrics(NAMES, [{ first: -1, second: Number.POSITIVE_INFINITY }])],
])('decodes no value from %s', (_, bytes) => {
  expect(unpackMetrics(NAMES, bytes).second).toBeUndefined();
});

test('a report of 100 tasks is below 12 KB', () => {
  const taskIds = Array.from({ length: 100 }, (_, index) => String(index).padStart(25, 'a'));
  const metrics = taskIds.map(() => Object.fromEntries(TASK_METRICS.map((name) => [name, Math.PI])));
  const frame = encodeFrame({
    t: 'usage',
    host: new Uint8Array(112),
    taskIds,
    tasks: packMetrics(TASK_METRICS, metrics),
  } satisfies AgentMessage);
  expect(frame.byteLength).toBeLessThan(12_000);
  expect(decodeFrame(AgentMessage, frame)).toMatchObject({ t: 'usage', taskIds });
});
