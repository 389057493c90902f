import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { ERRNO, callInBackground } from '@skep/io/libc/errno';
import { until } from '@skep/kernel/testing';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test, vi, type MockInstance } from 'vitest';

import { ContainerLog } from './container-log.ts';
import type { LogOrigin } from './log-settings.ts';
import { LogSpool, type ConsumerName } from './log-spool.ts';
import { LogStore } from './log-store.ts';
import { OutputValve } from './output-valve.ts';
import type { LogSink } from './spool-consumer.ts';

vi.mock('@skep/io/libc/errno', { spy: true });

const MIB = 1024 ** 2;
const origin: LogOrigin = {
  ...{ id: 'id', name: 'web', hostname: 'host', imageId: '', imageName: '', command: '', createdAtMs: 0 },
  ...{ driver: 'json-file', options: {}, tag: 'tag', attributes: {} },
};

let directory = '';
let log: ContainerLog;
let dropped = 0;
const at = (name: string): string => join(directory, name);
const spoolBytes = (): number => statSync(at('spool')).blocks * 512;
const record = (text: string, flag = 'F'): string =>
  `2026-01-01T00:00:00.000000001+00:00 stdout ${flag} ${text}\n`;
const output = (lines: number): void => appendFileSync(at('spool'), record('x'.repeat(8000)).repeat(lines));

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-spool-'));
  dropped = 0;
});

afterEach(async () => {
  await log.close();
  vi.mocked(callInBackground).mockReset();
  rmSync(directory, { recursive: true });
});

function open(name: ConsumerName, sink: LogSink, options: LogOrigin['options'] = {}): void {
  log = new ContainerLog({
    origin: { ...origin, options },
    spool: new LogSpool(at('spool'), () => undefined),
    sinks: new Map([[name, sink]]),
    closesLinesAtExit: true,
    log: pino({ level: 'silent' }),
    onDropped: (_consumer, lines) => (dropped += lines),
    onDone: () => undefined,
  });
}

function openStore(bytesMax?: number): void {
  const limits = bytesMax === undefined ? undefined : { bytesMax, filesMax: 1 };
  open('store', new LogStore({ path: at('log'), format: 'json', limits }, origin, undefined));
}

/** A receiver that is down, by default behind a buffer that is smaller than one line. */
function openFailingReceiver(
  batchBytes: number,
  options: LogOrigin['options'] = { mode: 'non-blocking', 'max-buffer-size': '1k' },
): void {
  const sink: LogSink = {
    batchBytes,
    backoff: { baseMs: 10, maxMs: 10 },
    enqueue: () => undefined,
    flush: () => Promise.reject(new Error('the receiver is down')),
    close: () => undefined,
  };
  open('receiver', sink, options);
}

/** Runs the periodic check until the condition holds. */
const checkUntil = (isMet: () => boolean): Promise<void> =>
  until(() => {
    log.check();
    return isMet();
  });

test('a full disk frees the spooled output that exceeds the size limit, and counts it', async () => {
  output(2500);
  openStore(MIB);
  symlinkSync('/dev/full', at('log'));
  symlinkSync('/dev/full', at('spool.cursor'));
  await checkUntil(() => spoolBytes() < 9 * MIB);
  rmSync(at('log'));
  appendFileSync(at('spool'), record('last'));
  await checkUntil(() => log.spool.isConsumedBy('store'));
  expect(readFileSync(at('log'), 'utf8')).toContain('"last');
  expect(dropped).toBeGreaterThan(1000);
});

test.each([false, true])('the stored log marks dropped lines once (engine restart: %s)', async (restarts) => {
  const count = 1500;
  const lines = Array.from({ length: count }, (_, index) => record(String(index).padEnd(8000)));
  appendFileSync(at('spool'), lines.join(''));
  // Its limit drops the backlog, but does not rotate the file.
  const store = new LogStore({ path: at('log'), format: 'json', limits: undefined }, origin, undefined);
  open('store', Object.assign(store, { capacityBytes: MIB }));
  symlinkSync('/dev/full', at('log'));
  await checkUntil(() => log.spool.size - log.spool.position('store').offset <= 8 * MIB);
  const notice = `skep: at least ${String(dropped)} log lines were dropped here, because the node could not store the output in time\n`;
  if (restarts) {
    await log.close();
    openStore();
  }
  rmSync(at('log'));
  await checkUntil(() => log.spool.isConsumedBy('store'));
  const entries = readFileSync(at('log'), 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { log: string; stream: string });
  expect(entries.filter(({ stream }) => stream === 'stderr')).toMatchObject([{ log: notice }]);
  const gap = entries.findIndex(({ stream }) => stream === 'stderr');
  expect(Number(entries[gap + 1]?.log)).toBe(gap + dropped);
  expect(entries).toHaveLength(count - dropped + 1);
  expect(log.spool.position('store').dropped).toBeUndefined();
});

