import { describe, expect, test } from 'vitest';

import { reconcile } from '../kernel/reconcile.ts';
import { renderNftTable } from '../nft/render-nft.ts';
import { NODE_INDEX_MAX } from '../state/naming.ts';
import {
  comparablePlan,
  describeObjects,
  planNetworks,
  plannerOfInputs,
  type CompleteInput,
} from '../testing/plan-networks.ts';
import {
  SAMPLE_CLUSTER,
  SAMPLE_INPUT,
  sampleContainer,
  sampleEndpoint,
  sampleNetwork,
} from '../testing/sample-cluster.ts';
import { overlayMtu } from './plan.ts';

const cluster = (change: Partial<typeof SAMPLE_CLUSTER>): CompleteInput => ({
  ...SAMPLE_INPUT,
  cluster: { ...SAMPLE_CLUSTER, ...change },
});

const chain = (input: CompleteInput, name: string): readonly string[] | undefined =>
  planNetworks(input).nft.chains.get(name)?.rules;

/** Returns the backends of the mesh port, and checks that the chain uses them all. */
function meshTargets(input: CompleteInput): string[] {
  const { sets } = planNetworks(input).nft;
  const found = [...(sets.get('mesh_targets')?.elements ?? [])];
  expect(found.map(([key]) => key)).toEqual(found.map((_, index) => `tcp . 8080 . ${String(index)}`));
  expect(sets.get('mesh_ports')?.elements.get('tcp . 8080')).toBe(`goto mesh_of_${String(found.length)}`);
  return found.map(([, target]) => target);
}

const withOlderNft = (input: CompleteInput): CompleteInput => ({
  ...input,
  host: { ...input.host, hasNumberedMaps: false },
});

describe('the plan of a host in a cluster', () => {
  test('matches the golden file of kernel objects', async () => {
    const plan = planNetworks(SAMPLE_INPUT);
    expect(plan.problems).toEqual([]);
    const text = describeObjects(plan.kernel);
    await expect(`${text.join('\n')}\n`).toMatchFileSnapshot('./testdata/plan-kernel.txt');
  });

  test('matches the golden file for nft', async () => {
    await expect(renderNftTable('ip skep', planNetworks(SAMPLE_INPUT).nft)).toMatchFileSnapshot(
      './testdata/plan-nft.txt',
    );
  });

  test('does not depend on the order of its input', () => {
    const reversed = planNetworks({
      ...SAMPLE_INPUT,
      containers: [...SAMPLE_INPUT.containers].reverse(),
      cluster: {
        ...SAMPLE_CLUSTER,
        networks: [...SAMPLE_CLUSTER.networks].reverse(),
        peers: [...SAMPLE_CLUSTER.peers].reverse(),
        endpoints: [...SAMPLE_CLUSTER.endpoints].reverse(),
      },
    });
    expect(renderNftTable('ip t', reversed.nft)).toBe(renderNftTable('ip t', planNetworks(SAMPLE_INPUT).nft));
    expect(reconcile(reversed.kernel, planNetworks(SAMPLE_INPUT).kernel)).toEqual({
      additions: [],
      removals: [],
      lostVeths: [],
    });
  });

  test('has one entry for an address that a lost node shares with its replacement', () => {
    const lost = { nodeId: 'n0', hostname: 'n2', addr: '10.88.0.2', isReady: false };
    const nodeIndexes = new Map([...SAMPLE_INPUT.host.nodeIndexes, ['n0', 9]]);
    const input = {
      ...cluster({ peers: [lost, ...SAMPLE_CLUSTER.peers] }),
      host: { ...SAMPLE_INPUT.host, nodeIndexes },
    };
    expect(chain(input, 'entry_zones')).toEqual(chain(SAMPLE_INPUT, 'entry_zones'));
  });

  test('ignores a lost node whose address this host has now', () => {
    const lost = { nodeId: 'n0', hostname: 'n1', addr: '10.88.0.1', isReady: false };
    const plans = [cluster({ peers: [lost, ...SAMPLE_CLUSTER.peers] }), SAMPLE_INPUT];
    const [withLost, without] = plans.map((input) => comparablePlan(plannerOfInputs()(input)));
    expect(withLost).toBe(without);
  });

  test('builds ingress without containers, and no other network', () => {
    const devices = [...planNetworks({ ...SAMPLE_INPUT, containers: [] }).kernel.keys()].filter((key) =>
      key.startsWith('link skx'),
    );
    expect(devices).toEqual(['link skx1000']);
  });

  test('keeps but isolates the links of a network that the managers no longer send', () => {
    const plan = planNetworks(cluster({ networks: [], endpoints: [], services: [] }));
    const links = [...plan.kernel.values()].filter(
      (object) => object.kind === 'link' && object.type === 'veth',
    );
    expect(links).toHaveLength(4);
    expect(plan.nft.sets.get('same_network')?.elements.size).toBe(1);
  });

  test('contains only local networks without a cluster', () => {
    const { cluster: _cluster, ...alone } = SAMPLE_INPUT;
    const plan = planNetworks(alone);
    expect([...plan.kernel.keys()].some((key) => key.startsWith('rule') || key.includes('skx'))).toBe(false);
    expect(plan.nft.sets.get('mesh_ports')?.elements.size).toBe(0);
  });
});

