import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { processStartTicks } from './oci-runtime.ts';
import { ENDS_WITH_ENGINE, killInterruptedStart, cleanUpOrphanedExecs } from './orphaned-processes.ts';

/* conmon is faked by a shell that has its arguments and a long-running child. */

let directory: string;
let started: ChildProcess[] = [];

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'skep-cut-off-'));
});

afterEach(async () => {
  started.forEach((child) => child.kill('SIGKILL'));
  started = [];
  await rm(directory, { recursive: true, force: true });
});

/** Returns the PIDs of the fake conmon and its child. */
async function startFakeConmon(bundle: string): Promise<readonly [number, number]> {
  const pidFile = join(directory, `child-of-${bundle.replace('/', '-')}`);
  const script = `sleep 1000 & echo $! > ${pidFile}.new; mv ${pidFile}.new ${pidFile}; wait`;
  const child = spawn('sh', ['-c', script, 'conmon', '-c', 'id', '-b', join(directory, bundle)], {
    stdio: 'ignore',
  });
  started.push(child);
  await vi.waitUntil(() => existsSync(pidFile), { timeout: 10_000 });
  return [child.pid ?? 0, Number(readFileSync(pidFile, 'utf8'))];
}

test("kills the bundle's conmon and its descendants, and no other process", async () => {
  const [conmon, runtime] = await startFakeConmon('mine');
  const [other, othersRuntime] = await startFakeConmon('mine-too');
  await killInterruptedStart(join(directory, 'mine'));
  expect([processStartTicks(conmon), processStartTicks(runtime)]).toEqual([undefined, undefined]);
  expect(processStartTicks(other)).toBeGreaterThan(0);
  process.kill(othersRuntime, 'SIGKILL');
});

test('succeeds if there is nothing to kill', async () => {
  await expect(killInterruptedStart(join(directory, 'none'))).resolves.toBeUndefined();
});

test('kills only the orphaned execs that must not outlive their engine', async () => {
  const execs = join(directory, 'execs');
  await mkdir(join(execs, 'shell'), { recursive: true });
  await mkdir(join(execs, 'detached'));
  await writeFile(join(execs, 'shell', ENDS_WITH_ENGINE), '');
  const [, shell] = await startFakeConmon('execs/shell');
  const [, detached] = await startFakeConmon('execs/detached');
  await cleanUpOrphanedExecs(execs, pino({ level: 'silent' }));
  expect(processStartTicks(shell)).toBeUndefined();
  expect(processStartTicks(detached)).toBeGreaterThan(0);
  expect(await readdir(execs)).toEqual([]);
  process.kill(detached, 'SIGKILL');
});
