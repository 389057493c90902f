import { expect, test } from 'vitest';

import type { UsageHistoryView } from '@skep/contract';

import { chartsOf, markOf } from './chart-data.ts';

const samples = { avg: [1], max: [2] };
const history: UsageHistoryView = {
  target: { kind: 'service', id: 'web', name: 'web' },
  fromMs: 0,
  stepMs: 60_000,
  series: { cpusUsed: samples, sentBytesPerSecond: samples },
  reserved: { cpus: 2, memoryBytes: 5 },
  limit: {},
  annotations: [
    {
      atMs: 1,
      action: 'rollout.rolled-back',
      severity: 'warning',
      message: 'back',
      target: { kind: 'service', id: 's1', name: 'web' },
      deployment: { id: 'd1', name: 'web' },
    },
    { atMs: 2, action: 'task.oom', severity: 'error', message: 'killed', target: { kind: 'task', id: 't1' } },
    { atMs: 3, action: 'node.down', severity: 'error', message: 'gone' },
  ],
};
const labels = (key: string) => key;

test('builds a chart for each available series, with the reservation as a bound', () => {
  const charts = chartsOf(history, labels);
  expect(charts.map(({ name }) => name)).toEqual(['cpu', 'network']);
  expect(charts[0]?.data.bounds).toEqual([{ label: 'reserved', value: 2 }]);
  expect(charts[1]?.data.lines).toEqual([
    { key: 'sentBytesPerSecond', label: 'sentBytesPerSecond', ...samples },
  ]);
  expect(chartsOf({ ...history, series: {} }, labels)).toEqual([]);
});

test('shows CPU throttling only if it occurred', () => {
  const keysWith = (max: (number | null)[]): string[] | undefined => {
    const series = { ...history.series, cpusThrottled: { avg: max, max } };
    return chartsOf({ ...history, series }, labels)[0]?.data.lines.map(({ key }) => key);
  };
  expect(keysWith([null, 0])).toEqual(['cpusUsed']);
  expect(keysWith([null, 0.1])).toEqual(['cpusUsed', 'cpusThrottled']);
});

test.each([
  ['at the creation of a young service', { createdAtMs: 70_000, knownSinceMs: 180_000 }, 1],
  ['with the range if an old service lacks data', { createdAtMs: -1e9, knownSinceMs: 180_000 }, 0],
  ['with the range without a creation time', { knownSinceMs: 180_000 }, 0],
  ['at the first value if the clocks differ', { createdAtMs: 200_000, knownSinceMs: 60_000 }, 1],
  ['two steps before the end at the latest', { createdAtMs: 190_000, knownSinceMs: 180_000 }, 2],
])('starts %s', (_name, times, skipped) => {
  const avg = [null, null, null, 1];
  const [chart] = chartsOf({ ...history, ...times, series: { cpusUsed: { avg, max: avg } } }, labels);
  const values = avg.slice(skipped);
  expect(chart?.data).toMatchObject({ fromMs: skipped * 60_000, lines: [{ avg: values, max: values }] });
});

test('gives each mark the glyph, color and link of its event', () => {
  expect(history.annotations.map((mark) => markOf(mark, mark.message))).toEqual([
    {
      atMs: 1,
      isDeployment: true,
      glyph: '↺',
      tone: 'warn',
      text: 'back',
      href: '/service?name=web&tab=deployments&deployment=d1',
    },
    { atMs: 2, isDeployment: false, glyph: '✕', tone: 'bad', text: 'killed', href: '/task?id=t1' },
    { atMs: 3, isDeployment: false, glyph: '▼', tone: 'bad', text: 'gone' },
  ]);
});
