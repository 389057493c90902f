import type { ServiceSpec } from '@skep/model';
import { createService } from '@skep/orchestrator/features/services/service';

import { MiniCluster } from './mini-cluster.ts';

export function setUp(nodeCount = 3): MiniCluster {
  const cluster = new MiniCluster();
  for (let i = 1; i <= nodeCount; i += 1) {
    cluster.addNode(`n${String(i)}`);
  }
  return cluster;
}

export function deploy(cluster: MiniCluster, spec: ServiceSpec): string {
  return cluster.run((tx) => createService(tx, spec, cluster)).id;
}

export function nodesOf(cluster: MiniCluster, id: string): string[] {
  return cluster
    .running(id)
    .map((task) => task.nodeId ?? '')
    .sort();
}
