import { SwarmError } from '@skep/kernel';
import type { UpgradeReport } from '@skep/model';
import { RPC_TABLE, decodeFrame, type RpcRequest } from '@skep/wire';
import { afterAll, expect, test } from 'vitest';

import { FakeManagers, refusing } from './testing/fake-managers.ts';

const ports = new FakeManagers();
afterAll(() => {
  ports.close();
});

const request = { taskId: 't1', image: 'registry.example/web', refused: [] };
const getCredentials = async (...managers: string[]): Promise<object | undefined> =>
  (await ports.client(...managers).call('pullCredentials', request)).login;
const aManager = (respond: (request: RpcRequest<'pullCredentials'>) => object): Promise<string> =>
  ports.open('/registry/login', (frame) => respond(decodeFrame(RPC_TABLE.pullCredentials.request, frame)));

test('gets credentials from the leader after a redirect', async () => {
  const leader = await aManager(({ image }) => ({
    t: 'login',
    login: { id: image, credentials: { username: 'ada', password: 'x' } },
  }));
  const details = { leaderAddr: leader };
  const follower = await aManager(refusing(new SwarmError('not_leader', 'not the leader', { details })));
  expect(await getCredentials(await ports.openBroken(), follower)).toMatchObject({ id: request.image });
});

test('reports a rejection even if a later manager is unreachable', async () => {
  const refusal = await aManager(refusing(new SwarmError('permission_denied', 'no task of yours')));
  await expect(getCredentials(refusal, await ports.openBroken())).rejects.toThrow('no task of yours');
  await expect(getCredentials()).rejects.toThrow('no manager address is known');
});

const UpgradeRequest = RPC_TABLE.reportUpgrade.request.or(RPC_TABLE.readPackage.request);
const NO_PACKAGES: { report: UpgradeReport } = { report: { holds: [] } };

test('follows a redirect, and then keeps the connection to the leader', async () => {
  const leader = await ports.open('/upgrade', (frame) => {
    const message = decodeFrame(UpgradeRequest, frame);
    return message.t === 'report'
      ? { t: 'order', order: { do: message.report.holds.length === 0 ? 'wait' : 'end' } }
      : { t: 'part', data: new Uint8Array([message.offset]) };
  });
  const details = { leaderAddr: leader };
  const follower = await ports.open(
    '/upgrade',
    refusing(new SwarmError('not_leader', 'not the leader', { details })),
  );
  const connection = ports.client(follower).connect();
  const digest = 'a'.repeat(64);
  expect((await connection.call('reportUpgrade', NO_PACKAGES)).order).toEqual({ do: 'wait' });
  expect([...(await connection.call('readPackage', { digest, offset: 7 })).data]).toEqual([7]);
  expect((await connection.call('reportUpgrade', { report: { holds: [digest] } })).order).toEqual({
    do: 'end',
  });
  connection.close();
  await expect(connection.call('reportUpgrade', NO_PACKAGES)).rejects.toMatchObject({ code: 'unavailable' });
});

test('skips unreachable managers, and reports the error of the one that responds', async () => {
  const gone = await ports.openBroken();
  const leader = await ports.open('/upgrade', () => ({ t: 'order', order: { do: 'wait' } }));
  await ports.client(gone, leader).call('reportUpgrade', NO_PACKAGES);
  const refusal = await ports.open('/upgrade', refusing(new SwarmError('permission_denied', 'not now')));
  await expect(ports.client(gone, refusal).call('reportUpgrade', NO_PACKAGES)).rejects.toThrow('not now');
  await expect(ports.client().call('reportUpgrade', NO_PACKAGES)).rejects.toThrow(
    'no manager address is known',
  );
});
