import { expect, test } from 'vitest';

import type { FindingView } from '@skep/contract';
import type { Family } from '@skep/reasons';

import { indexHealth, overallState, withHealth, type Health } from '../live/health.ts';
import { aFinding } from './a-finding.ts';

const index = (findings: FindingView[], previous?: Health) =>
  indexHealth({ status: 'current', findings, checks: [] }, previous);

test.each<[Family, FindingView['severity'] | undefined, Family, string]>([
  ['ok', undefined, 'ok', 'observed'],
  ['ok', 'info', 'ok', 'observed'],
  ['ok', 'unknown', 'wait', 'health.unknown'],
  ['ok', 'error', 'bad', 'health.error'],
  ['go', 'unknown', 'go', 'observed'],
  ['bad', 'warning', 'warn', 'observed'],
  ['bad', undefined, 'wait', 'observed'],
  ['warn', 'info', 'warn', 'observed'],
])(
  'an object observed as %s with a finding of severity %s is shown as %s',
  (observed, severity, family, label) => {
    const findings = severity === undefined ? [] : [aFinding('service', 'web', { severity })];
    const state = withHealth(
      { family: observed, glyph: 'running', label: 'observed' },
      index(findings).of('service', 'web'),
    );
    expect(state).toMatchObject({ family, label });
  },
);

test.each(['loading', 'partial', 'failed', 'frozen'] as const)(
  'nothing is healthy in a %s report',
  (status) => {
    const findings = [aFinding('service', 'web', { severity: 'info' })];
    const health = indexHealth({ status, findings, checks: [] }, index(findings));
    expect(overallState(health).label).toBe('health.unknown');
    expect(['web', 'db'].map((id) => health.of('service', id).isChecked)).toEqual([false, false]);
  },
);

test('a finding shows on the objects that it affects, and once on their stack', () => {
  const affects = ['web', 'db'].map((id) => ({ kind: 'service', id, name: id, stack: 'shop' }));
  const finding = aFinding('node', 'n1', { affects });
  const health = index([finding]);
  expect(health.of('service', 'db').findings).toEqual([finding]);
  expect(health.of('stack', 'shop').findings).toEqual([finding]);
  expect(health.of('service', 'n1').findings).toEqual([]);
});

test('the findings of an object keep their identity until they change', () => {
  const before = index([aFinding('node', 'a'), aFinding('node', 'b')]);
  const after = index([aFinding('node', 'a'), aFinding('node', 'b', { severity: 'warning' })], before);
  expect(after.of('node', 'a')).toBe(before.of('node', 'a'));
  expect(after.of('node', 'b').findings[0]?.severity).toBe('warning');
});
