import { expect, test } from 'vitest';

import { formatGrowth, formatVerdict } from './report.ts';

const squeeze = (line: string): string => line.trim().replaceAll(/ +/g, ' ');

test('failed requests are grouped by cause, with times since the start of the step', () => {
  const failures = [3500, 1200].map((sentMs, order) => ({ order, sentMs, error: 'timeout' }));
  const verdict = { requests: 9, failures, lostRows: 1, needlessRestarts: 0, violations: ['lost rows: 1'] };
  expect(formatVerdict('crash h1', 1000, verdict).map(squeeze)).toEqual([
    'crash h1 9 2 1 0',
    '2 sent from 0.2 to 2.5 s: timeout',
    'FAIL lost rows: 1',
  ]);
});

test('a restart does not hide the growth of a process', () => {
  const samples = [50, 40, 70, 90, 45].map((value, step) => ({
    series: 'memory',
    instance: 'abbbc'.charAt(step),
    step,
    value,
  }));
  expect(formatGrowth(samples).slice(1).map(squeeze)).toEqual(['memory 1-3 40 90 50']);
});
