import { expect, test } from 'vitest';

import { HOSTS, KINDS, MANAGERS, describeStep, parseSettings, planSteps, type Step } from './plan.ts';

const plan = (seed: bigint, count: number, kinds = KINDS): Step[] => {
  const steps = planSteps(seed, kinds);
  return Array.from({ length: count }, () => steps.next().value as Step);
};

test('the seed determines the plan', () => {
  expect(plan(-7n, 50)).toEqual(plan(-7n, 50));
  expect(plan(7n, 50)).not.toEqual(plan(8n, 50));
});

test('each round has every kind once', () => {
  const kinds = plan(1n, 2 * KINDS.length).map(({ kind }) => kind);
  expect(kinds.slice(0, KINDS.length).toSorted()).toEqual(KINDS.toSorted());
  expect(kinds.slice(KINDS.length).toSorted()).toEqual(KINDS.toSorted());
});

test('partitions cover all 15 splits of the hosts, and last up to 60 s', () => {
  const steps = plan(1n, 500, ['partition']).filter(({ hosts }) =>
    hosts.every((host) => HOSTS.includes(host)),
  );
  expect(new Set(steps.map(({ hosts }) => hosts.toSorted().join())).size).toBe(15);
  expect(Math.max(...steps.map(({ seconds = 0 }) => seconds))).toBe(60);
});

test('a manager is killed only where one runs', () => {
  const hosts = plan(1n, 100, ['kill-manager']).flatMap((step) => step.hosts);
  expect(new Set(hosts)).toEqual(new Set(['leader', ...MANAGERS]));
});

test('a description has the parameters of the step', () => {
  expect(describeStep({ kind: 'partition', hosts: ['h1', 'h4'], seconds: 6 })).toBe(
    'partition h1,h4 for 6 s',
  );
  expect(describeStep({ kind: 'scale', hosts: [], replicas: 4 })).toBe('scale 4');
});

test('the settings choose the duration and the kinds', () => {
  expect(parseSettings({})).toEqual({ seconds: 1200, kinds: KINDS });
  const env = { SKEP_TEST_CHAOS_SECONDS: '5', SKEP_TEST_CHAOS_STEPS: 'crash,scale' };
  expect(parseSettings(env)).toEqual({ seconds: 5, kinds: ['crash', 'scale'] });
});

test.each([
  ['SKEP_TEST_CHAOS_SECONDS', '0'],
  ['SKEP_TEST_CHAOS_SECONDS', '5m'],
  ['SKEP_TEST_CHAOS_STEPS', ''],
  ['SKEP_TEST_CHAOS_STEPS', 'flood'],
])('%s=%s is rejected', (name, value) => {
  expect(() => parseSettings({ [name]: value })).toThrow(`${name}: "${value}"`);
});
