import type { WireEndpoint, WireService } from '@skep/wire';
import { describe, expect, test } from 'vitest';

import { SAMPLE_CLUSTER, sampleEndpoint } from '../testing/sample-cluster.ts';
import { decideDns } from './dns-answer.ts';
import { buildNameIndex } from './dns-names.ts';

type Phase = 'healthy' | 'starting' | 'stopping';

/** A task at 10.0.1.`host`. The client is on n1, and n3 is down. */
function task(slot: string, host: number, phase: Phase, nodeId = 'n2'): WireEndpoint {
  const id = `t${String(host)}`;
  return {
    ...sampleEndpoint(id, nodeId, 'front', `10.0.1.${String(host)}`),
    taskName: `kv_etcd.${slot}.${id}`,
    isServing: phase === 'healthy',
    ...(phase === 'stopping' ? {} : { aliases: [`host-${id}`] }),
  };
}

const ETCD: WireService = {
  id: 'web0',
  name: 'kv_etcd',
  mode: 'vip',
  virtualIps: [{ networkId: 'front', address: '10.0.1.2' }],
  ingressPorts: [],
  aliases: [{ networkId: 'front', names: ['etcd', 'etcd.internal'] }],
};
const PEERS = { ...ETCD, hasPeerDiscovery: true };

function resolver(services: WireService[], endpoints: WireEndpoint[], client = '10.0.1.99') {
  const cluster = {
    ...SAMPLE_CLUSTER,
    self: { ...SAMPLE_CLUSTER.self, hostname: 'Node1.example.org' },
    peers: SAMPLE_CLUSTER.peers.map((peer) => ({ ...peer, isReady: peer.nodeId === 'n2' })),
    services,
    endpoints,
  };
  const index = buildNameIndex({ localNetworks: [], containers: [], cluster });
  const attachments = [{ networkId: 'inner' }, { networkId: 'front', address: client }];
  return (name: string, type = 'A'): string => {
    const decision = decideDns({ name, type }, { index, attachments, rotation: 0 });
    if (decision.type === 'addresses') {
      return decision.addresses.join(' ');
    }
    return decision.type === 'pointer' ? decision.name : decision.type;
  };
}

test.each(['2.etcd', '2.kv_etcd', '2.ETCD.', '2.etcd.internal', '2.etcd.front'])(
  '%s names slot 2',
  (name) => {
    const resolve = resolver([ETCD], [task('1', 11, 'healthy'), task('2', 12, 'healthy')]);
    expect([resolve(name), resolve(name, 'AAAA')]).toEqual(['10.0.1.12', '']);
  },
);

test('an empty slot has an empty answer, and other names below a service are forwarded', () => {
  const resolve = resolver([ETCD], []);
  const answers = ['7.etcd', 'www.etcd', '0.etcd', '1.other'].map((name) => resolve(name));
  expect(answers).toEqual(['', 'forward', 'forward', 'forward']);
});

test('a task without a slot gets no name', () => {
  expect(resolver([PEERS], [task('run', 11, 'starting')])('run.etcd')).toBe('forward');
});

test('a global service has a name per node ID and per node host name', () => {
  const resolve = resolver([ETCD], [task('n1', 11, 'healthy', 'n1'), task('n2', 12, 'healthy')]);
  const answers = ['n1.etcd', 'node1.example.org.etcd', 'n2.etcd'].map((name) => resolve(name));
  expect(answers).toEqual(['10.0.1.11', '10.0.1.11', '10.0.1.12']);
});

test('only peer discovery resolves starting tasks, and never under the service name', () => {
  const tasks = [task('1', 11, 'healthy'), task('2', 12, 'starting'), task('3', 13, 'stopping')];
  const answersOf = (service: WireService): string[] =>
    ['2.etcd', '3.etcd', 'tasks.etcd', 'etcd'].map((name) =>
      resolver([{ ...service, mode: 'dnsrr' }], [...tasks, task('4', 14, 'starting', 'n3')])(name),
    );
  expect(answersOf(ETCD)).toEqual(['', '', '10.0.1.11', '10.0.1.11']);
  expect(answersOf(PEERS)).toEqual(['10.0.1.12', '', '10.0.1.11 10.0.1.12', '10.0.1.11']);
});

describe('with two tasks in a slot', () => {
  test.each<[string, WireEndpoint[], number]>([
    ['a healthy task precedes a starting one', [task('1', 11, 'starting'), task('1', 12, 'healthy')], 12],
    ['a stopping task gives up the name', [task('1', 11, 'stopping'), task('1', 12, 'starting')], 12],
    ['a task on a node that is down loses', [task('1', 11, 'healthy', 'n3'), task('1', 12, 'starting')], 12],
    ['all nodes choose the same healthy task', [task('1', 11, 'healthy'), task('1', 12, 'healthy')], 11],
  ])('%s', (_title, tasks, host) => {
    for (const order of [tasks, tasks.toReversed()]) {
      expect(resolver([PEERS], order)('1.etcd')).toBe(`10.0.1.${String(host)}`);
    }
  });

  test('each finds itself', () => {
    const tasks = [task('1', 11, 'starting', 'n1'), task('1', 12, 'healthy', 'n1')];
    for (const { address } of tasks) {
      expect(resolver([ETCD], tasks, address)('1.etcd')).toBe(address);
    }
  });
});

describe('a reverse lookup', () => {
  const tasks = [task('1', 11, 'healthy'), task('1', 12, 'starting')];
  const pointer = (services: WireService[], host: number): string =>
    resolver(services, tasks)(`${String(host)}.1.0.10.in-addr.arpa`, 'PTR');

  test('returns the slot name only with peer discovery, and only for the task that holds it', () => {
    expect(pointer([PEERS], 11)).toBe('1.etcd');
    expect(pointer([PEERS], 12)).toBe('kv_etcd.1.t12.front');
    expect(pointer([ETCD], 11)).toBe('kv_etcd.1.t11.front');
  });

  test('skips a short name that belongs to another stack', () => {
    expect(pointer([PEERS, { ...ETCD, id: 'z', name: 'other_etcd' }], 11)).toBe('1.kv_etcd');
  });
});
