import { expect, test } from 'vitest';

import { parseAutoscale } from './autoscale-labels.ts';
import type { ServiceSpec } from './service.ts';

const MIB = 2 ** 20;
const resources = { reservations: { nanoCpus: 0.5e9 }, limits: { nanoCpus: 2e9, memoryBytes: 1000 * MIB } };

function specOf(options: Record<string, string>, changes: Partial<ServiceSpec> = {}): ServiceSpec {
  const labels = Object.entries(options).map(([key, value]) => [`skep.autoscale.${key}`, value] as const);
  return {
    name: 'web',
    mode: { type: 'replicated', replicas: 1 },
    task: { container: { image: 'web' }, resources },
    ...changes,
    labels: { ...Object.fromEntries(labels), ...changes.labels },
  };
}

test('is off without labels', () => {
  expect(parseAutoscale(specOf({}, { labels: { 'skep.autoscaler': 'x' } }))).toEqual({ type: 'off' });
});

test('applies the defaults', () => {
  const spec = specOf({ max: '5', requests: '2.5' }, { labels: { 'skep.domain': 'app.test' } });
  const targets = [{ metric: 'requests', value: 2.5 }];
  expect(parseAutoscale(spec)).toEqual({
    type: 'on',
    policy: { min: 1, max: 5, targets, upWindowMs: 30_000, downWindowMs: 300_000 },
  });
});

test.each([
  ['cpu', '0.25', 0.25],
  ['cpu', '50%', 0.25],
  ['cpu', '200%', 1],
  ['cpu', '50%limit', 1],
  ['memory', '256m', 256 * MIB],
  ['memory', '90%', 900 * MIB],
])('resolves the %s target %s', (metric, text, value) => {
  expect(parseAutoscale(specOf({ max: '5', [metric]: text }))).toMatchObject({
    policy: { targets: [{ metric, value }] },
  });
});

test.each<[Record<string, string>, string, string, Partial<ServiceSpec>?]>([
  [{ cpu: '1' }, 'max', 'a maximum is required'],
  [{ max: '5' }, 'cpu', 'a target is required'],
  [{ max: '1001', cpu: '1' }, 'max', 'from 1 to 1000'],
  [{ min: '0', max: '5', cpu: '1' }, 'min', 'from 1 to 1000'],
  [{ min: '6', max: '5', cpu: '1' }, 'min', 'above the maximum 5'],
  [{ max: '5', cpu: '1e3' }, 'cpu', 'use a percentage'],
  [{ max: '5', cpu: '0%' }, 'cpu', 'use a percentage'],
  [{ max: '5', cpu: '70' }, 'cpu', 'would never scale up'],
  [{ max: '5', memory: '95%' }, 'memory', 'would never scale up'],
  [{ max: '5', memory: '70' }, 'memory', 'at least 1m'],
  [
    { max: '5', cpu: '70%' },
    'cpu',
    'needs a CPU reservation or limit',
    { task: { container: { image: 'a' } } },
  ],
  [{ max: '5', requests: '10' }, 'requests', 'has no domain'],
  [{ max: '5', requests: '0' }, 'requests', 'from 0.01 to 1000000'],
  [{ max: '5', cpu: '1', 'up-window': '61m' }, 'up-window', 'from 0s to 1h'],
  [{ max: '5', cpus: '1' }, 'cpus', 'did you mean skep.autoscale.cpu?'],
  [{ max: '5', cpu: '1' }, 'cpu', 'a global service cannot', { mode: { type: 'global' } }],
  [{ max: '5', cpu: '1' }, 'cpu', 'a global-job service cannot', { mode: { type: 'global-job' } }],
])('rejects %j', (options, option, reason, changes?) => {
  expect(parseAutoscale(specOf(options, changes))).toEqual({
    type: 'invalid',
    label: `skep.autoscale.${option}`,
    reason: expect.stringContaining(reason) as string,
  });
});
