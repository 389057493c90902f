import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { expect } from 'vitest';

import { EngineFixture } from '../../engine/testing/engine-fixture.ts';
import { ClusterCertificates } from '../../images/testing/cluster-certificates.ts';
import { runHostScript, volumeRoot } from './set-steps.ts';
import { TestNode } from './test-node.ts';

/** Starts two nodes of one cluster. The first has the busybox image. */
export async function startNodePair(firstId: string, secondId: string): Promise<[TestNode, TestNode]> {
  const certificates = new ClusterCertificates();
  const [firstTls, secondTls] = [certificates.worker(firstId), certificates.worker(secondId)];
  certificates.remove();
  const first = new TestNode(firstId, await EngineFixture.create(), firstTls);
  const second = new TestNode(secondId, await EngineFixture.create(), secondTls);
  await Promise.all([first.start(), second.start(), first.fixture.loadBusybox()]);
  return [first, second];
}

/** Fails if a node leaves anything behind on the host. */
export async function destroyNodes(...nodes: readonly TestNode[]): Promise<void> {
  for (const node of nodes) {
    await node.stop();
    await node.fixture.close();
    runHostScript(node, 'dissolve_volume_sets');
    rmSync(join(volumeRoot(node), '.sets'), { recursive: true, force: true });
  }
  for (const node of nodes) {
    expect(await node.fixture.destroy()).toEqual([]);
  }
}
