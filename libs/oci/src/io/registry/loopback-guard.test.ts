import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { expect, onTestFinished, test } from 'vitest';

import { registryPool } from './registry-connection.ts';

test('blocks loopback URLs unless the registry itself is on loopback', async () => {
  let connections = 0;
  const server = createServer((_request, response) => response.end()).on('connection', () => connections++);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const url = `http://localhost:${String((server.address() as AddressInfo).port)}/blob`;
  const follow = async (registry: string): Promise<number> => {
    const pool = registryPool(registry, {}, false);
    onTestFinished(() => pool.destroy());
    return (await pool.request(url)).statusCode;
  };
  // The remote registry itself is never contacted.
  await expect(follow('192.0.2.1:5000')).rejects.toThrow('refers to the loopback address');
  expect(connections).toBe(0);
  expect(await follow('127.0.0.1:5000')).toBe(200);
});
