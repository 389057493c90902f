import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@skep/kernel/testing';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { ContainerLog } from './container-log.ts';
import { toUtc } from './log-record.ts';
import type { LogOrigin, StoredLog } from './log-settings.ts';
import { LogSpool } from './log-spool.ts';
import { LogStore } from './log-store.ts';
import { OutputValve } from './output-valve.ts';

const TIME = '2026-01-01T00:00:00.000000001';
const origin: LogOrigin = {
  ...{ id: 'id', name: 'web', hostname: 'host', imageId: '', imageName: '', command: '', createdAtMs: 0 },
  ...{ driver: 'json-file', options: {}, tag: 'tag', attributes: {} },
};

let directory = '';
let logs: ContainerLog[] = [];
const at = (name: string): string => join(directory, name);

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-spool-'));
  appendFileSync(at('spool'), '');
});

afterEach(async () => {
  await Promise.all(logs.map((log) => log.close()));
  logs = [];
  rmSync(directory, { recursive: true });
});

/** Appends records as conmon does. A text that ends with a newline is a full record. */
function output(text: string | Buffer, stream = 'stdout'): void {
  const data = Buffer.from(text).toString('latin1');
  const records = (data.match(/[^\n]{0,8192}\n|[^\n]{1,8192}/g) ?? []).map((part) =>
    part.endsWith('\n') ? `${TIME}+00:00 ${stream} F ${part}` : `${TIME}+00:00 ${stream} P ${part}\n`,
  );
  appendFileSync(at('spool'), records.join(''), 'latin1');
}

function open(settings: Partial<StoredLog & LogOrigin & { closesLinesAtExit: boolean }> = {}): ContainerLog {
  const spool = new LogSpool(at('spool'), (error) => expect.unreachable(String(error)));
  const stored = { path: at('log'), format: 'json', limits: undefined, ...settings } as const;
  const store = new LogStore(stored, { ...origin, ...settings }, spool.position('store').file);
  store.rollBack();
  const log = new ContainerLog({
    origin,
    spool,
    sinks: new Map([['store', store]]),
    closesLinesAtExit: settings.closesLinesAtExit ?? false,
    log: pino({ level: 'silent' }),
    onDropped: () => expect.unreachable(),
    onDone: () => undefined,
  });
  logs.push(log);
  return log;
}

function run(log: ContainerLog): ContainerLog {
  const valve = new OutputValve(directory, false);
  log.follow({ valve, isRunning: () => true, isStopping: () => false, isFollowed: () => false });
  return log;
}

const texts = (name = 'log'): string[] =>
  readFileSync(at(name), 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => (JSON.parse(line) as { log: string }).log);
const consumed = (log: ContainerLog): Promise<void> =>
  until(() => log.spool.position('store').offset === statSync(at('spool')).size);

test("writes Docker's JSON lines", async () => {
  output('a "quoted" \\ é\t\n');
  output(Buffer.from([0x61, 0xff, 0x0a]), 'stderr');
  await open({ options: { tag: '{{.Name}}' }, attributes: { team: 'x' } }).sync();
  const rest = `"attrs":{"team":"x","tag":"tag"},"time":"${TIME}Z"}\n`;
  expect(readFileSync(at('log'), 'utf8')).toBe(
    `{"log":"a \\"quoted\\" \\\\ é\\t\\n","stream":"stdout",${rest}{"log":"a\ufffd\\n","stream":"stderr",${rest}`,
  );
});

test('large attributes get smaller batches, because each line repeats them', () => {
  const batchOf = (value: string): number =>
    new LogStore(
      { path: at('log'), format: 'json', limits: undefined },
      { ...origin, attributes: { value } },
      undefined,
    ).batchBytes;
  expect(batchOf('x'.repeat(30_000))).toBeLessThan(batchOf('x'));
});

test('the raw format keeps bytes that are not UTF-8', async () => {
  output(Buffer.from([0xff, 0x0a]));
  await open({ format: 'raw' }).sync();
  expect(readFileSync(at('log'), 'latin1')).toBe(`${TIME}Z stdout F \xff\n`);
});

test('splits a long line at 16 KiB, between characters', async () => {
  const line = `${'€'.repeat(12_000)}\n`;
  output(line);
  await open().sync();
  expect(texts().map((text) => Buffer.byteLength(text))).toEqual([16_383, 16_383, 3235]);
  expect(texts().join('')).toBe(line);
});

test('holds an unfinished line across a restart of the engine, and ends it with the run', async () => {
  output('one');
  output('error\n', 'stderr');
  const first = run(open());
  await consumed(first);
  await first.close();
  output(' line\nlast words');
  const second = open();
  second.spool.markRestart();
  output('next run\n');
  await second.sync();
  expect(texts()).toEqual(['error\n', 'one line\n', 'last words', 'next run\n']);
});

