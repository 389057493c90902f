import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { isProcessAlive, recordProcess, type ProcessRecord } from '../../process/process-record.ts';
import { DetachedLauncher, type ManagerCommand, type ManagerLauncher } from './manager-launcher.ts';
import { ManagerProcess, type ManagerProcessOptions } from './manager-process.ts';

const ADDRESSES = { advertiseAddr: '10.0.0.1', listenAddr: '0.0.0.0:2377' };

let root = '';
const started: ProcessRecord[] = [];
/** Each launch waits for this promise. */
let launching: Promise<void> = Promise.resolve();

/** Launches a stub that accepts connections on the manager's socket. */
const launcher: ManagerLauncher = {
  launch: async () => {
    await launching;
    const code = `require('node:net').createServer().listen(${JSON.stringify(join(root, 'run/manager/manager.sock'))})`;
    const child = spawn(process.execPath, ['-e', code], { stdio: 'ignore', detached: true });
    child.unref();
    const record = recordProcess(child.pid ?? 0);
    started.push(record);
    return record;
  },
  exitReason: () => Promise.resolve('nothing'),
};

function newManager(options: Partial<ManagerProcessOptions> = {}): ManagerProcess {
  return new ManagerProcess({
    dataRoot: join(root, 'data'),
    runRoot: join(root, 'run'),
    hostname: 'h',
    program: join(root, 'program/manager.mjs'),
    version: '1.0.0',
    launcher,
    consoleDir: undefined,
    apiAddr: '0.0.0.0:8377',
    databaseUrl: undefined,
    hasDatabase: false,
    logLevel: 'info',
    user: { name: 'me', uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 },
    log: pino({ level: 'silent' }),
    ...options,
  });
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-manager-'));
  mkdirSync(join(root, 'program'));
  writeFileSync(join(root, 'program/manager.mjs'), 'one build');
  started.length = 0;
  launching = Promise.resolve();
});

afterEach(() => {
  started.filter(isProcessAlive).forEach(({ pid }) => process.kill(pid, 'SIGKILL'));
  rmSync(root, { recursive: true, force: true });
});

test('adopts a running manager, and replaces it only if the installed build differs', async () => {
  const first = newManager();
  first.start(ADDRESSES, { kind: 'run' });
  await first.waitReady(20_000);
  expect(first.isOutdated).toBe(false);
  await first.detach();

  const second = newManager();
  second.start(ADDRESSES, { kind: 'run' });
  expect(started).toHaveLength(1);
  expect(second.isOutdated).toBe(false);
  await second.detach();

  writeFileSync(join(root, 'program/manager.mjs'), 'another build');
  const third = newManager();
  third.start(ADDRESSES, { kind: 'run' });
  expect(third.isOutdated).toBe(true);
  expect(third.runningBuild?.version).toBe('1.0.0');
  await third.replace(20_000);
  expect(started.map(isProcessAlive)).toEqual([false, true]);
  expect(third.isOutdated).toBe(false);
  await third.stop();
  expect(started.some(isProcessAlive)).toBe(false);
});

test('completes a launch in progress before it detaches or stops', async () => {
  let proceed = (): void => undefined;
  const hold = (): void => {
    launching = new Promise((resolve) => (proceed = resolve));
  };
  hold();
  const first = newManager();
  first.start(ADDRESSES, { kind: 'run' });
  const detached = first.detach();
  proceed();
  await detached;
  const second = newManager();
  second.start(ADDRESSES, { kind: 'run' });
  expect(started).toHaveLength(1);
  await second.stop();

  hold();
  const third = newManager();
  third.start(ADDRESSES, { kind: 'run' });
  const stopped = third.stop();
  proceed();
  await stopped;
  expect(started.map(isProcessAlive)).toEqual([false, false]);
});

test('passes the database URL in the environment, not in the arguments', async () => {
  const databaseUrl = 'postgres://me:MARKER@db/skep';
  const commands: ManagerCommand[] = [];
  const launch: ManagerLauncher['launch'] = (command) => {
    commands.push(command);
    return launcher.launch(command);
  };
  const manager = newManager({ databaseUrl, hasDatabase: true, launcher: { ...launcher, launch } });
  manager.start(ADDRESSES, { kind: 'run' });
  await manager.stop();
  expect(commands[0]?.environment).toEqual({
    DATABASE_URL: databaseUrl,
    SKEP_HELPER_HOME: expect.stringMatching(/\/data\/home$/),
  });
  expect(commands[0]?.flags((path) => path).join(' ')).not.toContain('MARKER');
});

test('rotates the log of a manager that keeps running', async () => {
  const logFile = join(root, 'manager.log');
  writeFileSync(logFile, '');
  truncateSync(logFile, 17 * 1024 ** 2);
  const detached = new DetachedLauncher({ runDir: root, logFile }, pino({ level: 'silent' }));
  const manager = newManager({ launcher: { ...launcher, rotateLog: () => detached.rotateLog() } });
  manager.start(ADDRESSES, { kind: 'run' });
  await expect.poll(() => statSync(logFile).size, { timeout: 20_000 }).toBe(0);
  expect(statSync(`${logFile}.1`).size).toBe(17 * 1024 ** 2);
  await manager.detach();
});