/** Returns the backends of the service's VIP, and checks that every value of `numgen` maps to one. */
function targets(input: CompleteInput): string[] {
  const { sets, chains } = planNetworks(input).nft;
  const found = [...(sets.get('service_targets')?.elements ?? [])];
  expect(found.map(([key]) => key)).toEqual(found.map((_, index) => `10.0.1.2 . ${String(index)}`));
  if (found.length > 0) {
    const name = `one_of_${String(found.length)}`;
    expect(sets.get('service_vips')?.elements.get('0x52001001 . 10.0.1.2')).toBe(`goto ${name}`);
    expect(chains.get(name)?.rules).toEqual([
      `dnat to ip daddr . numgen random mod ${String(found.length)} map @service_targets`,
    ]);
  }
  return found.map(([, target]) => target);
}

describe('serving endpoints', () => {
  test('are all backends of the VIP', () => {
    expect(targets(SAMPLE_INPUT)).toEqual(['10.0.1.11', '10.0.1.12', '10.0.1.13']);
  });

  test('are removed when they stop serving, and a VIP without any refuses connections', () => {
    const only = SAMPLE_CLUSTER.endpoints.map((endpoint) => ({
      ...endpoint,
      isServing: endpoint.taskId === 't2',
    }));
    expect(targets(cluster({ endpoints: only }))).toEqual(['10.0.1.12']);
    const none = SAMPLE_CLUSTER.endpoints.map((endpoint) => ({ ...endpoint, isServing: false }));
    expect(targets(cluster({ endpoints: none }))).toEqual([]);
    expect([
      ...(planNetworks(cluster({ endpoints: none })).nft.sets.get('service_vips')?.elements ?? []),
    ]).toEqual([['0x52001001 . 10.0.1.2', 'goto no_tasks']]);
  });

  test('on this host count only while their container runs', () => {
    const containers = SAMPLE_INPUT.containers.map((container) =>
      container.containerId === 'c1' ? { ...container, isRunning: false } : container,
    );
    expect(targets({ ...SAMPLE_INPUT, containers })).toEqual(['10.0.1.12', '10.0.1.13']);
    expect(meshTargets({ ...SAMPLE_INPUT, containers })).toEqual(['10.0.0.12 . 80']);
  });

  test('on hosts that are not ready are used only when there are no others', () => {
    const peers = SAMPLE_CLUSTER.peers.map((peer) => ({ ...peer, isReady: peer.nodeId !== 'n2' }));
    expect(targets(cluster({ peers }))).toEqual(['10.0.1.11', '10.0.1.13']);
    const away = SAMPLE_CLUSTER.endpoints.filter((endpoint) => endpoint.nodeId === 'n2');
    expect(targets(cluster({ peers, endpoints: away }))).toEqual(['10.0.1.12']);
  });

  test('of the routing mesh are the local ones, or all for an evenly balanced port', () => {
    expect(meshTargets(SAMPLE_INPUT)).toEqual(['10.0.0.11 . 80']);
    expect(chain(withOlderNft(SAMPLE_INPUT), 'mesh_tcp_8080')).toEqual([
      'meta l4proto tcp dnat to 10.0.0.11 : 80',
    ]);
    const services = SAMPLE_CLUSTER.services.map((service) => ({ ...service, evenPorts: [8080] }));
    expect(meshTargets(cluster({ services }))).toEqual(['10.0.0.11 . 80', '10.0.0.12 . 80']);
    expect(chain(withOlderNft(cluster({ services })), 'mesh_tcp_8080')).toEqual([
      'meta l4proto tcp dnat to numgen random mod 2 map { 0 : 10.0.0.11, 1 : 10.0.0.12 } : 80',
    ]);
  });

  test('keep the VIP that a change to dnsrr has not released yet', () => {
    const services = SAMPLE_CLUSTER.services.map((service) => ({ ...service, mode: 'dnsrr' as const }));
    expect(targets(cluster({ services }))).toEqual(targets(SAMPLE_INPUT));
  });
});

