import { expect, test } from 'vitest';

import { DEFAULT_NAMING } from '../state/naming.ts';
import { SAMPLE_CLUSTER, sampleNetwork } from '../testing/sample-cluster.ts';
import { HostNetwork } from './host-network.ts';
import { subnetConflicts } from './subnet-conflicts.ts';

const HOST = {
  underlayMtu: 1500,
  allRpFilter: 0,
  hasFastPath: false,
  hasNumberedMaps: true,
  gateways: ['192.168.7.1'],
  resolvers: ['127.0.0.53', '172.30.0.2'],
};
const cluster = {
  ...SAMPLE_CLUSTER,
  managers: ['10.99.0.1'],
  networks: [
    ...SAMPLE_CLUSTER.networks,
    sampleNetwork('lan', 1, '10.88.0.0/24'),
    sampleNetwork('managers', 2, '10.99.0.0/24'),
    sampleNetwork('wayout', 3, '192.168.0.0/16'),
    sampleNetwork('names', 4, '172.30.0.0/24'),
  ],
};

test('reports a network whose subnet contains an address that the host needs', () => {
  const messages = [...subnetConflicts(cluster, HOST).values()];
  expect(messages.map((message) => /contains (.*);/.exec(message)?.[1])).toEqual([
    'the host 10.88.0.1',
    'the manager 10.99.0.1',
    "this host's gateway 192.168.7.1",
    "this host's resolver 172.30.0.2",
  ]);
  expect(messages[0]).toBe(
    'network lan: subnet 10.88.0.0/24 contains the host 10.88.0.1; recreate it with a subnet that no host uses',
  );
});

test('leaves conflicting networks out of the plan', () => {
  const host = new HostNetwork({ naming: DEFAULT_NAMING });
  host.observed = HOST;
  host.setCluster(cluster);
  expect(host.planInput().cluster?.networks).toEqual(SAMPLE_CLUSTER.networks);
});
