import { MiniCluster } from '@skep/controlplane/mini-cluster';
import { STACK_LABEL, type Preview } from '@skep/model';
import { createService } from '@skep/orchestrator/features/services/service';
import type { ReadTx } from '@skep/store';
import { expect, test } from 'vitest';

import { toPreviewView } from '../src/views/preview-views.ts';

const ID = 'previews--pr1';
const preview = {
  id: ID,
  source: 'shop',
  head: { branch: 'a', commit: 'a' },
  activeAtMs: 0,
  isAdmitted: true,
  attempt: { key: 'a/0/0', deploymentId: 'd' },
} as Preview;

test('a live preview is degraded while its only node is cut off', () => {
  const cluster = new MiniCluster();
  cluster.addNode('n1');
  const spec = {
    name: 'web',
    labels: { [STACK_LABEL]: ID },
    mode: { type: 'replicated', replicas: 1 },
    task: { container: { image: 'web' } },
  } as const;
  cluster.run((tx) => createService(tx, spec, cluster));
  const source = { git: { previews: { project: 'previews', setAtMs: 0, expireAfterMs: 1 } } };
  const viewAfter = (waitMs: number) => {
    cluster.pass(waitMs);
    const { view } = cluster;
    const tx = {
      byName: (kind: 'stack', name: string) => (name === 'shop' ? source : view.byName(kind, name)),
      get: (kind: 'node', id: string) =>
        id === 'd' ? { id, state: 'live', liveAtMs: 1 } : view.get(kind, id),
      find: view.find.bind(view),
      tasksByService: view.tasksByService.bind(view),
    };
    return toPreviewView(tx as unknown as ReadTx, preview, cluster.nowMs);
  };
  expect(viewAfter(10_000)).not.toHaveProperty('isDegraded');
  cluster.killNode('n1');
  expect(viewAfter(60_000)).toMatchObject({
    state: 'live',
    isDegraded: true,
    error: expect.stringMatching(/^web: /),
  });
  cluster.reviveNode('n1');
  expect(viewAfter(60_000)).not.toHaveProperty('isDegraded');
});
