import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { sendRequest } from '@skep/io/http';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';

import { StartupServer } from './startup-server.ts';

vi.mock('@skep/controlplane', () => ({ isLocked: () => true, unlockDirectory: () => Uint8Array.of(1) }));

test('stops listening before it confirms an unlock, so that swarmd waits for the API', async () => {
  const raftDir = mkdtempSync(join(tmpdir(), 'skep-startup-'));
  const socketPath = join(raftDir, 'manager.sock');
  const wasListening: boolean[] = [];
  const onResponse = (): void => void wasListening.push(existsSync(socketPath));
  subscribe('http.server.response.finish', onResponse);
  onTestFinished(() => {
    unsubscribe('http.server.response.finish', onResponse);
    rmSync(raftDir, { recursive: true });
  });
  const server = new StartupServer({ socketPath, raftDir, logger: pino({ level: 'silent' }) });
  const unlocked = server.waitForUnlock();

  const response = await sendRequest({ socketPath, path: '/unlock' }, { method: 'POST', body: '{}' });

  expect(response.resume().statusCode).toBe(200);
  expect(await unlocked).toEqual(Uint8Array.of(1));
  expect(wasListening).toEqual([false]);
});
