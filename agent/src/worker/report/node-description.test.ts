import { expect, test } from 'vitest';

import { HostNetwork } from '../../network/host/host-network.ts';
import { listViews } from '../../network/host/network-views.ts';
import { newLocalNetwork } from '../../network/host/new-local-network.ts';
import { DEFAULT_NAMING as naming } from '../../network/state/naming.ts';
import { completeUpdate } from '../../network/state/state.ts';
import { SAMPLE_CLUSTER } from '../../network/testing/sample-cluster.ts';
import { describeNode } from './node-description.ts';

test('reports the explicit subnets of local networks, but no overlay subnet or default pool', async () => {
  const host = new HostNetwork({ naming });
  const options = { naming, isDefault: false, nowMs: 0, existing: [], taken: [], hostSeed: '' };
  host.updateCluster(completeUpdate(SAMPLE_CLUSTER));
  for (const spec of [{ name: 'aa', ipam: [{ subnet: '10.70.0.0/16' }] }, { name: 'bb' }]) {
    host.putLocalNetwork(newLocalNetwork({ ...options, spec, id: spec.name, ipv6Obstacle: undefined }));
  }
  const networks = {
    hostNetworks: () => [],
    listNetworks: (scope?: 'local') => listViews(host, { hostId: 'h', noneId: 'n', createdAtMs: 0 }, scope),
  };
  const { engine } = await describeNode(
    { info: () => Promise.resolve({ cpus: 1, memoryBytes: 1 } as never) },
    { hostname: 'h1', version: '1', labels: {}, networks },
  );
  expect(engine.labels?.['skep.local-subnets']).toBe('10.70.0.0/16');
});
