import { SwarmError } from '@skep/kernel';
import { RPC_TABLE, decodeFrame, type RpcRequest } from '@skep/wire';
import { afterAll, expect, test } from 'vitest';

import { FakeManagers, refusing } from '../cluster/testing/fake-managers.ts';
import { ImageLocator } from './image-locator.ts';

const ports = new FakeManagers();
afterAll(() => {
  ports.close();
});

const REQUEST: RpcRequest<'findImage'> = { image: 'app', failedNodes: [], hasRegistryFailed: false };
const aLocator = (...managers: string[]): ImageLocator => new ImageLocator(ports.client(...managers));
const aManager = (respond: (request: RpcRequest<'findImage'>) => object): Promise<string> =>
  ports.open('/images/place', (frame) => respond(decodeFrame(RPC_TABLE.findImage.request, frame)));

test('finds the leader and sends it one request at a time', async () => {
  let leaderCalls = 0;
  const leader = await aManager(() => {
    leaderCalls += 1;
    return leaderCalls === 1 ? { t: 'wait', afterMs: 10 } : { t: 'registry' };
  });
  const details = { leaderAddr: leader };
  let followerCalls = 0;
  const follower = await aManager(() => {
    followerCalls += 1;
    return refusing(new SwarmError('not_leader', 'not the leader', { details }))();
  });
  const locator = aLocator(await ports.openBroken(), follower);
  expect(await locator.call('findImage', REQUEST)).toEqual({ t: 'wait', afterMs: 10 });
  expect(await locator.call('findImage', REQUEST)).toEqual({ t: 'registry' });
  expect(followerCalls).toBe(1);
  locator.close();
});

test('returns undefined if the managers are unknown, unreachable, without the endpoint or failing', async () => {
  expect(await aLocator().call('findImage', REQUEST)).toBeUndefined();
  expect(await aLocator(await ports.openBroken()).call('findImage', REQUEST)).toBeUndefined();
  expect(await aLocator(await ports.open('/session', () => ({}))).call('findImage', REQUEST)).toBeUndefined();
  expect(
    await aLocator(await aManager(refusing(new SwarmError('internal', 'a fault')))).call(
      'findImage',
      REQUEST,
    ),
  ).toBeUndefined();
});

test('throws an error that the user must resolve', async () => {
  const details = { reason: 'image.ambiguous' };
  const ambiguous = new SwarmError('failed_precondition', 'app means different images', { details });
  await expect(aLocator(await aManager(refusing(ambiguous))).call('findImage', REQUEST)).rejects.toThrow(
    /different images/,
  );
});
