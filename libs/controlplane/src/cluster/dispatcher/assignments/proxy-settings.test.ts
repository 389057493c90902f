import { expect, test } from 'vitest';

import { SESSION_LEVEL, proxySettingsOf } from '@skep/model';

import { aCluster } from '../../loops/testing/mini-cluster.ts';
import { SampleState } from '../testing/sample-state.ts';

test('only a drained node is draining, and an older agent gets none of the newer settings', () => {
  const cluster = new SampleState();
  const proxy = { ...proxySettingsOf({}), proxyProtocolFrom: ['10.0.0.0/8'], preferHttp2: true };
  cluster.put('cluster', { ...aCluster(), proxy });
  cluster.apply({ kind: 'service', index: 0, value: 1 });
  // n2 is drained.
  [0, 12].forEach((value, index) => cluster.apply({ kind: 'node', index, value }));
  const sentTo = (nodeId: string, level: number) =>
    cluster
      .assignmentsOf(nodeId, level)
      .flatMap((change) => (change.op === 'put' && change.kind === 'proxy' ? [change.value] : []));
  expect(sentTo('n1', SESSION_LEVEL)).toEqual([proxy]);
  expect(sentTo('n2', SESSION_LEVEL)).toEqual([{ ...proxy, isDraining: true }]);
  expect(sentTo('n2', 9)).toStrictEqual([proxySettingsOf({})]);
});
