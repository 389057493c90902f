import { expect, test } from 'vitest';

import { liveVersionOf } from './revision-number.ts';

const summary = (...versions: number[]) =>
  ({
    healthy: versions.length,
    isJob: false,
    slots: versions.map((specVersion) => ({ serving: { specVersion } })),
  }) as never;
const updating = { specVersion: 5, lastGood: { specVersion: 4 } } as never;

test('the last good revision is live for as long as one of its tasks serves', () => {
  expect(liveVersionOf(updating, summary(3, 5))).toBe(4);
  expect(liveVersionOf(updating, summary(5, 5))).toBe(5);
});

test('scaling keeps the tasks of an earlier version, and the latest revision is live', () => {
  expect(liveVersionOf({ specVersion: 5 }, summary(3, 5))).toBe(5);
});

test('nothing is live without a healthy task', () => {
  expect(liveVersionOf(updating, summary())).toBeUndefined();
});
