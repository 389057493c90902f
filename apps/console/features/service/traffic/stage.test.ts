import { expect, test } from 'vitest';

import type { StagedUpdate } from '@skep/model';

import { stepsOf, visibleStageOf } from './stage.ts';

test.each<[number, number, StagedUpdate['waitsFor'], string]>([
  [0, 10, 'tasks', '10 current, 50 next, 100 next'],
  [10, 50, 'tasks', '10 done, 50 current, 100 next'],
  [50, 50, 'promotion', '10 done, 50 done, 100 current'],
  [10, 100, 'tasks', '10 done, 100 current'],
  [20, 20, 'duration', '10 done, 20 current, 50 next, 100 next'],
  [100, 100, 'cleanup', '100 done'],
])('lists the steps at weight %d with target %d, waiting for %s', (weight, target, waitsFor, expected) => {
  const steps = stepsOf([10, 50, 100], { weight, target, waitsFor });
  expect(steps.map((step) => `${String(step.weight)} ${step.state}`).join(', ')).toBe(expected);
});

test('an update is visible until it is aborted or its old tasks expire', () => {
  const active: StagedUpdate = {
    strategy: 'canary',
    specVersion: 2,
    firstVersion: 2,
    liveVersion: 1,
    weight: 10,
    target: 10,
    waitsFor: 'duration',
    sinceMs: 0,
  };
  const switched = { ...active, weight: 100, keepUntilMs: 60 };
  expect(visibleStageOf({ specVersion: 2, stagedUpdate: active }, 50)).toBe(active);
  expect(visibleStageOf({ specVersion: 3, stagedUpdate: active }, 50)).toBeUndefined();
  expect(visibleStageOf({ specVersion: 2, stagedUpdate: switched }, 50)).toBe(switched);
  expect(visibleStageOf({ specVersion: 2, stagedUpdate: switched }, 60)).toBeUndefined();
  expect(visibleStageOf({ specVersion: 3, stagedUpdate: switched }, 50)).toBeUndefined();
});
