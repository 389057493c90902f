import { expect, test } from 'vitest';

import type { LiveNetwork } from '../engine/api/network-provider.ts';
import {
  listToTell,
  missingPlaces,
  placesAfter,
  type HeldPlace,
  type SeenContainer,
} from './attachment-list.ts';

const place = (containerId: string, changes: Partial<HeldPlace> = {}): HeldPlace => ({
  containerId,
  networkId: 'net1',
  networkName: 'front',
  reference: 'front',
  address: '10.0.1.5',
  ...changes,
});
const container = (id: string, ...networks: string[]): SeenContainer => ({
  id,
  name: `name-${id}`,
  hostname: `host-${id}`,
  isRunning: false,
  attachments: networks.map((network) => ({ network, aliases: ['alias'] })),
});

test('reports containers with a lease while their configuration names its network', () => {
  const held = [place('a'), place('gone'), place('left'), place('c', { reference: 'net1-prefix' })];
  const seen = [
    container('a', 'bridge', 'front'),
    container('b', 'bridge'),
    container('left', 'bridge'),
    container('c', 'net1-prefix'),
  ];
  const network = { network: 'net1', address: '10.0.1.5' };
  expect(listToTell(seen, held)).toEqual([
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
  const seen = [container('a', 'front', 'back')];
  const told = (ipv4Address?: string) =>
    listToTell(seen, [place('a')], {
      containerId: 'a',
      attachments: [
        { network: 'front', ...(ipv4Address === undefined ? {} : { ipv4Address }) },
        { network: 'new' },
      ],
    }).flatMap(({ isRunning, networks }) => [
      isRunning,
      ...networks.map((one) => [one.network, one.address]),
    ]);
  expect(told()).toEqual([true, ['front', '10.0.1.5'], ['new', undefined]]);
  expect(told('10.0.1.9')).toEqual([true, ['front', '10.0.1.9'], ['new', undefined]]);
});

test('keeps the network reference that the container uses', () => {
  const given = { networkId: 'net1', networkName: 'front', address: '10.0.1.5/24' };
  const error = { code: 'not_found', message: 'gone', temporary: false } as const;
  const held = [place('a', { reference: 'net1-prefix' })];
  expect(
    placesAfter(
      [
        { containerId: 'a', network: 'net1', given },
        { containerId: 'b', network: 'fro', given },
        { containerId: 'c', network: 'old', error },
      ],
      held,
    ),
  ).toEqual([place('a', { reference: 'net1-prefix' }), place('b', { reference: 'fro' })]);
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
  expect(missingPlaces([live('a'), live('b'), task], [place('a')])).toEqual([place('b')]);
});
