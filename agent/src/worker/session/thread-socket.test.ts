import { once } from 'node:events';
import { connect as connectTcp, createServer, type AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';

import { afterAll, expect, test } from 'vitest';

import { AgentMessage, RPC_ENDPOINTS, decodeFrame, encodeFrame } from '@skep/wire';

import { FakeManagers } from '../../cluster/testing/fake-managers.ts';
import { ThreadSocket } from './thread-socket.ts';

const managers = new FakeManagers();
afterAll(() => managers.close());

const dial = (addr: string, tls = managers.tls): ThreadSocket =>
  new ThreadSocket(addr, tls, RPC_ENDPOINTS.session);

/** Connects to a manager that echoes each frame. */
async function connect(): Promise<{ socket: ThreadSocket; echoed: string[] }> {
  const socket = dial(await managers.open('/session', (frame) => decodeFrame(AgentMessage, frame)));
  const echoed: string[] = [];
  socket.on('message', (frame: Uint8Array) => echoed.push(decodeFrame(AgentMessage, frame).t));
  await once(socket, 'open');
  return { socket, echoed };
}

test('writes frames while the main thread is blocked', async () => {
  const { socket, echoed } = await connect();
  socket.send(encodeFrame({ t: 'resync' }));
  for (let waits = 0; socket.bufferedAmount > 0 && waits < 1000; waits += 1) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  }
  expect(socket.bufferedAmount).toBe(0);
  socket.close();
  await once(socket, 'close');
  expect(echoed).toEqual(['resync']);
});

/** Connects to a manager that counts the heartbeats, and acknowledges them while `isResponding`. */
async function connectWithHeartbeats() {
  const manager = { heartbeats: 0, isResponding: true };
  const socket = dial(
    await managers.open('/session', () => {
      manager.heartbeats += 1;
      return manager.isResponding ? { t: 'heartbeatAck' } : undefined;
    }),
  );
  const events: string[] = [];
  socket.on('message', () => events.push('message'));
  await once(socket, 'open');
  return { socket, manager, events };
}

test('stops the heartbeats while the main thread makes no progress, and resumes them', async () => {
  const { socket, manager } = await connectWithHeartbeats();
  const startedMs = performance.now();
  // The main thread signals its progress every 2 s, so each signal permits four heartbeats.
  socket.keepAlive(1, undefined, 3);
  await expect.poll(() => manager.heartbeats, { timeout: 10_000 }).toBeGreaterThan(3);
  expect(manager.heartbeats).toBeLessThanOrEqual(3 + 4 * Math.ceil((performance.now() - startedMs) / 1000));
  socket.terminate();
  await once(socket, 'close');
});

test('passes on an acknowledgement only if it ends a fault', async () => {
  const { socket, manager, events } = await connectWithHeartbeats();
  socket.keepAlive(50, (fault) => events.push(fault));
  await expect.poll(() => manager.heartbeats, { timeout: 10_000 }).toBeGreaterThan(3);
  manager.isResponding = false;
  await expect.poll(() => events, { timeout: 10_000 }).toContain('silent');
  manager.isResponding = true;
  await expect.poll(() => events.at(-1), { timeout: 10_000 }).toBe('message');
  // On a busy machine, other responses may have been late too.
  expect(`start ${events.join(' ')}`).not.toMatch(/(start|message) message/);
  socket.terminate();
  await once(socket, 'close');
});

test('waits longer for the handshake than for the TCP connection', async () => {
  const [host = '', port] = (await managers.open('/session', () => ({}))).split(':');
  const busy = createServer((client) => {
    setTimeout(() => pipeline(client, connectTcp(Number(port), host), client, () => undefined), 1_500);
  });
  await once(busy.listen(0, host), 'listening');
  const socket = new ThreadSocket(`${host}:${String((busy.address() as AddressInfo).port)}`, managers.tls, {
    ...RPC_ENDPOINTS.session,
    connectTimeoutMs: 1_000,
  });
  await expect(once(socket, 'open')).resolves.toEqual([]);
  socket.close();
  await once(socket, 'close');
  busy.close();
});

test.each([
  ['a rejected request', async () => dial(await managers.open('/other', () => ({}))), /HTTP 404/],
  ['a lost connection', async () => dial(await managers.openBroken()), /socket|ECONNRESET|EPIPE/],
  [
    'an invalid certificate',
    async () => dial(await managers.openBroken(), { ...managers.tls, certificatePem: 'x' }),
    /PEM/,
  ],
])('reports %s, and closes', async (_name, open, message) => {
  const socket = await open();
  const errors: string[] = [];
  socket.on('error', (error: Error) => errors.push(error.message));
  await new Promise((resolve) => {
    socket.once('close', resolve);
  });
  expect(errors).toEqual([expect.stringMatching(message)]);
});
