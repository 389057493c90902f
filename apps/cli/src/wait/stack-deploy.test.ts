import type { ServiceView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { describe, expect, test, vi } from 'vitest';

import type { Connection } from '../connection/connection.ts';
import { asDeployed, waitForDeploy, type DeployResponse } from './stack-deploy.ts';

function targetOf(response: DeployResponse, specVersion: number, state: string, startedAtMs: number) {
  const listed = { id: 'web', specVersion, previousSpecVersion: 20, updateStatus: { state, startedAtMs } };
  const target = asDeployed(listed as ServiceView, response);
  return [target.specVersion, target.updateStatus?.state];
}

/** The time in these responses is wrong, so that only `services` gives the right result. */
const current = (updateState: 'updating' | 'paused', updatedAtMs: number): DeployResponse => ({
  item: { updatedAtMs },
  services: [{ id: 'web', specVersion: 20, updateState }],
});

describe.each([
  ['a current manager', current('updating', 99), current('paused', 0)],
  ['a response without services', { item: { updatedAtMs: 5 } }, { item: { updatedAtMs: 5 } }],
  ['a sync without services', { item: { deployedAtMs: 5 } }, { item: { deployedAtMs: 5 } }],
])('with %s', (_title, changed, unchanged) => {
  test.each(['rollback_started', 'rollback_completed', 'rollback_paused'])(
    'the target of a service that is already in %s is the failed version',
    (state) => expect(targetOf(changed, 30, state, 6)).toEqual([20, undefined]),
  );

  test('a pause counts as a failure only if it follows the deploy', () => {
    expect(targetOf(changed, 20, 'paused', 5)).toEqual([20, undefined]);
    expect(targetOf(unchanged, 20, 'paused', 4)).toEqual([20, 'paused']);
  });
});

test('an earlier rollback does not change the target', () => {
  expect(targetOf({ item: { updatedAtMs: 5 } }, 30, 'rollback_completed', 4)).toEqual([
    30,
    'rollback_completed',
  ]);
});

test('an election right after a deploy does not fail the wait', async () => {
  const call = vi
    .fn()
    .mockRejectedValueOnce(new SwarmError('unavailable', 'no leader'))
    .mockResolvedValue({ items: [] });
  const connection = { client: { call } } as unknown as Connection;
  await expect(
    waitForDeploy(connection, { stack: 'shop', flags: {} }, current('updating', 0)),
  ).resolves.toBeUndefined();
});
