import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';

import { expect, test } from 'vitest';

import { reservePort } from './reserve-port.ts';

test('a reserved port is free, and is not an ephemeral port', async () => {
  const port = await reservePort();
  const server = createServer().listen(port, '127.0.0.1');
  await once(server, 'listening');
  server.close();
  expect(port).toBeLessThan(32_768);
});

test('no other call or process gets a reserved port, although nothing listens on it', async () => {
  const own = await Promise.all([reservePort(), reservePort()]);
  const module = new URL('./reserve-port.ts', import.meta.url).href;
  const script = `import('${module}').then(async (m) => process.stdout.write(String(await m.reservePort())))`;
  const other = Number(execFileSync(process.execPath, ['-e', script], { encoding: 'utf8' }));
  expect(other).toBeGreaterThan(0);
  expect(new Set([...own, other]).size).toBe(3);
});
