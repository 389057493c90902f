import { expect, test } from 'vitest';

import type { Node } from '@skep/model';

import { checkDataPath, checkHostNetwork } from './network.ts';

const node = (id: string, isDataPathProbed: boolean): Node => ({
  id,
  version: 1,
  createdAtMs: 1,
  updatedAtMs: 1,
  spec: { role: 'worker', availability: 'active' },
  status: { state: 'ready', addr: '10.0.0.1', isDataPathProbed },
});

test.each<[boolean[], RegExp[]]>([
  [[true], []],
  [[true, true], [/^ok .* between 2 nodes/]],
  [
    [true, true, false],
    [/^ok .* between 2 nodes/, /^hint .*not checked on n2 /],
  ],
  [[true, false], [/^hint .*not checked on n0, n1 /]],
])('the data path is ok only between nodes that probe: %j', (probes, expected) => {
  const findings = checkDataPath(probes.map((isProbed, at) => node(`n${String(at)}`, isProbed)));
  const lines = findings.map(({ isHint, text }) => `${isHint === true ? 'hint' : 'ok'} ${text}`);
  expect(lines).toEqual(expected.map((pattern): unknown => expect.stringMatching(pattern)));
});

test('a missing session and network problems fail the host check', () => {
  const managers = [{ nodeId: 'm', addr: '10.0.0.1:2377' }];
  expect(
    checkHostNetwork({ state: 'active', isConnected: false, managers, networkProblems: ['port 80'] }),
  ).toEqual([
    {
      isOk: false,
      text: 'this host: not connected to the leader; check that this host can reach 10.0.0.1:2377',
    },
    { isOk: false, text: 'this host: port 80' },
  ]);
  expect(checkHostNetwork({ state: 'active', isConnected: true })).toEqual([]);
});
