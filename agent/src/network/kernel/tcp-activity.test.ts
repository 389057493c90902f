import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';

import { expect, onTestFinished, test } from 'vitest';

import { readTcpActivity } from './tcp-activity.ts';

test.each(['127.0.0.1', '::ffff:127.0.0.1'])('lists a connection to %s until it is closed', async (host) => {
  const server = createServer().listen(0, host);
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const peers = async () =>
    (await readTcpActivity(process.pid, true)).connections.flatMap(({ localPort, peer }) =>
      localPort === port ? [peer] : [],
    );
  const before = await readTcpActivity(process.pid, false);

  const client = connect({ host: '127.0.0.1', port, localAddress: '127.0.0.9' });
  await once(server, 'connection');
  // The kernel can omit a socket while others on the host are opened or closed.
  await expect.poll(peers).toEqual(['127.0.0.9']);
  expect((await readTcpActivity(process.pid, false)).acceptedTotal).toBeGreaterThan(before.acceptedTotal);

  await once(client.end(), 'close');
  expect(await peers()).toEqual([]);
});

test('rejects for a process that does not exist', async () => {
  await expect(readTcpActivity(0, true)).rejects.toThrow('ENOENT');
});
