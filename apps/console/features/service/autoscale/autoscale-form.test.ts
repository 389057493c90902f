import { expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { autoscalePatch, commandOf, formOf, problemOf, type AutoscaleForm } from './autoscale-form.ts';

const spec: ServiceSpec = {
  name: 'web',
  labels: { team: 'a', 'skep.autoscale.max': '5', 'skep.autoscale.cpu': '0.5', 'skep.autoscale.typo': '1' },
  task: { container: { image: 'web' } },
  mode: { type: 'replicated', replicas: 2 },
};

test('replaces the autoscaling labels and keeps the others', () => {
  const form = { ...formOf(spec), cpu: '', memory: '256 m' };
  expect(problemOf(spec, form)).toBeUndefined();
  expect(autoscalePatch(spec, form).labels).toEqual({
    'skep.autoscale.max': '5',
    'skep.autoscale.memory': '256m',
    'skep.autoscale.cpu': null,
    'skep.autoscale.typo': null,
  });
  expect(commandOf(spec, form)).toBe('swarm service autoscale set --max 5 --cpu off --memory 256m web');
  expect(Object.values(autoscalePatch(spec).labels)).toEqual([null, null, null]);
});

test.each<[Partial<AutoscaleForm>, string, string]>([
  [{ max: '' }, 'max', 'count'],
  [{ max: '', cpu: '' }, 'max', 'count'],
  [{ min: '6' }, 'min', 'range'],
  [{ cpu: '' }, 'cpu', 'target'],
  [{ cpu: '70%' }, 'cpu', 'cpu'],
  [{ requests: '10' }, 'requests', 'requests'],
  [{ 'down-window': '2h' }, 'down-window', 'window'],
])('reports %j', (changes, field, code) => {
  expect(problemOf(spec, { ...formOf(spec), ...changes })).toEqual({ field, code });
});
