import type { WireEndpoint } from '@skep/wire';
import { expect, test } from 'vitest';

import type { ClusterNetworkState, LocalContainer } from '../state/state.ts';
import {
  SAMPLE_CLUSTER,
  sampleAttachment,
  sampleContainer,
  sampleEndpoint,
} from '../testing/sample-cluster.ts';
import { decideDns } from './dns-answer.ts';
import { buildNameIndex } from './dns-names.ts';

const SELF = '10.0.1.11';
const ATTACHMENTS = [{ networkId: 'inner' }, { networkId: 'front', address: SELF }];
const peers = SAMPLE_CLUSTER.peers.map((peer) => ({ ...peer, isReady: peer.nodeId === 'n2' }));

function resolve(name: string, change: Partial<ClusterNetworkState>, containers: LocalContainer[] = []) {
  const cluster = { ...SAMPLE_CLUSTER, peers, ...change };
  const index = buildNameIndex({ localNetworks: [], containers, cluster });
  const decision = decideDns({ name, type: 'A' }, { index, attachments: ATTACHMENTS, rotation: 0 });
  return decision.type === 'addresses' ? decision.addresses : decision.type;
}

const named = (address: string, nodeId: string, isServing: boolean): WireEndpoint => ({
  ...sampleEndpoint(address, nodeId, 'front', address),
  isServing,
  aliases: ['ZK1'],
});
const localTask = (more: Partial<LocalContainer>): LocalContainer =>
  sampleContainer('c1', [sampleAttachment('c1', 'front', SELF)], { taskId: 't1', ...more });

test('a shared host name lists the serving tasks, else the starting, the unreachable or the local stopping ones', () => {
  const ranked = [
    named('10.0.1.21', 'n2', true),
    named('10.0.1.22', 'n2', false),
    named('10.0.1.23', 'n3', true),
  ];
  const stopping = [localTask({ hostname: 'zk1' })];
  const answers = [0, 1, 2, 3].map((gone) => resolve('zk1', { endpoints: ranked.slice(gone) }, stopping));
  expect(answers).toEqual([['10.0.1.21'], ['10.0.1.22'], ['10.0.1.23'], [SELF]]);
  expect(resolve('zk1.front', { endpoints: ranked })).toEqual(['10.0.1.21']);
});

test('a host name does not shadow a service or alias, even on a later network', () => {
  const aliases = ['web', 'www', 'web.front', 'free'];
  const endpoints = [{ ...sampleEndpoint('t9', 'n2', 'inner', '10.0.3.9'), serviceId: 'other', aliases }];
  const answers = aliases.map((name) => resolve(name, { endpoints }));
  expect(answers).toEqual([['10.0.1.2'], ['10.0.1.2'], ['10.0.1.2'], ['10.0.3.9']]);
});

test('a starting task finds itself first among the tasks of its service', () => {
  const endpoints = SAMPLE_CLUSTER.endpoints.map((one) => ({ ...one, isServing: one.taskId === 't2' }));
  const services = SAMPLE_CLUSTER.services.map((service) => ({ ...service, mode: 'dnsrr' as const }));
  const starting = [localTask({ isStarting: true })];
  for (const name of ['web', 'www', 'tasks.web']) {
    expect(resolve(name, { endpoints, services }, starting)).toEqual([SELF, '10.0.1.12']);
    expect(resolve(name, { endpoints, services }, [localTask({})])).toEqual(['10.0.1.12']);
  }
  expect(resolve('web', { endpoints }, starting)).toEqual(['10.0.1.2']);
});
