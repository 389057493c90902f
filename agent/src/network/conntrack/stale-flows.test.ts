import { expect, test } from 'vitest';

import { planNetworks } from '../testing/plan-networks.ts';
import { SAMPLE_CLUSTER, SAMPLE_INPUT } from '../testing/sample-cluster.ts';
import { decodeFlows, type Flow } from './conntrack-message.ts';
import { isStale, staleBetween } from './stale-flows.ts';

const { endpoints } = SAMPLE_CLUSTER;
const state = (change: Partial<typeof SAMPLE_CLUSTER>) =>
  planNetworks({ ...SAMPLE_INPUT, cluster: { ...SAMPLE_CLUSTER, ...change } }).flows.values;
const before = state({});

/** A client's flow to task 10.0.1.12, either through the VIP or directly. */
const flow = (protocol: number, destination: string): Flow => ({
  protocol,
  source: '10.0.1.13',
  destination,
  destinationPort: 53,
  replySource: '10.0.1.12',
  replySourcePort: 53,
  replyDestination: '10.0.1.13',
  replyDestinationPort: 40_000,
  identity: Buffer.alloc(0),
});
const udp = flow(17, '10.0.1.2');
const tcp = flow(6, '10.0.1.2');
const direct = flow(17, '10.0.1.12');

test('nothing is stale if nothing changed', () => {
  expect(staleBetween(before, state({}))).toEqual({ left: new Set(), gone: new Set() });
});

test('a task that stops serving loses its load-balanced UDP flows and keeps its TCP connections', () => {
  const ending = endpoints.map((endpoint) => ({ ...endpoint, isServing: endpoint.taskId !== 't2' }));
  const stale = staleBetween(before, state({ endpoints: ending }));
  expect([...stale.left]).toEqual(['10.0.0.12', '10.0.1.12']);
  expect([udp, tcp, direct].map((one) => isStale(one, stale))).toEqual([true, false, false]);
});

test('a removed task loses all flows in both directions', () => {
  const stale = staleBetween(before, state({ endpoints: endpoints.filter(({ taskId }) => taskId !== 't2') }));
  expect([udp, tcp, direct].map((one) => isStale(one, stale))).toEqual([true, true, true]);
  expect(isStale({ ...tcp, source: '10.0.1.12', replySource: '10.0.1.11' }, stale)).toBe(true);
  expect(isStale({ ...tcp, replySource: '10.0.1.11' }, stale)).toBe(false);
});

test('on a host that is not ready, only replaced tasks count as gone', () => {
  const peers = SAMPLE_CLUSTER.peers.map((peer) => ({ ...peer, isReady: peer.nodeId !== 'n2' }));
  expect(staleBetween(before, state({ peers })).gone.size).toBe(0);
  const replaced = endpoints.map((endpoint) => ({ ...endpoint, isServing: endpoint.taskId !== 't2' }));
  expect([...staleBetween(before, state({ peers, endpoints: replaced })).gone]).toEqual([
    '10.0.0.12',
    '10.0.1.12',
  ]);
});

test('tolerates a truncated or malformed dump', () => {
  const done = Buffer.alloc(20);
  done.writeUInt32LE(20, 0);
  done.writeUInt16LE(3, 4);
  expect(decodeFlows(done)).toEqual({ flows: [], isLast: true });
  const malformed = Buffer.alloc(24, 0xff);
  malformed.writeUInt32LE(0, 0);
  malformed.writeUInt16LE(0x100, 4);
  expect(decodeFlows(malformed)).toEqual({ flows: [], isLast: false });
});
