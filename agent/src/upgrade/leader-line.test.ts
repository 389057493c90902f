import { SwarmError, toErrorRecord } from '@skep/kernel';
import { UPGRADE_PATH, UpgradeQuestion, decodeFrame, type UpgradeAnswer } from '@skep/wire';
import { afterAll, expect, test } from 'vitest';

import { ManagerPorts } from '../worker/testing/manager-ports.ts';
import { openLeaderLine } from './leader-line.ts';

const ports = new ManagerPorts();
const { tls } = ports;
afterAll(() => {
  ports.close();
});

const aManager = (answer: (question: UpgradeQuestion) => UpgradeAnswer): Promise<string> =>
  ports.open(UPGRADE_PATH, (frame) => answer(decodeFrame(UpgradeQuestion, frame)));

const refusing = (error: SwarmError) => (): UpgradeAnswer => {
  const record = toErrorRecord(error);
  return { t: 'refused', error: { ...record, fields: undefined } };
};

test('a follower leads to the leader, which answers one question after the other', async () => {
  const leader = await aManager((question) =>
    question.t === 'report'
      ? { t: 'order', order: { do: question.report.holds.length === 0 ? 'wait' : 'end' } }
      : { t: 'part', data: new Uint8Array([question.offset]) },
  );
  const details = { leaderAddr: leader };
  const follower = await aManager(refusing(new SwarmError('not_leader', 'not the leader', { details })));
  const { line, order } = await openLeaderLine([follower], tls, { holds: [] });
  expect(order).toEqual({ do: 'wait' });
  expect([...(await line.read('a'.repeat(64), 7))]).toEqual([7]);
  expect(await line.report({ holds: ['a'.repeat(64)] })).toEqual({ do: 'end' });
  line.close();
  await expect(line.report({ holds: [] })).rejects.toMatchObject({ code: 'unavailable' });
});

test('managers that do not answer are passed over, and what the last one says is told', async () => {
  const gone = await ports.openBroken();
  const leader = await aManager(() => ({ t: 'order', order: { do: 'wait' } }));
  (await openLeaderLine([gone, leader], tls, { holds: [] })).line.close();
  const refusal = await aManager(refusing(new SwarmError('permission_denied', 'not now')));
  await expect(openLeaderLine([gone, refusal], tls, { holds: [] })).rejects.toThrow('not now');
  await expect(openLeaderLine([], tls, { holds: [] })).rejects.toThrow('no manager address is known');
});
