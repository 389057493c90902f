import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { ProjectFixture, sourceOf } from './project-fixture.ts';

const fixture = new ProjectFixture();
const view = () => fixture.cluster.store.view();
const params = { stack: 'shop' };
let headers: Record<string, string>;

async function streamOf(project: string) {
  const socket = await fixture.follower.socket(`/stream?project=${project}`, headers, 'console.v1').open();
  socket.send({ t: 'hello', v: 1, topics: ['networks'] });
  await socket.frame('snap');
  return socket;
}

beforeAll(async () => {
  await fixture.start(['staging', 'production']);
  await fixture.root('staging').call('deployStack', { params, body: { source: sourceOf('shop', 7001) } });
  headers = await fixture.signIn('ada', 'none');
  await fixture.bind('staging', 'ada', 'admin');
  await fixture.bind('production', 'ada', 'admin');
});

afterAll(() => fixture.stop());

test('the administrator of both projects cannot move a stack, or read a move', async () => {
  const ada = fixture.follower.client({ ...headers, 'x-skep-project': 'staging' });
  const denied = { code: 'permission_denied' };
  await expect(ada.call('moveStack', { params, body: { to: 'production' } })).rejects.toMatchObject(denied);
  await expect(ada.call('getStackMove', { params })).rejects.toMatchObject(denied);
});

test('a dry run changes nothing, and a move needs the stack of its plan', async () => {
  const root = fixture.root('staging');
  const { plan, item } = await root.call('moveStack', { params, body: { to: 'production', dryRun: true } });
  expect([item, view().list('stackMove')]).toEqual([undefined, []]);
  expect(plan.services).toEqual([{ name: 'staging--shop_web', newName: 'production--shop_web' }]);
  await root.call('deployStack', { params, body: { source: sourceOf('shop', 7002) } });
  fixture.cluster.commit((tx) => {
    tx.patch('service', fixture.service('staging--shop_web').id, {
      updateStatus: undefined,
      lastGood: undefined,
    });
  });
  await expect(
    root.call('moveStack', { params, body: { to: 'production', digest: plan.digest } }),
  ).rejects.toThrow('has changed since the plan');
});

test('the stream of each project shows its own side of a move', async () => {
  const [staging, production] = [await streamOf('staging'), await streamOf('production')];
  const { id } = view().byName('network', 'staging--shop_default')!;
  await fixture.root('staging').call('moveStack', { params, body: { to: 'production' } });
  await until('the move has ended', () => view().list('stackMove')[0]?.endedAtMs !== undefined);
  expect((await fixture.root('staging').call('getStackMove', { params })).item).toMatchObject({
    phase: 'completed',
  });
  expect(await staging.frame('delta')).toMatchObject({ ops: [['networks', '-', id]] });
  const arrived = await production.frame('delta');
  expect(arrived).toMatchObject({
    ops: [['networks', '+', id, { spec: { name: 'production--shop_default' } }]],
  });
  expect(JSON.stringify(arrived)).not.toContain('staging');
  expect(
    view()
      .servicesByDomain('shop.example.com')
      .map(({ spec }) => spec.name),
  ).toEqual(['production--shop_web']);
});

test('the stored Compose file deploys in the new project, with the same secrets', async () => {
  const root = fixture.root('production');
  const item = await root.call('getStackSource', { params });
  const before = view()
    .list('secret')
    .map(({ id }) => id);
  await root.call('deployStack', { params, body: { source: item.source } });
  expect(
    view()
      .list('secret')
      .map(({ id }) => id),
  ).toEqual(before);
});
