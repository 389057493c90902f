import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { isProcessAlive, recordProcess } from '../../process/process-record.ts';
import { stopForShutdown, isHostShuttingDown, isShutdownPending, type StopTarget } from './host-shutdown.ts';

const NO_PROCESS = { pid: 0, startTicks: '' };
const children: ChildProcess[] = [];
let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-shutdown-'));
});
afterEach(() => {
  rmSync(folder, { recursive: true });
  children.splice(0).forEach((child) => child.kill('SIGKILL'));
});

/** Starts a shell with a USR1 handler and waits until the handler is installed. */
async function container(name: string, onSignal: string, graceMs: number): Promise<StopTarget> {
  const script = `trap '${onSignal}' USR1; trap 'exit 9' TERM; echo; while :; do sleep 0.02; done`;
  const child = spawn('sh', ['-c', script], { stdio: ['ignore', 'pipe', 'ignore'] });
  children.push(child);
  await once(child.stdout, 'data');
  const exitFile = join(folder, name);
  writeFileSync(exitFile, '0');
  return { name, process: recordProcess(child.pid ?? 0), monitor: NO_PROCESS, exitFile, signal: 10, graceMs };
}

function fakeNotifier(): Parameters<typeof stopForShutdown>[1] & { readonly events: string[] } {
  const events: string[] = [];
  return {
    events,
    status: (text) => events.push(text),
    alive: () => undefined,
    extendTimeout: (ms) => events.push(`${String(ms / 1000)} s more`),
  };
}

test('stops each container with its stop signal, and kills it after its grace period', async () => {
  const good = await container('good', 'sleep 0.3; exit 3', 20_000);
  const patient = await container('patient', 'exit 4', -1);
  const stubborn = await container('stubborn', ':', 200);
  const codes = children.map(async (child) => (await once(child, 'exit')) as [number | null, string | null]);
  const service = fakeNotifier();
  await stopForShutdown([good, patient, stubborn], service);
  expect([good, patient, stubborn].some((each) => isProcessAlive(each.process))).toBe(false);
  expect(await Promise.all(codes)).toEqual([
    [3, null],
    [4, null],
    [null, 'SIGKILL'],
  ]);
  expect(readdirSync(folder)).toEqual([]);
  expect(service.events).toEqual(['30 s more', 'Host is shutting down: waiting for good, patient, stubborn']);
});

test('returns immediately without containers, and does not signal a reused PID', async () => {
  const service = fakeNotifier();
  await stopForShutdown([], service);
  expect(service.events).toEqual([]);
  const other = { pid: process.pid, startTicks: '1' };
  const gone = { name: 'gone', process: other, monitor: other, exitFile: join(folder, 'gone') };
  await stopForShutdown([{ ...gone, signal: 9, graceMs: 0 }], service);
});

test.each([
  ['Job=812\nActiveState=inactive\n', true],
  ['ActiveState=active\n', true],
  ['ActiveState=inactive\n', false],
  ['Job=0\nActiveState=inactive\n', false],
  ['', false],
])('interprets the shutdown.target properties %j as %s', (properties, expected) => {
  expect(isShutdownPending(properties)).toBe(expected);
});

test.each([
  { query: 'succeeds', run: () => Promise.resolve('Job=7'), isShutdown: true, warnings: 0 },
  { query: 'fails', run: () => Promise.reject(new Error('timed out')), isShutdown: false, warnings: 1 },
])('renews the stop timeout after the query to systemd $query', async ({ run, isShutdown, warnings }) => {
  const service = { ...fakeNotifier(), isEnabled: true };
  const warn = vi.fn<() => void>();
  expect(await isHostShuttingDown(service, { warn }, run)).toBe(isShutdown);
  expect(warn).toHaveBeenCalledTimes(warnings);
  expect(service.events).toEqual(['30 s more']);
});
