import { expect, test } from 'vitest';

import { resolveReceiver } from './log-connection.ts';

const addresses = [
  { address: '10.0.0.1', family: 4 },
  { address: '::ffff:127.0.0.1', family: 6 },
];
const resolve = () => Promise.resolve(addresses);

test('a task cannot reach the loopback address under another name', async () => {
  await expect(resolveReceiver('logs.test', true, resolve)).rejects.toMatchObject({
    code: 'LOOPBACK_NOT_ALLOWED',
  });
  expect(await resolveReceiver('localhost', true, resolve)).toEqual(addresses);
  expect(await resolveReceiver('logs.test', false, resolve)).toEqual(addresses);
});