test('drops the newline that newer versions of conmon add at the exit', async () => {
  for (const text of ['a', '\n', 'b', '\n']) {
    output(text);
  }
  await open({ closesLinesAtExit: true }).sync();
  expect(texts()).toEqual(['a\n', 'b']);
});

/** Stops the store as a crash would, just before its `nth` position is persisted. Returns false if it finishes first. */
async function crashAt(nth: number, settings: Partial<StoredLog> = {}): Promise<boolean> {
  const log = open(settings);
  const commit = log.spool.commit.bind(log.spool);
  let count = 0;
  log.spool.commit = (...args) => {
    count += 1;
    if (count >= nth) {
      throw new Error('crash');
    }
    commit(...args);
  };
  await log.sync();
  await log.close();
  return count >= nth;
}

describe('stores each line once after a crash', () => {
  const lines = Array.from({ length: 20 }, (_, index) => `${String(index)}\n`);
  const allTexts = (): string[] =>
    readdirSync(directory)
      .filter((name) => name.startsWith('log'))
      .sort()
      .reverse()
      .flatMap((name) => texts(name));

  /** Runs `scenario` with a crash at each persisted position in turn. */
  async function atEachCrash(scenario: (nth: number) => Promise<boolean>, expected: string[]): Promise<void> {
    for (let nth = 1, hasCrashed = true; hasCrashed; nth += 1) {
      rmSync(directory, { recursive: true });
      mkdirSync(directory);
      hasCrashed = await scenario(nth);
      expect(allTexts(), `crash at position ${String(nth)}`).toEqual(expected);
    }
  }

  test.each([
    ['in the first batch', undefined],
    ['during a rotation, also a second time', { bytesMax: 300, filesMax: 9 }],
  ])('%s', (_, limits) =>
    atEachCrash(async (nth) => {
      output(lines.join(''));
      const hasCrashed = await crashAt(nth, { limits });
      await crashAt(3, { limits });
      await open({ limits }).sync();
      return hasCrashed;
    }, lines),
  );

  test.each([
    ['in a later batch', (): void => undefined, ['first\n', ...lines]],
    ['in a log that a user has truncated', (): void => truncateSync(at('log')), lines],
    ['in a log that a user has deleted', (): void => rmSync(at('log')), lines],
  ])('%s', (_, change, expected) =>
    atEachCrash(async (nth) => {
      output('first\n');
      await open().sync();
      change();
      output(lines.join(''));
      const hasCrashed = await crashAt(nth);
      await open().sync();
      return hasCrashed;
    }, expected),
  );

  test('while it ends the unfinished lines of a run', () =>
    atEachCrash(
      async (nth) => {
        output('first\nlast words');
        const running = run(open());
        await consumed(running);
        await running.close();
        const hasCrashed = await crashAt(nth);
        await open().sync();
        return hasCrashed;
      },
      ['first\n', 'last words'],
    ));
});

test('keeps the stored lines whose output was freed while the cursor could not be saved', async () => {
  output('1\n');
  await open().sync();
  const cursor = readFileSync(at('spool.cursor'));
  output('2\n');
  await open().sync();
  writeFileSync(at('spool.cursor'), cursor);
  writeFileSync(at('spool'), Buffer.alloc(statSync(at('spool')).size));
  output('3\n');
  await open().sync();
  expect(texts()).toEqual(['1\n', '2\n', '3\n']);
});

test('skips holes and damaged records', async () => {
  appendFileSync(at('spool'), `${'\0'.repeat(600_000)}end of a record\n`);
  output('intact\n');
  appendFileSync(at('spool'), `${TIME}+00:00 std`);
  await open().sync();
  expect(texts()).toEqual(['intact\n']);
});

test('rotates by renaming, and frees the spool', async () => {
  const lines = Array.from({ length: 20_000 }, (_, index) => `${String(index)}\n`);
  output(lines.join(''));
  await open({ limits: { bytesMax: 100_000, filesMax: 3 } }).sync();
  const names = ['log.2', 'log.1', 'log'];
  const kept = names.flatMap((name) => texts(name));
  expect(readdirSync(directory).filter((name) => name.startsWith('log'))).toHaveLength(3);
  expect(kept).toEqual(lines.slice(-kept.length));
  expect(Math.abs(statSync(at('log.1')).size - 100_050)).toBeLessThanOrEqual(50);
  await until(() => statSync(at('spool')).blocks * 512 < 16_384);
});

test('reports a full disk, and continues when there is space', async () => {
  symlinkSync('/dev/full', at('log'));
  output('kept\n');
  const log = run(open());
  await log.sync();
  log.check();
  expect(log.failure).toBe('ENOSPC');
  rmSync(at('log'));
  await consumed(log);
  log.check();
  expect([texts(), log.failure]).toEqual([['kept\n'], undefined]);
});

test('converts the last nanosecond of a second to UTC', () => {
  expect(toUtc('2026-01-01T01:00:00.999999999+01:00')).toBe('2026-01-01T00:00:00.999999999Z');
});
