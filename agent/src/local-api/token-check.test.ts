import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { assertTokenMayUseHost } from './token-check.ts';

test('requires the admin role for a host request that carries a token', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-token-'));
  const socket = join(dir, 'manager.sock');
  const manager = createServer(({ headers }, response) => {
    response.statusCode = headers.authorization === 'unknown' ? 401 : 200;
    response.end(JSON.stringify({ role: headers.authorization }));
  });
  onTestFinished(() => {
    manager.closeAllConnections();
    manager.close();
    rmSync(dir, { recursive: true, force: true });
  });
  await assertTokenMayUseHost('POST /leave', undefined, socket);
  await assertTokenMayUseHost('POST /join', 'viewer', socket);
  await expect(assertTokenMayUseHost('POST /leave', 'admin', socket)).rejects.toThrow('can verify the token');

  await new Promise<void>((resolve) => manager.listen(socket, resolve));
  await assertTokenMayUseHost('POST /leave', 'admin', socket);
  await assertTokenMayUseHost('GET /info', 'viewer', socket);
  await expect(assertTokenMayUseHost('POST /init', 'viewer', socket)).rejects.toThrow(
    'requires the admin role',
  );
  await expect(assertTokenMayUseHost('POST /leave', 'unknown', socket)).rejects.toThrow('not valid');
});
