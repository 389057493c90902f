import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';

import { expect, onTestFinished, test } from 'vitest';

import { listTcpListeners } from './socket-diag.ts';

test('lists a listener, but not its connections', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect(port, '127.0.0.1');
  onTestFinished(() => void (client.destroy(), server.close()));
  await once(client, 'connect');
  const found = listTcpListeners()?.filter(
    (each) => [port, client.localPort].includes(each.port) && each.address === '7f000001',
  );
  expect(found).toEqual([{ address: '7f000001', port, inode: expect.any(Number) as number }]);
});

test('returns undefined for a process that does not exist', () => {
  expect(listTcpListeners(2 ** 30)).toBeUndefined();
});
