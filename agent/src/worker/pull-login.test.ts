import { SwarmError, toErrorRecord } from '@skep/kernel';
import { PULL_LOGIN_PATH, PullLoginRequest, decodeFrame, type PullLoginAnswer } from '@skep/wire';
import { afterAll, expect, test } from 'vitest';

import { pullLoginFrom } from './pull-login.ts';
import { ManagerPorts } from './testing/manager-ports.ts';

const ports = new ManagerPorts();
afterAll(() => {
  ports.close();
});

const request = { taskId: 't1', image: 'registry.example/web', refused: [] };
const ask = (...managers: string[]) =>
  pullLoginFrom(
    () => managers,
    () => Promise.resolve(ports.tls),
  )(request);
const aManager = (answer: (question: PullLoginRequest) => PullLoginAnswer): Promise<string> =>
  ports.open(PULL_LOGIN_PATH, (frame) => answer(decodeFrame(PullLoginRequest, frame)));
const refusing = (error: SwarmError) => (): PullLoginAnswer => {
  const record = toErrorRecord(error);
  return { t: 'refused', error: { ...record, fields: undefined } };
};

test('the leader gives the login, wherever the question begins', async () => {
  const leader = await aManager(({ image }) => ({
    t: 'login',
    login: { id: image, credentials: { username: 'ada', password: 'x' } },
  }));
  const details = { leaderAddr: leader };
  const follower = await aManager(refusing(new SwarmError('not_leader', 'not the leader', { details })));
  expect(await ask(await ports.openBroken(), follower)).toMatchObject({ id: request.image });
});

test('a manager of version 0.1.0 has no logins', async () => {
  expect(await ask(await ports.open('/session', () => ({})))).toBeUndefined();
});

test('a refusal is told, also when others are asked after it', async () => {
  const refusal = await aManager(refusing(new SwarmError('permission_denied', 'no task of yours')));
  await expect(ask(refusal, await ports.openBroken())).rejects.toThrow('no task of yours');
  await expect(ask()).rejects.toThrow('no manager address is known');
});
