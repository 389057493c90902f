import { expect, test } from 'vitest';

import {
  maxValue,
  isLabelUncut,
  missingSpans,
  isolatedSteps,
  placeMarks,
  shownBounds,
  summaryOf,
  formatMarks,
  toCsv,
  axisMax,
  type ChartLine,
  type ChartMark,
} from './chart-model.ts';

const line: ChartLine = { key: 'cpusUsed', label: 'CPU', avg: [1, null, 3], max: [2, null, 8] };
const mark = (atMs: number): ChartMark => ({
  atMs,
  isDeployment: false,
  glyph: '▲',
  tone: 'go',
  text: String(atMs),
});

test('rounds the axis maximum up to a round number', () => {
  expect([0, 0.07, 1, 3, 4.1, 7].map((highest) => axisMax(highest, 'cpus'))).toEqual([
    0.001, 0.08, 1, 3, 5, 8,
  ]);
  expect([300, 512, 513, 1_500].map((highest) => axisMax(highest * 2 ** 20, 'bytes') / 2 ** 20)).toEqual([
    300,
    600,
    600,
    1.6 * 1024,
  ]);
  expect([0, 1, 3].map((highest) => axisMax(highest, 'bytesPerSecond'))).toEqual([2, 2, 3]);
  expect([71, 900].map((highest) => axisMax(highest * 2 ** 30, 'bytes') / 2 ** 30)).toEqual([80, 1024]);
});

test.each(['cpus', 'bytes', 'ratio'] as const)('the data fills most of an axis of %s', (unit) => {
  for (let highest = 2; highest < 1e13; highest *= 1.07) {
    expect(highest / axisMax(highest, unit)).toBeGreaterThan(0.74);
    expect(highest / axisMax(highest, unit)).toBeLessThanOrEqual(1);
  }
});

test('finds the maximum of lines with gaps, and 0 without values', () => {
  expect(maxValue([[1, null, 3], [2]])).toBe(3);
  expect(maxValue([[null], []])).toBe(0);
});

test('hides a bound far above or below the lines', () => {
  const near = { label: 'reserved', value: 6 };
  expect(
    shownBounds({
      lines: [line],
      bounds: [near, { label: 'limit', value: 7 }, { label: 'tiny', value: 0.01 }],
    }),
  ).toEqual([near]);
});

test('the summary has the average, and the peak with its time', () => {
  expect(summaryOf(line, { fromMs: 1_000, stepMs: 10 })).toEqual({ average: 2, peak: 8, peakAtMs: 1_020 });
  expect(summaryOf({ avg: [null], max: [null] }, { fromMs: 0, stepMs: 1 })).toBeUndefined();
});

test('finds isolated values between gaps', () => {
  expect(isolatedSteps([1, null, 2, 3, null, 4])).toEqual([0, 5]);
  expect(isolatedSteps([1, 2, null])).toEqual([]);
});

test.each([
  ['1--1-1', ['1-3', '4-5']],
  ['---11', ['0-3']],
  ['11---', ['2-5']],
  // The step of the creation, and samples that have not arrived yet.
  ['-11--', []],
])('finds the missing spans of %s', (pattern, spans) => {
  const avg = Array.from(pattern, (step) => (step === '-' ? null : 0));
  const lines = [
    { ...line, avg: avg.map(() => null) },
    { ...line, avg },
  ];
  const found = missingSpans({ lines, stepMs: 60_000 });
  expect(found.map(({ first, end }) => `${String(first)}-${String(end)}`)).toEqual(spans);
});

test('omits a time label that the right edge would cut', () => {
  expect([isLabelUncut('12:30', 0), isLabelUncut('12:30', 10), isLabelUncut('Dec 30, 12:30', 10)]).toEqual([
    false,
    true,
    false,
  ]);
});

test('groups nearby marks and omits marks outside the range', () => {
  const placed = placeMarks(
    [mark(52), mark(50), mark(90), mark(-1), mark(109), mark(110)],
    { fromMs: 0, untilMs: 100, stepMs: 10 },
    0.05,
  );
  expect(placed.map(({ position, marks }) => [position, marks.map(({ atMs }) => atMs)])).toEqual([
    [0.5, [50, 52]],
    [0.9, [90]],
    [1, [109]],
  ]);
});

test('lists the latest marks of a large group, but never omits a deployment for them', () => {
  const marks = [{ ...mark(1), isDeployment: true }, ...[2, 3, 4, 5, 6, 7].map(mark)];
  expect(formatMarks(marks, (atMs) => `0:0${String(atMs)}`).join()).toBe(
    '0:01 1,0:04 4,0:05 5,0:06 6,0:07 7,+2',
  );
  expect(formatMarks(marks.slice(0, 1), String)).toEqual(['1 1']);
});

test('exports gaps as empty CSV cells', () => {
  expect(toCsv({ fromMs: 0, stepMs: 1_000, unit: 'cpus', lines: [line], bounds: [] })).toBe(
    [
      '"time","cpusUsed.avg","cpusUsed.max"',
      '1970-01-01T00:00:00.000Z,1,2',
      '1970-01-01T00:00:01.000Z,,',
      '1970-01-01T00:00:02.000Z,3,8',
      '',
    ].join('\r\n'),
  );
});
