import { expect, test } from 'vitest';

import { DEFAULT_NAMING } from '../state/naming.ts';
import { completeUpdate } from '../state/state.ts';
import { SAMPLE_CLUSTER, sampleNetwork } from '../testing/sample-cluster.ts';
import { HostNetwork } from './host-network.ts';
import { newLocalNetwork } from './new-local-network.ts';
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
  host.updateCluster(completeUpdate(cluster));
  expect(host.planInput().cluster?.networks).toEqual(SAMPLE_CLUSTER.networks);
});

test.each([
  { subnet: '10.70.0.0/16', routes: [], problems: ['overlaps the local network local'], isJoined: false },
  { subnet: '10.70.1.0/24', routes: [], problems: ['overlaps the local network local'], isJoined: true },
  { subnet: '10.99.0.0/16', routes: ['10.0.0.0/8'], problems: ['hides the node 10.99.0.1'], isJoined: true },
  { subnet: '10.99.0.0/16', routes: ['10.99.0.0/24'], problems: [], isJoined: true },
])('checks a bridge network in $subnet with the routes $routes', ({ subnet, routes, problems, isJoined }) => {
  const naming = DEFAULT_NAMING;
  const host = new HostNetwork({ naming });
  const spec = { name: 'local', ipam: [{ subnet }] };
  host.observed = { ...HOST, networks: routes };
  host.putLocalNetwork(
    newLocalNetwork({
      spec,
      id: 'ab',
      naming,
      isDefault: false,
      nowMs: 0,
      existing: [],
      taken: [],
      hostSeed: '',
      ipv6Obstacle: undefined,
    }),
  );
  host.updateCluster(completeUpdate({ ...cluster, networks: [sampleNetwork('app', 1, '10.70.1.0/24')] }));
  expect(host.subnetProblems()).toEqual(problems.map((text): unknown => expect.stringContaining(text)));
  expect(host.joinProblem('app') === undefined).toBe(isJoined);
});