describe('invalid input', () => {
  test('skips and reports a mesh port that a host process holds', () => {
    const host = { ...SAMPLE_INPUT.host, heldPorts: new Set(['tcp/8080']) };
    const plan = planNetworks({ ...SAMPLE_INPUT, host });
    expect(plan.nft.sets.get('mesh_ports')?.elements.size).toBe(0);
    expect(plan.problems).toEqual([expect.stringContaining('port 8080/tcp of service web is in use')]);
  });

  test('reports a subnet that is not IPv4', () => {
    const networks = [sampleNetwork('six', 5000, 'fd00::/64', { isIngress: true })];
    const plan = planNetworks(cluster({ networks }));
    expect(plan.problems).toEqual([expect.stringContaining('network six: subnet fd00::/64')]);
  });

  test('reports a node without a mesh index', () => {
    const host = { ...SAMPLE_INPUT.host, nodeIndexes: new Map([['n2', 1]]) };
    expect(planNetworks({ ...SAMPLE_INPUT, host }).problems).toEqual([
      expect.stringContaining(`the limit is ${String(NODE_INDEX_MAX)} nodes`),
    ]);
  });

  test('omits an endpoint whose address is invalid or outside its network', () => {
    const endpoints = [
      sampleEndpoint('t9', 'n2', 'front', '10.88.0.3'),
      sampleEndpoint('t8', 'n2', 'front', 'x; drop'),
    ];
    const text = renderNftTable('ip t', planNetworks(cluster({ endpoints })).nft);
    expect(text).not.toContain('drop }');
    expect(planNetworks(cluster({ endpoints })).kernel.has('route 5300 10.88.0.3/32')).toBe(false);
  });

  test('special characters in IDs cannot inject nft rules', () => {
    const id = 'a{};flush ruleset\n';
    const services = SAMPLE_CLUSTER.services.map((service) => ({ ...service, id }));
    const endpoints = SAMPLE_CLUSTER.endpoints.map((endpoint) => ({ ...endpoint, serviceId: id }));
    const text = renderNftTable('ip t', planNetworks(cluster({ services, endpoints })).nft);
    expect(text).toContain('10.0.1.2 . 0 : 10.0.1.11');
    expect(text).not.toContain('flush ruleset');
  });
});

test.each([
  ['the underlay minus the overhead', {}, 1450],
  ['the option of the network', { 'com.docker.network.driver.mtu': '1400' }, 1400],
  ['not an option that is no size', { 'com.docker.network.driver.mtu': '9' }, 1450],
])('the MTU of an overlay network is %s', (_name, driverOpts, expected) => {
  expect(overlayMtu(sampleNetwork('n', 1, '10.0.0.0/24', { driverOpts }), 1500)).toBe(expected);
});

test('a container without networks gets no veth pair', () => {
  const plan = planNetworks({ ...SAMPLE_INPUT, containers: [sampleContainer('c9', [])] });
  expect([...plan.kernel.keys()].filter((key) => key.startsWith('link skv'))).toEqual([]);
});

test('a mesh port leads to the target port of each task, and skips tasks that do not listen', () => {
  const { endpoints, networks } = SAMPLE_INPUT.cluster!;
  const ingressId = networks.find(({ isIngress }) => isIngress)?.id;
  const remote = endpoints.find(
    ({ networkId, nodeId }) => networkId === ingressId && nodeId !== SAMPLE_INPUT.cluster?.self.nodeId,
  )!;
  const tasks = [81, 82, 82, 83].map((port, index) => ({
    ...remote,
    id: String(index),
    address: `10.0.0.5${index}`,
    targets: { 'tcp/8080': { port, isFallback: port === 83 } },
  }));
  expect(meshTargets(cluster({ endpoints: tasks }))).toEqual([
    '10.0.0.50 . 81',
    '10.0.0.51 . 82',
    '10.0.0.52 . 82',
  ]);
  expect(chain(withOlderNft(cluster({ endpoints: tasks })), 'mesh_tcp_8080')).toEqual([
    'meta l4proto tcp numgen random mod 3 { 0 } dnat to 10.0.0.50 : 81',
    'meta l4proto tcp dnat to numgen random mod 2 map { 0 : 10.0.0.51, 1 : 10.0.0.52 } : 82',
  ]);
});

test('a mesh port with more tasks than the fixed chains cover has its own chain', () => {
  const endpoints = Array.from({ length: 17 }, (_, index) =>
    sampleEndpoint(`t${index}`, 'n2', 'ingress', `10.0.0.${50 + index}`),
  );
  const input = cluster({ endpoints });
  expect(planNetworks(input).nft.sets.get('mesh_ports')?.elements.get('tcp . 8080')).toBe(
    'goto mesh_tcp_8080',
  );
  expect(chain(input, 'mesh_tcp_8080')).toEqual([
    expect.stringContaining('numgen random mod 17 map { 0 : 10.0.0.50,'),
  ]);
});
