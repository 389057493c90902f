import { once } from 'node:events';
import { createServer as createHttpsServer } from 'node:https';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';

import { expect, onTestFinished, test } from 'vitest';

import { until } from '@skep/kernel/testing';

import { probeForStall } from './stall-probe.ts';

async function probeOf(server: Server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const probe = probeForStall(`127.0.0.1:${(server.address() as AddressInfo).port}`)!;
  // A lost host stays in this state.
  expect(probe.isStalled()).toBe(false);
  const [socket] = (await once(server, 'connection')) as [Socket];
  return { probe, socket };
}

test('a server that does not react is stalled until it crashes', async () => {
  const { probe, socket } = await probeOf(createServer({ pauseOnConnect: true }));
  await until('the stall', () => probe.isStalled());
  socket.resetAndDestroy();
  await until('the crash', () => !probe.isStalled());
});

test('a running TLS server closes the probe', async () => {
  const { probe, socket } = await probeOf(createHttpsServer());
  await until('the close', () => socket.destroyed && !probe.isStalled());
});
