import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { connectManager } from './manager-transport.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-transport-'));
});
afterEach(() => {
  rmSync(directory, { recursive: true });
});

const REQUEST = { method: 'POST', path: '/api/v1/services', headers: {}, body: '{}' } as const;

test('waits for the manager to start listening, and sends the request once', async () => {
  const path = join(directory, 'manager.sock');
  const connection = connectManager(path);
  const pending = connection.transport(REQUEST);
  const requestedUrls: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    requestedUrls.push(request.url);
    response.end('there');
  });
  setTimeout(() => server.listen(path), 150);
  expect(await pending).toEqual({ status: 200, body: 'there' });
  expect(requestedUrls).toEqual([REQUEST.path]);
  await connection.close();
  server.close();
});

test('fails with unavailable if the manager does not start in time', async () => {
  const connection = connectManager(join(directory, 'manager.sock'), 200);
  await expect(connection.transport(REQUEST)).rejects.toMatchObject({ code: 'unavailable' });
  await connection.close();
});
