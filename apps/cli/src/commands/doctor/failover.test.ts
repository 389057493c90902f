import { expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import { failoverSettingsOf } from '@skep/model';
import { LANGUAGES } from '@skep/reasons/languages';

import { checkFailover } from './failover.ts';

const failover = failoverSettingsOf(undefined);
const decided = { failover, failoverOverrides: { networkVolumes: true } };

function check(cluster: object, statuses: readonly object[] = []) {
  const items = statuses.map((status, at) => ({ spec: { name: `h${String(at)}` }, status }));
  const call = (operation: string) => Promise.resolve(operation === 'getCluster' ? cluster : { items });
  return checkFailover({ client: { call } as Client }, { texts: LANGUAGES.en, time: String });
}

test('the hint needs a manager that has the setting, and ends with either choice', async () => {
  expect(await check({ failover })).toMatchObject([{ isOk: true, isHint: true }]);
  expect(await check({})).toEqual([]);
  expect(await check(decided)).toEqual([]);
});

test('reports all held nodes once, and each disconnected node with its deadline', async () => {
  const held = { state: 'down', isHeld: true, sinceMs: 1 };
  const findings = await check(decided, [
    held,
    held,
    { state: 'disconnected', sinceMs: 1 },
    { state: 'down' },
  ]);
  expect(findings.map(({ text }) => text)).toEqual([
    expect.stringMatching(/2 of 4 nodes.*swarm node failover --all/s),
    expect.stringMatching(/down at 600001.*swarm node failover h2/s),
  ]);
});