test('a full disk drops no spooled output of an unlimited log', async () => {
  output(1500);
  openStore();
  symlinkSync('/dev/full', at('log'));
  await checkUntil(() => log.failure === 'ENOSPC');
  log.check();
  rmSync(at('log'));
  await checkUntil(() => log.spool.isConsumedBy('store'));
  expect(readFileSync(at('log'), 'utf8').split('\n')).toHaveLength(1501);
});

test('reports a file system without hole punching', async () => {
  vi.mocked(callInBackground).mockResolvedValue({ result: -1, errno: ERRNO.EOPNOTSUPP });
  output(100);
  openStore(MIB);
  await log.sync();
  await checkUntil(() => log.failure !== undefined);
  expect(log.failure).toBe('HOLE_PUNCHING_UNSUPPORTED');
});

describe('a running container with more than 64 MiB of undelivered output', () => {
  /** Returns the spy on the function that blocks the container. */
  function run(): MockInstance {
    const valve = new OutputValve(directory, false);
    const block = vi.spyOn(valve, 'block').mockReturnValue();
    log.follow({ valve, isRunning: () => true, isStopping: () => false, isFollowed: () => false });
    return block;
  }

  beforeEach(() => output(9000));

  test('is not blocked by a receiver that is down, which loses the oldest lines', async () => {
    openFailingReceiver(64 * 1024, {});
    const block = run();
    await checkUntil(() => dropped > 0 && log.undeliveredBytes <= 64 * MIB);
    expect(log.undeliveredBytes).toBeGreaterThan(63 * MIB);
    expect(block).not.toHaveBeenCalled();
  });

  test('is blocked with mode=blocking, and loses nothing', async () => {
    openFailingReceiver(64 * 1024, { mode: 'blocking' });
    const block = run();
    await checkUntil(() => log.failure !== undefined && block.mock.calls.length > 0);
    expect(dropped).toBe(0);
  });

  test('loses nothing to a receiver that catches up', async () => {
    let lines = 0;
    open('receiver', {
      batchBytes: MIB,
      backoff: { baseMs: 10, maxMs: 10 },
      enqueue: (messages) => void (lines += messages.length),
      flush: () => Promise.resolve(),
      close: () => undefined,
    });
    const block = run();
    await checkUntil(() => log.undeliveredBytes === 0 && lines + dropped === 9000);
    expect([dropped, block.mock.calls.length]).toEqual([0, 0]);
  });
});

test('counts the batch that a failing receiver still holds at the shutdown', async () => {
  output(100);
  openFailingReceiver(64 * 1024);
  await checkUntil(() => log.spool.isConsumedBy('receiver'));
  expect(log.isDelivering).toBe(true);
  await log.close();
  expect(dropped).toBe(100);
});

test('counts the lines of a drop that the shutdown interrupts', async () => {
  output(1000);
  openFailingReceiver(64 * 1024);
  const commit = log.spool.commit.bind(log.spool);
  const closed = new Promise<void>((resolve) => {
    vi.spyOn(log.spool, 'commit').mockImplementation((...args) => {
      commit(...args);
      queueMicrotask(() => resolve(log.close()));
    });
  });
  await checkUntil(() => log.spool.position('receiver').offset > 0);
  await closed;
  expect(dropped).toBe(log.spool.position('receiver').offset / record('x'.repeat(8000)).length);
});

test('counts a dropped line whose newline was written separately', async () => {
  const line = record('text', 'P') + record('');
  appendFileSync(at('spool'), line);
  output(10);
  openFailingReceiver(line.length);
  await checkUntil(() => log.spool.isConsumedBy('receiver'));
  await log.close();
  expect(dropped).toBe(11);
});
