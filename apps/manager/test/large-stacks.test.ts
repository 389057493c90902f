import { SwarmError } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import type { Service } from '@skep/model';
import { rollbackService } from '@skep/orchestrator/features/services/service';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

/** With its network and its config, the soak size is the largest stack allowed. */
const SERVICES = testSize({ gate: 210, soak: 998 });
const params = { stack: 'big' };

let cluster: FakeCluster;
let server: TestApiServer;

beforeEach(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
});

afterEach(() => server.stop());

function sourceOf({ count = SERVICES, value = '1', config = 'one', extra = '' } = {}): string {
  const service = `{image: web, configs: [c], environment: {V: "${value}"}, deploy: {replicas: 0}}`;
  const services = Array.from({ length: count }, (_, index) => `  s${String(index)}: ${service}\n`);
  return `configs: {c: {content: ${config}}}\nservices:\n${services.join('')}${extra}`;
}

const deploy = (source: string, planId?: string) =>
  server.local().call('deployStack', { params, body: { source, planId } });
const containers = () =>
  cluster.first.view((tx) =>
    tx
      .list('service')
      .flatMap(({ spec, pendingDelete }) => (pendingDelete === true ? [] : [spec.task.container])),
  );

/** Makes the write after the next batch fail once. */
function failAfterOneBatch(): void {
  const apply = cluster.apply.bind(cluster);
  vi.spyOn(cluster, 'apply')
    .mockImplementationOnce(apply)
    .mockImplementationOnce(() => {
      throw new SwarmError('unavailable', 'no quorum');
    });
}

test('a stack of more than 200 objects is planned, deployed, changed and removed', async () => {
  const { planId, blockers } = await server
    .local()
    .call('planStack', { params, body: { source: sourceOf() } });
  expect(blockers).toEqual([]);
  const { plan } = await deploy(sourceOf(), planId);
  expect(plan.planId).toBe(planId);
  const { item } = await deploy(sourceOf({ value: '2' }));
  expect(item).toMatchObject({
    revision: 2,
    services: SERVICES,
    deployment: { revision: 2, counts: { inProgress: SERVICES } },
  });
  expect(containers().map(({ env }) => env)).toEqual(Array(SERVICES).fill(['V=2']));
  const revisions = cluster.first
    .historyAfter(0, 100_000)
    .filter(({ record }) => record.type === 'serviceRevision');
  expect(revisions).toHaveLength(2 * SERVICES);

  failAfterOneBatch();
  await expect(server.local().call('removeStack', { params })).rejects.toThrow('run the command again');
  await server.local().call('removeStack', { params });
  expect(containers()).toEqual([]);
  expect(cluster.first.view((tx) => tx.count('stack') + tx.count('config'))).toBe(0);
}, 120_000);

test.each([2, SERVICES])(
  'the response has the spec versions that the deploy stored (%i services)',
  async (count) => {
    await deploy(sourceOf({ count }));
    const apply = cluster.apply.bind(cluster);
    let rolledBack: Service | undefined;
    vi.spyOn(cluster, 'apply').mockImplementationOnce((entry) => {
      apply(entry);
      rolledBack = cluster.first.view((tx) => tx.list('service').find(({ updateStatus }) => updateStatus));
      cluster.commit((tx) => rollbackService(tx, { service: rolledBack?.id ?? '' }));
    });
    const { services } = await deploy(sourceOf({ count, value: '2' }));
    expect(services).toHaveLength(count);
    expect(services).toContainEqual({
      id: rolledBack?.id,
      specVersion: rolledBack?.specVersion,
      updateState: 'updating',
    });
  },
  120_000,
);

test('repeating an interrupted deploy gives every service the new config', async () => {
  await deploy(sourceOf());
  failAfterOneBatch();
  await expect(deploy(sourceOf({ config: 'two' }))).rejects.toThrow('stopped after 64 objects of stack big');
  expect(await server.local().call('getStack', { params })).toMatchObject({
    revision: 1,
    incompleteDeploy: { replaced: ['config/big_c'] },
  });
  const { item } = await deploy(sourceOf({ config: 'two' }));
  expect([item.revision, item.incompleteDeploy]).toEqual([2, undefined]);
  const id = cluster.first.view((tx) => tx.byName('config', 'big_c')?.id);
  expect(containers().map(({ configs }) => configs?.[0]?.configId)).toEqual(Array(SERVICES).fill(id));
}, 120_000);

test('a large deploy whose last service is not permitted writes nothing', async () => {
  const source = sourceOf({ count: 210, extra: '  z: {image: web, volumes: ["/etc:/host"]}\n' });
  const deployer = server.client(await server.bearer('deployer'));
  await expect(deployer.call('deployStack', { params, body: { source } })).rejects.toThrow('host.paths');
  expect(containers()).toEqual([]);
}, 120_000);

test('splits a deploy into smaller batches if a few objects exceed the entry size limit', async () => {
  const names = ['a', 'b', 'c', 'd', 'e'];
  const configs = names.map((name) => `${name}: {file: ./${name}}`).join(', ');
  const source = `configs: {${configs}}\nservices: {s: {image: web, configs: [${names.join(', ')}]}}`;
  const files = Object.fromEntries(
    names.map((name) => [`./${name}`, Buffer.alloc(400_000, name).toString('base64')]),
  );
  await server.local().call('deployStack', { params, body: { source, files } });
  expect(containers()[0]?.configs).toHaveLength(5);
}, 120_000);
