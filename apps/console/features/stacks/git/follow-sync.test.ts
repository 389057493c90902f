import { expect, test } from 'vitest';

import type { StackGitDeployed } from '@skep/contract';

import { ApiError } from '../../../api/http.ts';
import { followSync, type SyncStatus } from './follow-sync.ts';

const RESULT = { rev: 7 } as StackGitDeployed;
const RUNNING: SyncStatus = { id: 's1', commit: { id: 'abc', subject: 'first' }, builds: [] };

const apiError = (code: string, details?: object) =>
  new ApiError({ title: code, status: 503, code, details });

function follow(responses: (SyncStatus | Error)[], first = apiError('unavailable', { syncId: 's1' })) {
  const seen: (readonly string[])[] = [];
  const result = followSync(Promise.reject(first), {
    getSync: (id) => {
      const next = (id === 's1' ? responses.shift() : undefined) ?? new Error('unexpected request');
      return next instanceof Error ? Promise.reject(next) : Promise.resolve(next);
    },
    pause: () => Promise.resolve(),
    onProgress: ({ builds }) => seen.push(builds),
    lostMessage: 'lost',
  });
  return { result, seen };
}

test('polls a building sync until it has a result, also across a lost connection', async () => {
  const { result, seen } = follow([
    RUNNING,
    apiError('unreachable'),
    { ...RUNNING, builds: ['b1'], result: RESULT },
  ]);
  expect(await result).toBe(RESULT);
  expect(seen).toEqual([[], ['b1']]);
});

test('a 503 without a sync ID is an error', async () => {
  const error = apiError('unavailable', { isSent: false });
  await expect(follow([], error).result).rejects.toBe(error);
});

test('a failed sync reports its builds and its own message', async () => {
  const { result, seen } = follow([
    { ...RUNNING, builds: ['b1'], error: { code: 'unavailable', message: 'node lost' } },
  ]);
  await expect(result).rejects.toMatchObject({
    problem: { code: 'failed_precondition', detail: 'node lost' },
  });
  expect(seen).toEqual([['b1']]);
});

test.each([
  ['not_found', 'lost'],
  ['permission_denied', 'permission_denied'],
])('stops polling after %s', async (code, message) => {
  await expect(follow([apiError(code)]).result).rejects.toThrow(message);
});
