import { SwarmError } from '@skep/kernel';
import { volumeClaimsOf, type ServiceSpec } from '@skep/model';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import type { ImageApi } from '../engine/api/image-api.ts';
import type { VolumeApi } from '../engine/api/volume-api.ts';
import { Harness } from './testing/harness.ts';

let harness: Harness;

beforeEach(async () => {
  harness = await Harness.start();
  await harness.makeManager();
});

afterEach(() => harness.stop());

const STACK = { 'com.docker.stack.namespace': 'shop' };

async function createService(ContainerSpec: object): Promise<string> {
  const body = {
    Name: 'db',
    Labels: STACK,
    TaskTemplate: { ContainerSpec },
    Mode: { Replicated: { Replicas: 0 } },
  };
  return String((await harness.call('POST', '/services/create', { body })).json.ID);
}

/** Reads a service and writes it back with another image, as `docker service update` does. */
async function updateImage(image: string): Promise<void> {
  const { Spec: body, Version } = (await harness.call('GET', '/services/db')).json;
  body.TaskTemplate.ContainerSpec.Image = image;
  const path = `/services/db/update?version=${String(Version.Index)}`;
  expect((await harness.call('POST', path, { body })).status).toBe(200);
}

const externalOf = ({ name, labels, task }: ServiceSpec): string[] =>
  volumeClaimsOf({
    serviceId: '',
    serviceName: name,
    serviceLabels: labels,
    mounts: task.container.mounts,
    slot: 1,
  })
    .filter(({ isExternal }) => isExternal)
    .map((claim) => claim.name);

test('an external volume of docker stack deploy stays external through a service update', async () => {
  const id = await createService({
    Image: 'pg:1',
    Mounts: [
      { Type: 'volume', Source: 'old', Target: '/old', VolumeOptions: {} },
      { Type: 'volume', Source: 'own', Target: '/own', VolumeOptions: { Labels: STACK } },
      { Type: 'volume', Source: 'added', Target: '/added' },
    ],
  });
  expect(externalOf(harness.swarm.cluster.view.get('service', id)!.spec)).toEqual(['old']);
  await updateImage('pg:2');
  expect(externalOf(harness.swarm.cluster.view.get('service', id)!.spec)).toEqual(['old']);
});

/** Makes `app:1` the only image of the node, and a last copy. Returns whether a prune would remove it. */
function holdLastCopy(isConfirmed = true): () => Promise<boolean | undefined> {
  const { tags } = harness.engine.images;
  const images: ImageApi = harness.engine.images;
  tags.clear();
  tags.add('app:1');
  const inspect = images.inspect.bind(images);
  vi.spyOn(images, 'inspect').mockImplementation(() => inspect('app:1'));
  vi.spyOn(images, 'lastCopies').mockImplementation((ids) => Promise.resolve({ ids, isConfirmed }));
  const prune = vi.spyOn(images, 'prune');
  return async () => {
    await harness.call('POST', `/images/prune?filters=${encodeURIComponent('{"dangling":["false"]}')}`);
    return prune.mock.lastCall?.[0]?.isPrunable?.(await inspect('app:1'));
  };
}

const removalError = async (): Promise<unknown> =>
  (await harness.call('DELETE', '/images/app:1')).json.message;

test('keeps the last copy of an image while a service without tasks, or its rollback, needs it', async () => {
  const isPruned = holdLastCopy();
  expect(await isPruned()).toBe(true);
  await createService({ Image: 'app:1' });
  expect(await isPruned()).toBe(false);
  expect(await removalError()).toMatch(/must be forced.* service db needs/);
  await updateImage('app:2');
  expect(await isPruned()).toBe(false);
  expect(await removalError()).toContain('a rollback of service db needs');
  expect((await harness.call('DELETE', '/images/app:1?force=1')).status).toBe(200);
});

test('keeps an image that is in no registry when no leader responds', async () => {
  expect(await holdLastCopy(false)()).toBe(false);
  expect(await removalError()).toContain('no leader is available');
});

test('a worker keeps what the leader does not release', async () => {
  harness.node.current = { ...harness.node.current, isManager: false };
  expect(await holdLastCopy()()).toBe(false);
});

test('a volume prune on a worker keeps bound volumes, and all named ones without a leader', async () => {
  const volumes: VolumeApi = harness.engine.volumes;
  const all = await Promise.all(['bound', 'unused'].map((name) => volumes.create({ name })));
  const prune = vi.spyOn(volumes, 'prune');
  const pruned = async (): Promise<string[]> => {
    await harness.call('POST', `/volumes/prune?filters=${encodeURIComponent('{"all":["true"]}')}`);
    return all.filter((volume) => prune.mock.lastCall?.[0]?.isPrunable?.(volume)).map(({ name }) => name);
  };
  harness.node.current = { ...harness.node.current, isManager: false };
  const call = vi.fn().mockResolvedValue({ names: ['bound'] });
  Object.assign(harness.context, { managerClient: () => ({ call }) });
  expect(await pruned()).toEqual(['unused']);
  call.mockRejectedValue(new SwarmError('unavailable', 'no leader'));
  expect(await pruned()).toEqual([]);
});

test('a volume prune without "all" keeps an anonymous volume that a service mounts by name', async () => {
  const volumes: VolumeApi = harness.engine.volumes;
  const volume = await volumes.create({});
  const prune = vi.spyOn(volumes, 'prune');
  const isPrunable = async (names: string[]): Promise<boolean | undefined> => {
    Object.assign(harness.context, { managerClient: () => ({ call: () => Promise.resolve({ names }) }) });
    await harness.call('POST', '/volumes/prune');
    return prune.mock.lastCall?.[0]?.isPrunable?.(volume);
  };
  expect(await isPrunable([volume.name])).toBe(false);
  expect(await isPrunable([])).toBe(true);
});

const BOUND = { names: ['data'], bound: [{ name: 'data', services: ['db'] }] };

test.each([
  ['a bound volume', BOUND, false, /service db; remove the service.*--force/],
  ['a stale copy', { names: ['data'], bound: [] }, true, /^$/],
  ['the volume of a task without a leader', undefined, true, /no leader/],
  ['a transferred volume without a leader', undefined, undefined, /no leader/],
  ['a standalone volume without a leader', undefined, false, /^$/],
])('checks the removal of %s', async (_title, response, wasUsedByTask, error) => {
  const { volumes } = harness.engine;
  volumes.volumes.set('data', { ...(await volumes.create({ name: 'data' })), wasUsedByTask });
  const call = () => (response ? Promise.resolve(response) : Promise.reject(new Error('timed out')));
  Object.assign(harness.context, { managerClient: () => ({ call }) });
  const { status, json } = await harness.call('DELETE', '/volumes/data');
  expect(status === 409 ? json.message : '').toMatch(error);
  expect(volumes.volumes.has('data')).toBe(status === 409);
});

test('force removes a bound volume, unless Compose sets it', async () => {
  await harness.engine.volumes.create({ name: 'data' });
  Object.assign(harness.context, { managerClient: () => ({ call: () => Promise.resolve(BOUND) }) });
  const headers = { 'user-agent': 'compose/v2.39.1' };
  expect((await harness.call('DELETE', '/volumes/data?force=1', { headers })).status).toBe(409);
  expect((await harness.call('DELETE', '/volumes/data?force=1')).status).toBe(204);
});
