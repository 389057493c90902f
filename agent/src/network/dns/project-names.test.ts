import { expect, test } from 'vitest';

import { SAMPLE_CLUSTER, sampleEndpoint, sampleNetwork } from '../testing/sample-cluster.ts';
import { decideDns } from './dns-answer.ts';
import { buildNameIndex } from './dns-names.ts';

/** Two projects have a service `shop_db` on a shared network. */
const NAMES = ['shop_db', 'red--shop_db'];
const index = buildNameIndex({
  localNetworks: [],
  containers: [],
  cluster: {
    ...SAMPLE_CLUSTER,
    networks: [sampleNetwork('red--net', 4097, '10.0.1.0/24')],
    services: NAMES.map((name, at) => ({
      id: name,
      name,
      mode: 'vip',
      virtualIps: [{ networkId: 'red--net', address: `10.0.1.${at + 2}` }],
      ingressPorts: [],
      aliases: [],
    })),
    endpoints: NAMES.map((name, at) => ({
      ...sampleEndpoint('t', 'n2', 'red--net', `10.0.1.${at + 12}`),
      serviceId: name,
      taskName: `${name}.1.t`,
    })),
  },
});

test.each([
  ['red', 'shop_db', '10.0.1.3'],
  ['red', 'red--shop_db', '10.0.1.3'],
  ['red', 'shop_db.net', '10.0.1.3'],
  ['red', 'tasks.shop_db', '10.0.1.13'],
  ['red', '1.shop_db', '10.0.1.13'],
  ['red', 'shop_db.1.t', '10.0.1.13'],
  ['default', 'shop_db', '10.0.1.2'],
  ['blue', 'shop_db', '10.0.1.2'],
  ['blue', 'shop_db.net', undefined],
  ['red', 'example.com', undefined],
])('in the project %s, %s resolves to %s', (project, name, address) => {
  const decision = decideDns(
    { name, type: 'A' },
    { index, project, attachments: [{ networkId: 'red--net' }], rotation: 0 },
  );
  expect(decision).toEqual(address ? { type: 'addresses', addresses: [address] } : { type: 'forward' });
});
