import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Client } from '@skep/contract';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster();
let server: TestApiServer;
let admin: Client;

beforeAll(async () => {
  server = await TestApiServer.start(cluster.first);
  admin = server.client(await server.bearer('admin'));
});

afterAll(() => server.stop());

test.each(['lastGood', 'priorGood'])(
  '%s is masked, and is a rollback target without the history database',
  async (field) => {
    const specOf = (image: string) => ({
      name: field,
      mode: { type: 'global' as const },
      task: { container: { image, env: ['PASSWORD=hunter2'] } },
    });
    const { item } = await admin.call('createService', { body: specOf('app:3') });
    await cluster.first.update(
      { actor: { name: 'system', from: '', via: 'system' }, requestId: field },
      (tx) => {
        tx.patch('cluster', tx.cluster()!.id, { maskSensitiveValues: true });
        tx.patch('service', item.id, { [field]: { spec: specOf('app:1'), specVersion: 1 } });
      },
    );
    const params = { service: field };
    const seen = JSON.stringify(
      await server.client(await server.bearer('viewer')).call('getService', { params }),
    );
    expect(seen).toContain('app:1');
    expect(seen).not.toContain('hunter2');

    await expect(admin.call('rollbackService', { params, body: { revision: 999 } })).rejects.toThrow(
      `revision IDs: ${String(item.specVersion)}, 1`,
    );
    const restored = await admin.call('rollbackService', { params, body: { revision: 1 } });
    expect(restored.item.spec.task.container.image).toBe('app:1');
  },
);

test('a stack rollback restores the default restart policy of each service', async () => {
  const params = { stack: 'shop' };
  const source = `services:
  db: { image: 'app:1', restart: always }
  migrate: { image: 'app:1', depends_on: [db], mem_limit: 64m }
  worker: { image: 'app:1', deploy: { replicas: 1 } }
`;
  const conditions = () =>
    Promise.all(
      ['shop_migrate', 'shop_worker'].map(
        async (service) =>
          (await admin.call('getService', { params: { service } })).spec.task.restart?.condition,
      ),
    );
  await admin.call('deployStack', { params, body: { source } });
  expect(await conditions()).toEqual(['on-failure', undefined]);
  await admin.call('deployStack', { params, body: { source: source.replaceAll('app:1', 'app:2') } });
  await admin.call('removeService', { params: { service: 'shop_worker' } });
  await admin.call('deployStack', { params, body: { revision: 1 } });
  expect(await conditions()).toEqual(['on-failure', undefined]);
});
