import { expect, test } from 'vitest';

import { axisMax } from '../charts/chart-model.ts';
import { scaleCpus, scaleShare } from './small-amounts.ts';

function cpusText(cpus: number, reference?: number): string {
  const { prefix, value, digits } = scaleCpus(cpus, reference);
  return `${prefix}${value.toLocaleString('en', { maximumFractionDigits: digits })}`;
}

test.each([
  [0, '0'],
  [0.000_01, '<0.0001'],
  [0.001_1, '0.0011'],
  [0.0567, '0.057'],
  [0.1, '0.1'],
  [12.25, '12.25'],
])('shows %d CPUs as %s', (cpus, text) => {
  expect(cpusText(cpus)).toBe(text);
});

test('the ticks of a CPU axis are exact at every scale', () => {
  for (let highest = 1e-7; highest < 900; highest *= 1.3) {
    const top = axisMax(highest, 'cpus');
    const ticks = [0, top / 2, top].map((tick) => cpusText(tick, top));
    const [zero, middle = 0, last = 0] = ticks.map((number) => Number(number.replace(',', '')));
    expect([zero, middle * 2, last > 0]).toEqual([0, last, true]);
  }
});

test('only a share of zero is shown as zero', () => {
  expect([0, 0.002, 0.5].map(scaleShare)).toEqual([
    { prefix: '', value: 0 },
    { prefix: '<', value: 0.01 },
    { prefix: '', value: 0.5 },
  ]);
});
