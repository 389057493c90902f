import { Worker } from 'node:worker_threads';

import { pino } from 'pino';
import { afterAll, afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

import type { SwarmError } from '@skep/kernel';

import { ComposeReader } from './compose-reader.ts';

const reader = new ComposeReader(pino({ level: 'silent' }));
const parse = (length: number) => reader.clean('services: {}\n#'.padEnd(length, '-'), {});

beforeEach(async () => {
  await parse(100);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

afterAll(() => reader.close());

test.each([
  { cpuShare: 1, isBlocking: false, code: 'too_large', afterMs: 10_000, stopMs: 10_000 },
  { cpuShare: 0.5, isBlocking: false, code: 'too_large', afterMs: 16_000, stopMs: 16_000 },
  { cpuShare: 0.1, isBlocking: false, code: 'resource_exhausted', afterMs: 25_000, stopMs: 80_000 },
  { cpuShare: 0.1, isBlocking: true, code: 'resource_exhausted', afterMs: 10_000, stopMs: 10_000 },
])(
  'an endless job with $cpuShare CPUs fails with $code after $afterMs ms, and is stopped after $stopMs ms',
  async ({ cpuShare, isBlocking, code, afterMs, stopMs }) => {
    await vi.advanceTimersByTimeAsync(60_000);
    const startMs = performance.now();
    vi.spyOn(Worker.prototype, 'postMessage').mockReturnValueOnce();
    vi.spyOn(Worker.prototype, 'cpuUsage').mockImplementation(() =>
      Promise.resolve({ user: performance.now() * 1000 * cpuShare, system: 0 }),
    );
    const failure = parse(100_000).catch((error: unknown) => [
      (error as SwarmError).code,
      performance.now() - startMs,
    ]);
    const smaller = isBlocking ? parse(100) : undefined;
    const terminate = vi.spyOn(Worker.prototype, 'terminate');
    await vi.advanceTimersByTimeAsync(stopMs - 1);
    expect(terminate).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1);
    expect(terminate).toHaveBeenCalledOnce();
    expect(await failure).toEqual([code, afterMs]);
    await smaller;
  },
);

test('a worker that starts too slowly for one job is kept for the next', async () => {
  const slow = new ComposeReader(pino({ level: 'silent' }));
  onTestFinished(() => slow.close());
  const terminate = vi.spyOn(Worker.prototype, 'terminate');
  const first = slow.clean('services: {} # first', {});
  vi.advanceTimersByTime(60_000);
  await expect(first).rejects.toMatchObject({ code: 'unavailable' });
  expect((await slow.clean('services: {} # second', {})).source).toContain('second');
  expect(terminate).not.toHaveBeenCalled();
});
