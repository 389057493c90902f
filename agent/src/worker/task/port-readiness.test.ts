import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { expect, onTestFinished, test } from 'vitest';

import type { Task } from '@skep/model';
import { LISTENING_PORTS_MAX } from '@skep/model/port-readiness';
import type { PortCheck } from '@skep/wire';

import { readTcpListeners } from '../../network/kernel/tcp-activity.ts';
import { awaitedPortOf, pollDelayMs, reachablePorts, withOpenPorts } from './port-readiness.ts';

const NONE: PortCheck = { required: [], implicit: [], published: [] };

test.each<[string, Partial<PortCheck>, number[], (number | undefined)[]]>([
  ['a required port', { required: [1, 2] }, [1], [2, 2]],
  ['the exposed port of a route', { implicit: [80] }, [], [8000, 8000]],
  ['a route that works on the standard port', { implicit: [80] }, [80], [undefined, undefined]],
  ['a port of the predecessor', { published: [1, 2], expected: [2] }, [], [2, undefined]],
  [
    'a port that the predecessor did not use',
    { published: [8000], expected: [] },
    [],
    [undefined, undefined],
  ],
  ['a first task that publishes an exposed port', { published: [8000] }, [], [8000, undefined]],
  ['a first task that listens on another one', { published: [1, 8000] }, [1], [undefined, undefined]],
  ['a first task that publishes any port', { published: [1] }, [], [undefined, undefined]],
])('the wait at the start and after a minute: %s', (_, check, listening, awaited) => {
  const observed = { ports: { listening, exposed: 8000 }, exposed: ['8000/tcp'] };
  expect([0, 60_000].map((ageMs) => awaitedPortOf({ ...NONE, ...check }, { ...observed, ageMs }))).toEqual(
    awaited,
  );
});

test('only a listener on all addresses or on the ingress address counts', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const loopback = { address: '127.0.0.1', port: (server.address() as AddressInfo).port };
  expect(await readTcpListeners(process.pid)).toContainEqual(loopback);
  const task = { spec: {}, networks: [{ networkId: 'ingress', addresses: ['10.0.0.22/24'] }] } as Task;
  const others = ['0.0.0.0', '10.0.0.22', '10.0.0.2'].map((address, port) => ({ address, port }));
  expect(reachablePorts(task, [loopback, ...others])).toEqual([0, 1]);
});

test('a full list adds only ports that get traffic', () => {
  const listening = Array.from({ length: LISTENING_PORTS_MAX }, (_, port) => port);
  expect(withOpenPorts({ ...NONE, required: [90] }, { listening }, [80, 90]).listening).toEqual([
    ...listening,
    90,
  ]);
});

test('a closed port is polled without backoff only while a request may be held for it', () => {
  const status = { state: 'starting', atMs: 0, message: '' } as const;
  const delayMs = (labels: Task['labels'], ageMs: number, listening: number[] = []): number =>
    pollDelayMs(
      { ...NONE, required: [80] },
      { ports: { listening }, exposed: [], ageMs },
      { status, labels },
    );
  const sleep = { 'skep.sleep': '15m' };
  expect(delayMs(sleep, 10_000)).toBe(50);
  expect([
    delayMs(undefined, 10_000),
    delayMs({ 'skep.sleep': 'off' }, 10_000),
    delayMs(sleep, 10_000, [80]),
    delayMs(sleep, 240_000),
  ]).toEqual([500, 500, 500, 500]);
});
