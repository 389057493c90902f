import type { WireEndpoint, WireService } from '@skep/wire';
import { expect, test } from 'vitest';

import { decideDns } from '../dns/dns-answer.ts';
import { HostNetwork } from '../host/host-network.ts';
import { KernelCache } from '../kernel/kernel-cache.ts';
import { elementTransaction } from '../nft/element-messages.ts';
import { DEFAULT_NAMING } from '../state/naming.ts';
import { completeUpdate, type ClusterUpdate } from '../state/state.ts';
import {
  SAMPLE_CLUSTER,
  sampleAttachment,
  sampleContainer,
  sampleNetwork,
} from '../testing/sample-cluster.ts';
import { NetworkPlanner } from './planner.ts';

const NETWORKS = ['ingress', 'front', 'unused'];
const addressOn = (network: string, host: number) =>
  `10.${NETWORKS.indexOf(network)}.${host >> 8}.${host & 0xff}`;
const numbers = (length: number) => Array.from({ length }, (_, index) => index);

/** A host with one container, in a cluster that counts how often its endpoints are read. */
function cluster({ services, replicas }: { services: number; replicas: number }) {
  const read = new Set<string>();
  const task = (service: number, replica: number, nodeId = `n${2 + (replica % 2)}`): WireEndpoint[] =>
    ['ingress', 'front'].map((networkId) => {
      const id = `s${service}.${replica}/${networkId}`;
      const address = addressOn(networkId, 1000 + service * (replicas + 1) + replica);
      const fields = {
        id,
        taskId: id,
        taskName: id,
        serviceId: `s${service}`,
        nodeId,
        networkId,
        address,
        isServing: true,
      };
      return new Proxy(fields, { get: (target, key) => (read.add(id), Reflect.get(target, key) as unknown) });
    });
  const serviceAt = (index: number): WireService => ({
    id: `s${index}`,
    name: `s${index}`,
    mode: 'vip',
    virtualIps: [{ networkId: 'front', address: addressOn('front', 10 + index) }],
    ingressPorts:
      services === 1
        ? []
        : [{ protocol: 'tcp', targetPort: 80, publishedPort: 9000 + index, publishMode: 'ingress' }],
    aliases: [],
  });
  const first = completeUpdate({
    ...SAMPLE_CLUSTER,
    networks: NETWORKS.map((id, index) =>
      sampleNetwork(id, 4096 + index, '', {
        subnets: [{ subnet: `10.${index}.0.0/16`, gateway: `10.${index}.0.1` }],
        isIngress: index === 0,
      }),
    ),
    services: numbers(services).map(serviceAt),
    endpoints: numbers(services).flatMap((service) =>
      numbers(replicas).flatMap((replica) => task(service, replica)),
    ),
  });
  const host = new HostNetwork({ naming: DEFAULT_NAMING });
  host.observed = { ...host.observed, hasNumberedMaps: true };
  const [planner, cache] = [new NetworkPlanner(), new KernelCache(new Map())];
  const start = (id: string, network: string) =>
    host.putContainer(
      sampleContainer(id, [sampleAttachment(id, network, addressOn(network, 2 + host.containers.size))]),
    );
  const update = (change: Partial<ClusterUpdate>) =>
    host.updateCluster({ ...first, isComplete: false, services: new Map(), endpoints: new Map(), ...change });
  /** Returns the work of one change. */
  const measure = (change: () => void) => {
    const partsBefore = planner.plannedParts;
    read.clear();
    change();
    const { kernel, nft } = planner.plan(host.planInput());
    const { additions, removals } = cache.reconcile(kernel.values, kernel.takeChanges().keys());
    const delta = nft.takeDelta();
    return {
      parts: planner.plannedParts - partsBefore,
      endpointsRead: read.size,
      operations: additions.length + removals.length,
      elements: delta?.sets.reduce((sum, { added, deleted }) => sum + added.size + deleted.size, 0),
      runsNft: delta === undefined || elementTransaction(new Map([['ip skep', delta]])) === undefined,
    };
  };
  measure(() => {
    host.updateCluster(first);
    start('c0', 'front');
  });
  return { host, first, task, serviceAt, start, update, measure, replicas, services };
}

const put = (endpoints: WireEndpoint[]) => ({ endpoints: new Map(endpoints.map((one) => [one.id, one])) });
const remove = (endpoints: WireEndpoint[]) => ({
  endpoints: new Map(endpoints.map(({ id }) => [id, undefined])),
});

const CHANGES: Record<string, (c: ReturnType<typeof cluster>) => void> = {
  'a remote task starts': (c) => c.update(put(c.task(0, c.replicas))),
  'a remote task ends': (c) => c.update(remove(c.task(0, 1))),
  'a task is replaced': (c) => {
    c.update(remove(c.task(0, 0)));
    c.update(put(c.task(0, c.replicas)));
  },
  'a local container starts': (c) => c.start('c1', 'front'),
  'a container joins a network that is new on this host': (c) => c.start('c1', 'unused'),
  'a service is created': (c) =>
    c.update({ services: new Map([[`s${c.services}`, c.serviceAt(c.services)]]) }),
};

test.each(Object.entries(CHANGES))(
  'the work does not depend on the number of services when %s',
  (_name, change) => {
    const [small, large] = [10, 100]
      .map((services) => cluster({ services, replicas: 3 }))
      .map((c) => c.measure(() => change(c)));
    expect(large).toEqual(small);
    expect(small?.parts).toBeGreaterThan(0);
    expect(small?.runsNft).toBe(false);
  },
);

test.each(Object.entries(CHANGES))(
  'the work does not depend on the number of replicas when %s',
  (_name, change) => {
    const [small, large] = [20, 200]
      .map((replicas) => cluster({ services: 1, replicas }))
      .map((c) => c.measure(() => change(c)));
    expect(large).toEqual(small);
  },
);

test('a node that joins reads no endpoint of the other nodes', () => {
  const { first, update, measure } = cluster({ services: 10, replicas: 3 });
  const peers = [...first.topology.peers, { nodeId: 'n4', hostname: 'n4', addr: '10.88.0.4', isReady: true }];
  expect(measure(() => update({ topology: { ...first.topology, peers } }))).toMatchObject({
    endpointsRead: 0,
    operations: 4,
  });
});

test('a DNS query after a change reads only the endpoints of its service', () => {
  const [small, large] = [10, 100].map((services) => {
    const { host, update, task, measure } = cluster({ services, replicas: 3 });
    const view = { attachments: [{ networkId: 'front' }], rotation: 0 };
    return measure(() => {
      update(put(task(0, 3)));
      const answer = decideDns({ name: 'tasks.s1', type: 'A' }, { ...view, index: host.names() });
      expect(answer).toMatchObject({ addresses: { length: 3 } });
      expect(decideDns({ name: 'example.com', type: 'A' }, { ...view, index: host.names() }).type).toBe(
        'forward',
      );
    }).endpointsRead;
  });
  expect([small, large]).toEqual([8, 8]);
});
