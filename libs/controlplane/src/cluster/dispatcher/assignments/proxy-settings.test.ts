import { expect, test } from 'vitest';

import { proxySettingsOf } from '@skep/model';

import { aCluster } from '../../loops/testing/mini-cluster.ts';
import { SampleState } from '../testing/sample-state.ts';

test('only a drained node is draining', () => {
  const cluster = new SampleState();
  const proxy = { ...proxySettingsOf({}), proxyProtocolFrom: ['10.0.0.0/8'], preferHttp2: true };
  cluster.put('cluster', { ...aCluster(), proxy });
  cluster.apply({ kind: 'service', index: 0, value: 1 });
  // n2 is drained.
  [0, 12].forEach((value, index) => cluster.apply({ kind: 'node', index, value }));
  const sentTo = (nodeId: string) =>
    cluster
      .assignmentsOf(nodeId)
      .flatMap((change) => (change.op === 'put' && change.kind === 'proxy' ? [change.value] : []));
  expect(sentTo('n1')).toEqual([proxy]);
  expect(sentTo('n2')).toEqual([{ ...proxy, isDraining: true }]);
});
