import { updateCluster } from '@skep/orchestrator/admin/cluster/cluster';
import { checkUniqueAllocations } from '@skep/orchestrator/checkers';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { createNetwork, removeNetwork } from '@skep/orchestrator/features/networks/network';
import { createService, updateService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

class Cluster extends MiniCluster {
  constructor() {
    super();
    this.addNode('n1');
    this.pass(1000);
  }

  get subnets(): string[] | undefined {
    const tx = this.store.view();
    checkUniqueAllocations(tx);
    return tx.ingressNetwork()?.ipam?.map(({ subnet }) => subnet);
  }

  publish(name: string, replicas: number): string {
    const spec = aSpec(name, replicas, {
      endpoint: { mode: 'vip', ports: [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }] },
    });
    const { id } = this.run((tx) => createService(tx, spec, this));
    this.pass(5000);
    return id;
  }

  setPools(addressPools: string[], subnetPrefixLength = 24): void {
    this.run((tx) => updateCluster(tx, { spec: requireCluster(tx).spec, addressPools, subnetPrefixLength }));
    this.pass(1000);
  }
}

test('a full ingress network doubles', () => {
  const cluster = new Cluster();
  expect(cluster.running(cluster.publish('web', 600))).toHaveLength(600);
  expect(cluster.subnets?.map((subnet) => subnet.split('/')[1])).toEqual(['24', '24', '23']);
});

test('it grows for a VIP, fills a small pool, and continues in an added pool', () => {
  const cluster = new Cluster();
  cluster.setPools(['10.80.0.0/28', '10.81.0.0/29'], 29);
  expect(cluster.subnets).toEqual(['10.80.0.0/29']);
  cluster.publish('first', 4);
  const web = cluster.publish('web', 12);
  expect(cluster.running(web)).toHaveLength(9);
  cluster.setPools(['10.80.0.0/15'], 29);
  expect(cluster.running(web)).toHaveLength(12);
});

test('after a change of the pools, the old subnet stays until its last task is replaced', () => {
  const cluster = new Cluster();
  const web = cluster.publish('web', 2);
  cluster.pass(10_000);
  const before = cluster.running(web);
  cluster.setPools(['10.80.0.0/13']);
  expect(cluster.subnets).toEqual(['10.0.0.0/24', '10.80.0.0/24']);
  expect(cluster.running(web)).toEqual(before);
  cluster.run((tx) => {
    const { spec } = tx.get('service', web)!;
    updateService(tx, { service: web, spec: { ...spec, task: { ...spec.task, forceUpdate: 1 } } });
  });
  cluster.pass(60_000);
  expect(cluster.subnets).toEqual(['10.80.0.0/24']);
  expect(cluster.running(web)).toHaveLength(2);
});

test('the old subnet stays in use if the new pools have no free subnet', () => {
  const cluster = new Cluster();
  cluster.run((tx) =>
    createNetwork(tx, { name: 'n', ipam: { configs: [{ subnet: '10.80.0.0/24' }] } }, cluster),
  );
  cluster.setPools(['10.80.0.0/24']);
  expect(cluster.running(cluster.publish('web', 2))).toHaveLength(2);
  expect(cluster.subnets).toEqual(['10.0.0.0/24']);
});

test("an added subnet avoids the nodes' local networks", () => {
  const cluster = new Cluster();
  const engine = { version: '1', labels: { 'skep.local-subnets': '10.80.0.0/22' } };
  cluster.run((tx) =>
    tx.patch('node', 'n1', { description: { ...tx.get('node', 'n1')!.description!, engine } }),
  );
  cluster.setPools(['10.80.0.0/13']);
  expect(cluster.subnets).toEqual(['10.80.4.0/24']);
});

test('an explicit subnet neither grows nor moves', () => {
  const cluster = new Cluster();
  const ipam = { configs: [{ subnet: '192.168.9.0/29' }] };
  cluster.run((tx) => removeNetwork(tx, 'ingress'));
  cluster.run((tx) => createNetwork(tx, { name: 'ingress', ingress: true, ipam }, cluster));
  expect(cluster.running(cluster.publish('web', 6))).toHaveLength(4);
  expect(cluster.subnets).toEqual(['192.168.9.0/29']);
});

test('services without tasks release the old subnet, even if their VIPs need several new ones', () => {
  const cluster = new Cluster();
  ['a', 'b', 'c', 'd', 'e', 'f'].forEach((name) => cluster.publish(name, 0));
  cluster.setPools(['10.80.0.0/13'], 29);
  expect(cluster.subnets).toEqual(['10.80.0.0/29', '10.80.0.8/29']);
});
