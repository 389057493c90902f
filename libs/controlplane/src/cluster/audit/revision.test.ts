import { expect, test } from 'vitest';

import type { Service, ServiceSpec } from '@skep/model';

import { revisionOf } from './revision.ts';

const spec = (replicas: number): ServiceSpec => ({
  name: 'web',
  task: { container: { image: 'web:1' } },
  mode: { type: 'replicated', replicas },
});
const service = (part: Partial<Service>): Service => ({
  id: 's',
  version: 1,
  createdAtMs: 0,
  updatedAtMs: 0,
  spec: spec(2),
  specVersion: 20,
  ...part,
});

test('a new service and a rollout use the spec version as their revision', () => {
  expect(revisionOf(service({}), 19)).toBe(20);
  expect(revisionOf(service({ previousSpec: spec(1), previousSpecVersion: 12 }), 19)).toBe(20);
});

test('an in-place change gets a revision above all earlier ones', () => {
  const scaled = service({ previousSpec: spec(1), previousSpecVersion: 20 });
  expect(revisionOf(scaled, 41)).toBe(42);
  expect(revisionOf(scaled, 12)).toBe(21);
});

test('an update without changes gets no revision', () => {
  expect(revisionOf(service({ previousSpec: spec(2), previousSpecVersion: 20 }), 41)).toBeUndefined();
});
