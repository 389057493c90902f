import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import type { HostListener, ListenAddress } from './host-listeners.ts';
import { ReservedPorts } from './reserved-ports.ts';

const SSH = { protocol: 'tcp', port: 22 };
const enabled = () => Promise.resolve([SSH]);
const disabled = () => Promise.resolve([]);
const failing = () => Promise.reject(new Error('systemctl timed out'));

let stateDir = '';
beforeEach(() => {
  stateDir = mkdtempSync(join(tmpdir(), 'skep-reserved-'));
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(stateDir, { recursive: true });
});

async function start(systemd: () => Promise<ListenAddress[]>, listeners: HostListener[] = []) {
  const warnings: string[] = [];
  const logger = pino({ level: 'warn' }, { write: (line) => warnings.push(line) });
  const onChange = vi.fn<() => void>();
  const reserved = new ReservedPorts({ stateDir, logger }, onChange, {
    listenerFingerprint: () => Promise.resolve(JSON.stringify(listeners)),
    observeListeners: () => Promise.resolve([...listeners]),
    observeConfiguredSsh: systemd,
  });
  const ports = () => reserved.list().flatMap(({ purpose, first }) => (purpose === 'ssh' ? [first] : []));
  const [portsAtStart] = await Promise.all([reserved.start().then(ports), vi.advanceTimersByTimeAsync(5000)]);
  return { ports, portsAtStart, warnings, onChange, close: () => reserved.close() };
}

test('retries a failed query to systemd at the next poll, and then queries once a minute', async () => {
  const systemd = vi.fn(enabled).mockImplementationOnce(failing);
  const { ports } = await start(systemd);
  expect(ports()).toEqual([22]);
  await vi.advanceTimersByTimeAsync(50_000);
  expect(systemd).toHaveBeenCalledTimes(2);
  await vi.advanceTimersByTimeAsync(15_000);
  expect(systemd).toHaveBeenCalledTimes(3);
});

test.each<[string, HostListener[]]>([
  ['has never listened', []],
  ['has stopped', [{ ...SSH, daemon: 'ssh' }]],
  ['uses socket activation', [{ ...SSH, daemon: 'systemd' }]],
])('an enabled server that %s keeps its port after a restart while systemd fails', async (_, listeners) => {
  const first = await start(enabled, listeners);
  expect(first.portsAtStart).toEqual([22]);
  await first.close();
  const { ports, portsAtStart, warnings } = await start(failing);
  expect(portsAtStart).toEqual([22]);
  await vi.advanceTimersByTimeAsync(600_000);
  expect(ports()).toEqual([22]);
  expect(warnings).toHaveLength(1);
});

test('the port of a disabled server stays free while systemd fails', async () => {
  await (await start(enabled)).close();
  await (await start(disabled)).close();
  expect((await start(failing)).ports()).toEqual([]);
});

test('uses a response that arrives after the start', async () => {
  const response = Promise.withResolvers<ListenAddress[]>();
  const { ports, onChange } = await start(() => response.promise);
  onChange.mockClear();
  response.resolve([SSH]);
  await vi.advanceTimersByTimeAsync(0);
  expect(ports()).toEqual([22]);
  expect(onChange).toHaveBeenCalledOnce();
});

test('a hanging query delays neither the scan of the listeners nor the shutdown', async () => {
  const listeners: HostListener[] = [];
  const systemd = vi.fn(() => Promise.withResolvers<ListenAddress[]>().promise);
  const { ports, close } = await start(systemd, listeners);
  listeners.push({ ...SSH, daemon: 'ssh' });
  await vi.advanceTimersByTimeAsync(3000);
  expect(ports()).toEqual([22]);
  expect(systemd).toHaveBeenCalledOnce();
  await close();
});
