import { expect, test } from 'vitest';

import { DEFAULT_NAMING } from '../state/naming.ts';
import { completeUpdate } from '../state/state.ts';
import { SAMPLE_CLUSTER, sampleEndpoint } from '../testing/sample-cluster.ts';
import { HostNetwork } from './host-network.ts';
import { serviceViews } from './network-views.ts';

test('lists a task under its service, also if the node has only the task', () => {
  const others = [
    { serviceId: 'a', taskName: 'shop.v2_web.1.t4' },
    { serviceId: 'b', taskName: 'blog.n2.t5' },
    { serviceId: '', taskName: 'debug.a.b' },
  ].map((names, index) => ({
    ...sampleEndpoint(`x${String(index)}`, 'n2', 'ingress', `10.0.0.2${String(index)}`),
    ...names,
  }));
  const host = new HostNetwork({ naming: DEFAULT_NAMING });
  host.updateCluster(
    completeUpdate({ ...SAMPLE_CLUSTER, endpoints: [...SAMPLE_CLUSTER.endpoints, ...others] }),
  );
  expect(serviceViews(host, 'ingress').map(({ name, tasks }) => [name, tasks.length])).toEqual([
    ['web', 2],
    ['shop.v2_web', 1],
    ['blog', 1],
    ['', 1],
  ]);
});
