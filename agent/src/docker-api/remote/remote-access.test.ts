import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';

import { reservePort } from '@skep/kernel/testing';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';

import type { ManagerGate } from './manager-gate.ts';
import { RemoteAccess } from './remote-access.ts';

// RemoteAccess loads the listener on demand, which must not count against the timeouts.
await import('./tls-listener.ts');

const HOST = '127.0.0.1';
const WAIT = { timeout: 10_000 };

/** Starts a listener on loopback, with a fake manager and a timer that the test fires. */
async function start() {
  const cwd = mkdtempSync(join(tmpdir(), 'skep-listener-'));
  const openssl = (args: string): string =>
    execFileSync('openssl', args.split(' '), { cwd, stdio: 'pipe' }).toString();
  const caPem = openssl(
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -subj /CN=ca',
  );
  writeFileSync(join(cwd, 'ca.pem'), caPem);
  const port = await reservePort();
  const signServerKey = vi.fn((publicKeyPem: string) => {
    writeFileSync(join(cwd, 'key.pem'), publicKeyPem);
    return Promise.resolve(
      openssl('x509 -new -force_pubkey key.pem -subj /CN=localhost -CA ca.pem -CAkey ca.key'),
    );
  });
  const settings = () => Promise.resolve({ address: HOST, port, caPem, hosts: [] });
  const after = vi.fn((_delayMs: number, _run: () => void) => () => undefined);
  const access = new RemoteAccess({
    gate: { settings, signServerKey } as unknown as ManagerGate,
    api: { serveRemote: () => undefined },
    timers: { after },
    log: pino({ level: 'silent' }),
  });
  onTestFinished(() => {
    access.close();
    rmSync(cwd, { recursive: true });
  });
  access.refresh();
  await vi.waitFor(() => expect(after).toHaveBeenCalled(), WAIT);
  const open = (localAddress = HOST): Socket => connect({ host: HOST, port, localAddress });
  /** Returns the serial number of the server's certificate. */
  const handshake = async (localAddress?: string): Promise<string | undefined> => {
    const socket = connectTls({ socket: open(localAddress), ca: caPem, servername: 'localhost' });
    await once(socket, 'secureConnect');
    const serialNumber = socket.getPeerX509Certificate()?.serialNumber;
    socket.destroy();
    return serialNumber;
  };
  return { open, handshake, after, signServerKey };
}

test('limits the connections of one address, and still accepts other addresses', async () => {
  const { open, handshake } = await start();
  const idle = Array.from({ length: 250 }, () => open().on('error', () => undefined));
  await Promise.all(idle.map((socket) => once(socket, 'connect')));
  await expect(handshake()).rejects.toMatchObject({ code: 'ECONNRESET' });
  expect(await handshake('127.0.0.2')).toBeDefined();
  idle.pop()?.destroy();
  await vi.waitFor(() => handshake(), WAIT);
  // The handshake timeout would have closed the others as well.
  expect(idle.filter((socket) => socket.destroyed)).toHaveLength(0);
});

test.each([
  ['after a day', 86_400_000],
  ['when the clock is set back', -7_200_000],
])('renews the server certificate %s, and retries a failed renewal', async (_when, deltaMs) => {
  const { handshake, after, signServerKey } = await start();
  const first = await handshake();
  after.mock.lastCall?.[1]();
  expect(await handshake()).toBe(first);
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + deltaMs);
  onTestFinished(() => now.mockRestore());
  signServerKey.mockRejectedValueOnce(new Error('no manager'));
  for (const count of [3, 4]) {
    after.mock.lastCall?.[1]();
    await vi.waitFor(() => expect(after).toHaveBeenCalledTimes(count), WAIT);
  }
  expect(after.mock.calls.map(([delayMs]) => delayMs)).toEqual([10_000, 10_000, 2000, 10_000]);
  expect(await handshake()).not.toBe(first);
});
