import { CHECKS, evaluateInSteps } from '@skep/health';
import { countReads } from '@skep/store/testing';
import { expect, test } from 'vitest';

import { deploy, setUp } from '../../cluster/loops/testing/cluster-helpers.ts';
import { aSpec } from '../../cluster/loops/testing/mini-cluster.ts';

/** Returns how many tasks each step reads, when a proxy has failed and two checks need the states of the domains. */
async function taskReadsOfSteps(serviceCount: number): Promise<number[]> {
  const cluster = setUp(1);
  cluster.loops.stop();
  for (let index = 0; index < serviceCount; index += 1) {
    const labels = { 'skep.domain': `s${String(index)}.test`, 'skep.domain.port': '80' };
    deploy(cluster, aSpec(`s${String(index)}`, 0, { labels }));
  }
  const conditions = [{ kind: 'proxyFailed' as const, params: {}, sinceMs: 1 }];
  const nodes = cluster.view
    .list('node')
    .map((node) => ({ ...node, status: { ...node.status, conditions } }));
  const steps = evaluateInSteps(
    { nodes: CHECKS.nodes, domains: CHECKS.domains },
    {
      tx: cluster.view,
      nowMs: cluster.nowMs,
      isLeader: true,
      nodes,
      services: [],
      nodeOf: () => undefined,
      expiryOf: () => undefined,
      usage: { node: () => undefined, task: () => undefined, route: () => undefined },
    },
  );
  const reads: number[] = [];
  let next: ReturnType<typeof steps.next> | undefined;
  const step = () => (next = steps.next());
  while (next?.done !== true) {
    reads.push((await countReads(step)).byQuery['tasksByService'] ?? 0);
  }
  expect(next.value.checks.map(({ checked }) => checked)).toEqual([1, serviceCount]);
  return reads;
}

test('the domains are evaluated once, in steps that do not grow with the cluster', async () => {
  const [small, large] = [await taskReadsOfSteps(200), await taskReadsOfSteps(600)];
  expect(Math.max(...large)).toBe(Math.max(...small));
  // Each service is read for its targets, its port and its listeners.
  expect(large.reduce((sum, count) => sum + count)).toBe(3 * 600);
});
