import { expect, test } from 'vitest';

import { planNetworks, type CompleteInput } from '../testing/plan-networks.ts';
import { SAMPLE_CLUSTER, SAMPLE_INPUT } from '../testing/sample-cluster.ts';
import type { Flow } from './conntrack-message.ts';
import { changedPorts, isMisrouted, type UdpPorts } from './udp-ports.ts';

const HOST = '10.88.0.1';
const CLIENT = '10.88.0.200';
const MESH_PORT = { protocol: 'udp', targetPort: 514, publishedPort: 1514, publishMode: 'ingress' } as const;
const services = SAMPLE_CLUSTER.services.map((service) => ({ ...service, ingressPorts: [MESH_PORT] }));

const portsOf = (change: Partial<CompleteInput> = {}): UdpPorts =>
  planNetworks({ ...SAMPLE_INPUT, cluster: { ...SAMPLE_CLUSTER, services }, ...change }).udpPorts;

const inbound = (
  destination: string,
  port: number,
  replySource = destination,
  replySourcePort = port,
): Flow => ({
  protocol: 17,
  source: CLIENT,
  destination,
  destinationPort: port,
  replySource,
  replySourcePort,
  replyDestination: CLIENT,
  replyDestinationPort: 40_000,
  identity: Buffer.alloc(0),
});
const outbound = (source: string, replyDestinationPort: number): Flow => ({
  ...inbound(CLIENT, 40_000),
  source,
  replyDestination: HOST,
  replyDestinationPort,
});
const isHostAddress = (address: string): boolean => [HOST, '127.0.0.1'].includes(address);

test.each([
  ['is older than the mesh port', inbound(HOST, 1514), true],
  ['is older than the port of a container', inbound('127.0.0.1', 5300), true],
  ['leads to a task of another service', inbound(HOST, 1514, '10.0.0.99', 514), true],
  ['leads to the former target port', inbound(HOST, 1514, '10.0.0.11', 515), true],
  ['leads to a container that no longer publishes the port', inbound(HOST, 9000, '172.17.0.9'), true],
  ['left a former container through the port', outbound('172.17.0.9', 1514), true],
  ['leads to a local task', inbound(HOST, 1514, '10.0.0.11', 514), false],
  ['leads to a remote task', inbound(HOST, 1514, '10.0.0.12', 514), false],
  ['ends at an address on which the port is not published', inbound(HOST, 5300), false],
  ['goes to another host', inbound('192.0.2.1', 1514), false],
  ['is translated by another program', inbound(HOST, 9000, '192.168.122.5'), false],
  ['left the current target through the port', outbound('10.0.0.11', 1514), false],
  ['left through a port that is not published', outbound('172.17.0.9', 9000), false],
  ['is TCP', { ...inbound(HOST, 1514), protocol: 6 }, false],
])('a flow that %s', (_, flow, expected) => {
  const check = { ports: portsOf(), isHostAddress };
  expect(isMisrouted(flow, { ...check, isChanged: () => true })).toBe(expected);
  expect(isMisrouted(flow, { ...check, isChanged: () => false })).toBe(false);
});

test('a port changes with its targets, and when a host process holds it', () => {
  expect(changedPorts(portsOf(), portsOf())).toEqual([]);
  expect(changedPorts(portsOf(), portsOf({ containers: [] }))).toEqual([5300, 1514]);
  const held = portsOf({ host: { ...SAMPLE_INPUT.host, heldPorts: new Set(['udp/1514']) } });
  expect(changedPorts(held, portsOf())).toEqual([1514]);
});
