import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { sleep } from '@skep/io/timers';
import { expect, onTestFinished, test, vi } from 'vitest';

import type { ContainerRecord } from '../../../state/container-record.ts';
import { LogOrigin, originOf } from '../log-settings.ts';
import { openForwarder } from './log-forwarder.ts';

vi.mock('@skep/io/timers', { spy: true });
vi.mock('node:dns/promises', () => ({
  lookup: () => Promise.resolve([{ address: '127.0.0.1', family: 4 }]),
}));

const MESSAGE = { stream: 'stdout', time: '2026-01-01T00:00:00.000000000Z', bytes: 'hello' } as const;

/** Sends one line of a task to a receiver whose host name resolves to loopback. Returns what the receiver got. */
async function sendAsTask(hasClusterLogging: boolean): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const received = new Promise<Buffer>((resolve) => {
    server.on('connection', (socket) => socket.once('data', resolve));
  });
  const options = { 'fluentd-address': `logs.test:${String((server.address() as AddressInfo).port)}` };
  const record = {
    ...{ id: 'id', name: 'web.1', imageId: '', createdAtMs: 0 },
    config: { image: 'web', logging: { driver: 'fluentd', options }, hasClusterLogging },
    effective: { labels: { 'com.docker.swarm.service.name': 'web' }, env: [], entrypoint: [], cmd: [] },
  } as unknown as ContainerRecord;
  // The queue of removed containers restores the origin with this schema.
  const origin = LogOrigin.parse(originOf(record, () => undefined));
  const sink = openForwarder({ ...origin, driver: 'fluentd' }, undefined);
  onTestFinished(() => {
    sink.close();
    server.close();
  });
  sink.enqueue([MESSAGE]);
  await sink.flush(() => undefined);
  return (await received).toString('latin1');
}

test("the cluster's default address may resolve to loopback", async () => {
  expect(await sendAsTask(true)).toContain('hello');
});

test("a service's address may not resolve to loopback", async () => {
  await expect(sendAsTask(false)).rejects.toMatchObject({ code: 'LOOPBACK_NOT_ALLOWED' });
});

test('GELF over UDP pauses after 16 datagrams', async () => {
  const receiver = createSocket('udp4').bind(0, '127.0.0.1');
  await once(receiver, 'listening');
  const options = { 'gelf-address': `udp://127.0.0.1:${String(receiver.address().port)}` };
  const origin = { options, attributes: {}, createdAtMs: 0 } as unknown as LogOrigin;
  const sink = openForwarder({ ...origin, driver: 'gelf' }, undefined);
  onTestFinished(() => {
    sink.close();
    receiver.close();
  });
  vi.mocked(sleep).mockClear();
  sink.enqueue(Array.from({ length: 64 }, () => MESSAGE));
  await sink.flush(() => undefined);
  expect(sleep).toHaveBeenCalledTimes(4);
});
