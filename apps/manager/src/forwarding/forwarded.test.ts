import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { handleForwarded } from './forwarded.ts';

test('opens a connection per request, because an idle one may close while a request is written', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-forwarded-'));
  const socketPath = join(folder, 'api.sock');
  const server = createServer((_request, response) => response.end('{}'));
  let connections = 0;
  server.on('connection', () => {
    connections += 1;
  });
  await new Promise<void>((resolve) => void server.listen(socketPath, resolve));
  try {
    for (let i = 0; i < 2; i += 1) {
      const response = await handleForwarded(socketPath, {
        method: 'POST',
        path: '/api/v1/configs',
        headers: {},
      });
      expect(response.status).toBe(200);
    }
    expect(connections).toBe(2);
  } finally {
    server.close();
    rmSync(folder, { recursive: true });
  }
});
