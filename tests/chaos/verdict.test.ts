import { expect, test } from 'vitest';

import { KINDS, type Kind, type Step } from './plan.ts';
import { judge, type Snapshot, type Verdict } from './verdict.ts';

const BEFORE: Snapshot = {
  containers: ['web@h1', 'web@h2', 'web@h3', 'worker@h2', 'db@h1'].map((id) => {
    const [name = '', host = ''] = id.split('@');
    return { id, task: id, service: `shop_${name}`, host };
  }),
  tasks: ['old'],
  storedOrders: [1],
  results: [],
};
const ACKNOWLEDGED = { order: 2, sentMs: 0 };
const FAILED = { order: 3, sentMs: 0, error: 'timeout' };

const verdictOf = (step: Partial<Step>, after: Partial<Snapshot>): Verdict =>
  judge({ kind: 'crash', hosts: ['h1'], ...step }, BEFORE, {
    ...BEFORE,
    storedOrders: [1, 2],
    results: [ACKNOWLEDGED],
    ...after,
  });

const failingKinds = (after: Partial<Snapshot>): Kind[] =>
  KINDS.filter((kind) => verdictOf({ kind }, after).violations.length > 0);

test('a step without effects passes', () => {
  expect(failingKinds({})).toEqual([]);
});

test.each([
  ['an acknowledged order', [1, 3]],
  ['a row of an earlier step', [2, 3]],
])('the loss of %s fails every step', (_, storedOrders) => {
  expect(verdictOf({}, { storedOrders }).lostRows).toBe(1);
  expect(failingKinds({ storedOrders })).toEqual(KINDS);
});

test('a step without traffic fails', () => {
  expect(failingKinds({ results: [] })).toEqual(KINDS);
});

test('a failed request is no lost row, and fails only the steps that leave the shop reachable', () => {
  expect(failingKinds({ results: [ACKNOWLEDGED, FAILED] })).toEqual([
    'release',
    'broken-release',
    'scale',
    'transfer-leadership',
    'cut-control',
    'kill-manager',
  ]);
});

test('a new task fails the steps that affect only the control plane', () => {
  expect(failingKinds({ tasks: ['new'] })).toEqual(['transfer-leadership', 'cut-control', 'kill-manager']);
});

test.each<[Partial<Step>, string, string[]]>([
  [{ kind: 'partition' }, 'web@h1 db@h1', ['web@h1', 'db@h1']],
  [{ kind: 'pause' }, 'db@h1', ['db@h1']],
  [{ kind: 'kill-agent' }, 'db@h1', ['db@h1']],
  [{ kind: 'crash' }, 'web@h1 db@h1 web@h2', ['web@h2']],
  [{ kind: 'drain' }, 'db@h1 worker@h2', ['worker@h2']],
  [{ kind: 'release' }, 'web@h1 worker@h2 db@h1', ['db@h1']],
  [{ kind: 'broken-release' }, 'web@h1', ['web@h1']],
  [{ kind: 'scale', replicas: 2 }, 'web@h1 web@h2', ['web@h2']],
  [{ kind: 'scale', replicas: 4 }, 'web@h1 web@h2', ['web@h1', 'web@h2']],
  [{ kind: 'kill-container', service: 'shop_web' }, 'web@h1 web@h2 db@h1', ['web@h2', 'db@h1']],
])('if %j replaces %s, the needless restarts are %j', (step, replaced, needless) => {
  const containers = BEFORE.containers.map((one) =>
    replaced.includes(one.id) ? { ...one, id: 'new' } : one,
  );
  const { needlessRestarts, violations } = verdictOf(step, { containers });
  expect(violations.map((violation) => /\((.*)\)/.exec(violation)?.[1])).toEqual(needless);
  expect(needlessRestarts).toBe(needless.length);
});
