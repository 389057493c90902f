import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { processTimers } from '@skep/io/timers';
import type { RetainedLogsReport } from '@skep/wire';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { ContainerDetails, LogRecord } from '../../engine/api/container-api.ts';
import { RetainedLogs } from './retained-logs.ts';

const MIB = 1024 ** 2;

let directory = '';
let started: RetainedLogs[] = [];
let host = { nowMs: 0, hasDiskPressure: false, bytes: 0, moveError: undefined as Error | undefined };

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'retained-logs-'));
  host = { nowMs: 3_000, hasDiskPressure: false, bytes: 0, moveError: undefined };
});

afterEach(async () => {
  await Promise.all(started.map((each) => each.stop()));
  started = [];
  rmSync(directory, { recursive: true, force: true });
});

async function* recordsOf(text: string): AsyncGenerator<LogRecord> {
  yield await Promise.resolve({
    stream: 'stdout',
    timestamp: '',
    timeMs: 0,
    data: Buffer.from(text),
  } as const);
}

/** A container's ID is its service's name. */
async function start(): Promise<RetainedLogs> {
  const logs = new RetainedLogs({
    directory,
    containers: {
      inspect: (id) =>
        Promise.resolve({
          config:
            id === 'uncached' ? { logging: { driver: 'syslog', options: { 'cache-disabled': '1' } } } : {},
          state: { startedAtMs: id === 'unstarted' ? 0 : 1_000, finishedAtMs: 2_000, exitCode: 3 },
          labels: {
            'com.docker.swarm.service.id': `${id}-id`,
            'com.docker.swarm.service.name': id,
            'com.docker.swarm.task.name': `${id}.2.task`,
          },
        } as unknown as ContainerDetails),
      moveLogs: (id, target) => {
        if (host.moveError !== undefined) {
          return Promise.reject(host.moveError);
        }
        writeFileSync(join(target, 'log'), id);
        truncateSync(join(target, 'log'), Math.max(host.bytes, id.length));
        return Promise.resolve(0);
      },
      movedLogs: (source) => recordsOf(readFileSync(join(source, 'log'), 'utf8')),
      logs: () => recordsOf('live'),
    },
    hasDiskPressure: () => host.hasDiskPressure,
    timers: processTimers,
    nowMs: () => host.nowMs,
    log: { warn: () => undefined },
  });
  started.push(logs);
  await logs.start();
  return logs;
}

async function read(logs: RetainedLogs, taskId: string, containerId?: string): Promise<string> {
  let text = '';
  for await (const { data } of logs.read(taskId, containerId, {})) {
    text += data.toString();
  }
  return text;
}

async function idsOf(logs: RetainedLogs): Promise<string[]> {
  return (await logs.list({ limit: 100 })).tasks.map(({ taskId }) => taskId);
}

test('a restart keeps the logs and deletes what a crash left incomplete', async () => {
  await (await start()).retain('web', { id: 't1', specVersion: 4 });
  mkdirSync(join(directory, 'torn'));
  writeFileSync(join(directory, 'torn', 'task.json'), '{"taskId":');
  const logs = await start();
  expect(await logs.list({ limit: 10 })).toEqual({
    total: 1,
    tasks: [
      {
        taskId: 't1',
        serviceId: 'web-id',
        service: 'web',
        slot: 2,
        version: 4,
        startedAtMs: 1_000,
        endedAtMs: 2_000,
        exitCode: 3,
        sizeBytes: 3,
      },
    ],
  });
  expect(await read(logs, 't1')).toBe('web');
  expect(readdirSync(directory)).toEqual(['t1']);
});

test('a read or a list during the move waits for it', async () => {
  const logs = await start();
  expect(await read(logs, 't1', 'web')).toBe('live');
  void logs.retain('web', { id: 't1' });
  expect(await Promise.all([read(logs, 't1', 'web'), idsOf(logs)])).toEqual(['web', ['t1']]);
});

test('expired logs are deleted and reported, and a reader gets the reason', async () => {
  const logs = await start();
  const reports: RetainedLogsReport[] = [];
  logs.connected((report) => reports.push(report));
  logs.configure({ retention: { periodMs: 60_000, maxBytes: MIB } });
  await logs.retain('web', { id: 't1' });
  await logs.sweep();
  expect(reports.at(-1)?.services).toEqual([{ serviceId: 'web-id', service: 'web' }]);
  host.nowMs = 62_000;
  await logs.sweep();
  expect([reports.at(-1)?.services, readdirSync(directory)]).toEqual([[], []]);
  await expect(read(logs, 't1')).rejects.toThrow('expire after 1m');
});

test('disk pressure evicts large logs, and a full disk evicts all without failing the removal', async () => {
  const logs = await start();
  await logs.retain('db', { id: 'small' });
  host.bytes = 20 * MIB;
  await logs.retain('web', { id: 'large' });
  await logs.sweep();
  expect(await idsOf(logs)).toHaveLength(2);
  host.hasDiskPressure = true;
  await logs.sweep();
  expect(await idsOf(logs)).toEqual(['small']);
  host.moveError = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  await logs.retain('web', { id: 'lost' });
  await logs.sweep();
  expect(readdirSync(directory)).toEqual([]);
});

test('nothing is retained for a container that never ran or has no log, with retention off, or after leaving', async () => {
  const logs = await start();
  await logs.retain('unstarted', { id: 't1' });
  await logs.retain('uncached', { id: 't0' });
  await logs.retain('web', { id: 't2' });
  logs.configure({ retention: { periodMs: 0, maxBytes: MIB } });
  await logs.retain('web', { id: 't3' });
  expect(await idsOf(logs)).toEqual(['t2']);
  await logs.stop();
  await logs.erase();
  expect(existsSync(directory)).toBe(false);
});
