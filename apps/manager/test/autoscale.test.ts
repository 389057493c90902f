import type { Client } from '@skep/contract';
import { applyAutoscale } from '@skep/orchestrator/features/autoscale/autoscale';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster(2);
let leader: TestApiServer;
let follower: TestApiServer;
let api: Client;

beforeAll(async () => {
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  api = leader.local();
});

afterAll(() => Promise.all([leader.stop(), follower.stop()]));

const composeOf = (image: string, max = 8): string => `services:
  web:
    image: ${image}
    deploy:
      replicas: 2
      labels: { skep.autoscale.max: ${String(max)}, skep.autoscale.cpu: 0.5 }
`;

/** Deploys a stack, and scales its service to 5 as the autoscaler does. */
async function deployScaled(stack: string): Promise<{ readonly service: string }> {
  await api.call('deployStack', { params: { stack }, body: { source: composeOf('app:1') } });
  const decision = { from: 2, to: 5, metric: 'cpu', observed: 1.2, target: 0.5 };
  cluster.commit((tx) => applyAutoscale(tx, tx.byName('service', `${stack}_web`)!, decision));
  return { service: `${stack}_web` };
}

test('every manager serves the status to a viewer', async () => {
  const params = await deployScaled('status');
  const viewer = follower.client(await leader.bearer('viewer'));
  const status = await viewer.call('getAutoscaler', { params, headers: { 'accept-language': 'fr' } });
  expect(status).toMatchObject({
    state: 'measuring',
    message: expect.stringContaining('attend les métriques') as string,
    replicas: 5,
    max: 8,
    metrics: [{ metric: 'cpu', target: 0.5, isComplete: false }],
    lastDecision: { from: 2, to: 5, observed: 1.2 },
  });
  await api.call('createService', {
    body: { name: 'plain', task: { container: { image: 'a' } }, mode: { type: 'global' } },
  });
  expect((await viewer.call('listAutoscalers', {})).items).toMatchObject([{ name: 'status_web' }]);
  await expect(viewer.call('getAutoscaler', { params: { service: 'plain' } })).rejects.toMatchObject({
    code: 'not_found',
  });
});

test('the plan of a stack shows neither a replica change nor drift', async () => {
  await deployScaled('plan');
  const actionOf = async (source: string): Promise<unknown> => {
    const { actions } = await api.call('createPlan', { body: { kind: 'stack', name: 'plan', source } });
    const { op, changes, drift } = actions.find(({ kind }) => kind === 'service')!;
    return { op, drift, paths: changes.map(({ path }) => path).filter((path) => !path.startsWith('labels')) };
  };
  expect(await actionOf(composeOf('app:1'))).toEqual({ op: 'keep', paths: [] });
  expect(await actionOf(composeOf('app:2'))).toEqual({ op: 'update', paths: ['task.container.image'] });
  expect(await actionOf(composeOf('app:1', 3))).toEqual({ op: 'update', paths: ['mode.replicas'] });
});

test('an update keeps the count with a warning, unless it is a manual scale', async () => {
  const params = await deployScaled('update');
  const body = { mode: { replicas: 3 } };
  expect(await api.call('patchService', { params, body })).toMatchObject({
    item: { spec: { mode: { replicas: 5 } } },
    warnings: [expect.stringContaining('is 5, not 3')],
  });
  const { item, warnings } = await api.call('patchService', { params, body, query: { scale: true } });
  expect([item.spec.mode, warnings]).toEqual([{ type: 'replicated', replicas: 3 }, undefined]);
  await expect(api.call('scaleService', { params, body: { replicas: 9 } })).rejects.toMatchObject({
    fields: [{ path: 'mode.replicas' }],
  });
});

test('the Compose editor of a service exports the labels and keeps the count', async () => {
  const params = await deployScaled('editor');
  const { source: from } = await api.call('exportService', { params });
  expect(from).toContain('skep.autoscale.max');
  const source = from.replace('replicas: 5', 'replicas: 7');
  expect(await api.call('planService', { params, body: { from, source } })).toMatchObject({
    actions: [{ changes: [] }],
    warnings: expect.arrayContaining([expect.objectContaining({ code: 'autoscaled' })]) as unknown,
  });
});
