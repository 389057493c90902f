import { expect, test } from 'vitest';

import type { LiveNetwork } from '../../engine/api/network-provider.ts';
import {
  buildReport,
  missingLeases,
  leasesFromResponse,
  type AddressLease,
  type AttachedContainerInfo,
} from './address-leases.ts';

const lease = (containerId: string, changes: Partial<AddressLease> = {}): AddressLease => ({
  containerId,
  networkId: 'net1',
  networkName: 'front',
  reference: 'front',
  address: '10.0.1.5',
  ...changes,
});
const container = (id: string, ...networks: string[]): AttachedContainerInfo => ({
  id,
  name: `name-${id}`,
  hostname: `host-${id}`,
  isRunning: false,
  attachments: networks.map((network) => ({ network, aliases: ['alias'] })),
});

test('reports containers with a lease while their configuration names its network', () => {
  const leases = [lease('a'), lease('gone'), lease('left'), lease('c', { reference: 'net1-prefix' })];
  const containers = [
    container('a', 'bridge', 'front'),
    container('b', 'bridge'),
    container('left', 'bridge'),
    container('c', 'net1-prefix'),
  ];
  const network = { network: 'net1', address: '10.0.1.5' };
  expect(buildReport(containers, leases)).toEqual([
    {
      containerId: 'a',
      name: 'name-a',
      isRunning: false,
      networks: [{ ...network, aliases: ['alias', 'host-a'] }],
    },
    {
      containerId: 'c',
      name: 'name-c',
      isRunning: false,
      networks: [{ ...network, aliases: ['alias', 'host-c'] }],
    },
  ]);
});

test('reports a request with its explicit address, or else the leased one', () => {
  const containers = [container('a', 'front', 'back')];
  const reported = (ipv4Address?: string) =>
    buildReport(containers, [lease('a')], {
      containerId: 'a',
      attachments: [
        { network: 'front', ...(ipv4Address === undefined ? {} : { ipv4Address }) },
        { network: 'new' },
      ],
    }).flatMap(({ isRunning, networks }) => [
      isRunning,
      ...networks.map((one) => [one.network, one.address]),
    ]);
  expect(reported()).toEqual([true, ['front', '10.0.1.5'], ['new', undefined]]);
  expect(reported('10.0.1.9')).toEqual([true, ['front', '10.0.1.9'], ['new', undefined]]);
});

test('keeps the network reference that the container uses', () => {
  const given = { networkId: 'net1', networkName: 'front', address: '10.0.1.5/24' };
  const error = { code: 'not_found', message: 'gone', temporary: false } as const;
  const leases = [lease('a', { reference: 'net1-prefix' })];
  expect(
    leasesFromResponse(
      [
        { containerId: 'a', network: 'net1', given },
        { containerId: 'b', network: 'fro', given },
        { containerId: 'c', network: 'old', error },
      ],
      leases,
    ),
  ).toEqual([lease('a', { reference: 'net1-prefix' }), lease('b', { reference: 'fro' })]);
});

test('recovers missing leases from running containers', () => {
  const live = (containerId: string, labels: Readonly<Record<string, string>> = {}) => {
    const interfaces = [
      { driver: 'overlay', networkId: 'net1', networkName: 'front', ipv4Address: '10.0.1.5/24' },
      { driver: 'bridge', networkId: 'b', networkName: 'bridge', ipv4Address: '172.17.0.2/16' },
    ];
    return { request: { containerId, labels }, prepared: { interfaces } } as unknown as LiveNetwork;
  };
  const task = live('t', { 'com.docker.swarm.task.id': 't1' });
  expect(missingLeases([live('a'), live('b'), task], [lease('a')])).toEqual([lease('b')]);
});
