import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { expect, onTestFinished, test } from 'vitest';

import { listenerFingerprint } from './host-listeners.ts';

/** Other tests open listeners at the same time, so the fingerprint cannot be compared as a whole. */
const hasPort = async (port: number): Promise<boolean> =>
  (await listenerFingerprint(new Set())).split(',').some((entry) => entry.startsWith(`${String(port)} `));

test('only the listener of another process causes a search for its owner', async () => {
  const own = createServer().listen(0, '0.0.0.0');
  onTestFinished(() => void own.close());
  await once(own, 'listening');
  const script =
    "const s = require('net').createServer().listen(0, () => console.log(String(s.address().port)))";
  const other = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void other.kill());
  const [output] = (await once(other.stdout, 'data')) as [Buffer];
  expect(await hasPort(Number(String(output)))).toBe(true);
  expect(await hasPort((own.address() as AddressInfo).port)).toBe(false);
});
