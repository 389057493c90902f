import { expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import {
  STRATEGY_LABELS,
  changesOf,
  commandOf,
  formOf,
  invalidLabels,
  labelsOfStrategy,
  withChanges,
} from './label-form.ts';

const spec: ServiceSpec = {
  name: 'web',
  labels: { team: 'a', 'skep.update.strategy': 'canary', 'skep.update.steps': '5', 'skep.update.keep': '1m' },
  task: { container: { image: 'web:1' } },
  mode: { type: 'replicated', replicas: 2 },
};
const form = formOf(spec, STRATEGY_LABELS);

test('an untouched form changes nothing', () => {
  expect(changesOf(spec, form, STRATEGY_LABELS)).toEqual({});
});

test('a change of the strategy removes the labels that lose their effect', () => {
  const changes = changesOf(
    spec,
    { ...form, 'skep.update.strategy': 'blue-green' },
    labelsOfStrategy('blue-green'),
  );
  expect(commandOf(spec, changes)).toBe(
    'swarm service update --update-strategy blue-green --label-rm skep.update.steps web',
  );
  expect(withChanges(spec, changesOf(spec, form, labelsOfStrategy('rolling'))).labels).toEqual({ team: 'a' });
});

test('reports each invalid value, and accepts empty fields', () => {
  const typed = { ...form, 'skep.update.steps': '50,10', 'skep.update.max-latency': '1' };
  const next = withChanges(spec, changesOf(spec, { ...typed, 'skep.update.keep': ' ' }, STRATEGY_LABELS));
  expect(invalidLabels(next, STRATEGY_LABELS)).toEqual(['skep.update.steps', 'skep.update.max-latency']);
});
