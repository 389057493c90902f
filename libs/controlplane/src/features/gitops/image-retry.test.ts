import type { Deployment } from '@skep/model';
import { expect, test } from 'vitest';

import { awaitedImage } from './image-retry.ts';

const GIT = { revision: 2, commit: { id: 'b', subject: '' }, deployedAtMs: 0 };
const failure = { message: 'not found', service: 'web', image: 'web:2' };

function deployment(change: Partial<Deployment> = {}): Deployment {
  const changes = [{ kind: 'service', op: 'update', name: 'web', serviceId: 'id' }];
  return {
    id: 'own',
    revision: 2,
    commit: GIT.commit,
    state: 'failed',
    via: 'system',
    changes,
    failure,
    ...change,
  } as Deployment;
}

test.each(['failed', 'rolledBack'] as const)('a %s commit waits for its image, with backoff', (state) => {
  const awaited = (nowMs: number) => awaitedImage(GIT, [deployment({ state })], nowMs);
  expect(awaited(0)).toEqual({ image: 'web:2', serviceId: 'id', deploymentId: 'own', checkEveryMs: 10_000 });
  expect([600_000, 86_400_000].map((nowMs) => awaited(nowMs)?.checkEveryMs)).toEqual([30_000, 300_000]);
});

test.each<Partial<Deployment>>([
  { failure: { message: 'exit code 1' } },
  { state: 'superseded' },
  { revision: 1 },
])('a deployment with %j is not retried', (change) => {
  expect(awaitedImage(GIT, [deployment(change)], 0)).toBeUndefined();
});

test("checks start when the update's own retries end", () => {
  const history = [deployment({ failure: { ...failure, retryUntilMs: 5 } })];
  expect([4, 5].map((nowMs) => awaitedImage(GIT, history, nowMs)?.checkEveryMs)).toEqual([undefined, 10_000]);
});

test('checks end after three automatic attempts with the same image', () => {
  const after = (third: Partial<Deployment>) =>
    awaitedImage(GIT, [deployment(), deployment(), deployment(third)], 0)?.checkEveryMs;
  expect([{}, { via: 'api' } as const, { failure: { ...failure, image: 'db:2' } }].map(after)).toEqual([
    undefined,
    10_000,
    10_000,
  ]);
});
