import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { processTimers } from '@skep/io/timers';
import type { NodeDescription } from '@skep/model';

import { DescriptionReporter } from './description-reporter.ts';

const named = (hostname: string, version = '1') => ({ hostname, engine: { version } }) as NodeDescription;
const describeNode = vi.fn<() => Promise<NodeDescription>>();
let reporter: DescriptionReporter;
let sent: string[];
let isWritable: boolean;

const changeTo = (hostname: string) => describeNode.mockResolvedValue(named(hostname));
const advance = (durationMs = 0) => vi.advanceTimersByTimeAsync(durationMs);

/** Makes the next description arrive after one second. */
function delayNext(hostname: string): void {
  describeNode.mockReturnValueOnce(new Promise((resolve) => setTimeout(resolve, 1_000, named(hostname))));
}

beforeEach(async () => {
  vi.useFakeTimers();
  sent = [];
  isWritable = true;
  describeNode.mockReset();
  changeTo('initial');
  reporter = new DescriptionReporter({
    describe: describeNode,
    send: (message) =>
      isWritable && message.t === 'description' && sent.push(message.description.hostname) > 0,
    timers: processTimers,
    log: pino({ level: 'silent' }),
  });
  await reporter.forHello();
  reporter.connected();
  await advance();
});

afterEach(() => void vi.useRealTimers());

test('an unchanged description is sent only on request', async () => {
  reporter.report();
  await advance(60_000);
  expect(sent).toEqual([]);
  reporter.report({ isForced: true });
  await advance();
  expect(sent).toEqual(['initial']);
});

test('a change without an event is sent within 5 seconds, and repeated with backoff', async () => {
  changeTo('new');
  await advance(5_000);
  expect(sent).toEqual(['new']);
  await advance(300_000);
  expect(sent).toEqual(Array(6).fill('new'));
});

test('a new version is left to the next session', async () => {
  describeNode.mockResolvedValue(named('initial', '2'));
  await advance(60_000);
  expect(sent).toEqual([]);
});

test('changes during a slow description are coalesced and sent after it', async () => {
  describeNode.mockClear();
  delayNext('older');
  for (const hostname of ['a', 'b', 'newest']) {
    changeTo(hostname);
    reporter.report();
    await advance(100);
  }
  await advance(1_000);
  expect(sent).toEqual(['older', 'newest']);
  expect(describeNode).toHaveBeenCalledTimes(2);
});

test('a failure to describe or to send is retried', async () => {
  changeTo('new').mockRejectedValueOnce(new Error('no engine'));
  isWritable = false;
  reporter.report();
  await advance(5_000);
  isWritable = true;
  await advance(5_000);
  expect(sent).toEqual(['new']);
});

test('a description from the previous session does not follow a newer hello', async () => {
  delayNext('older');
  reporter.report();
  await advance();
  reporter.disconnected();
  isWritable = false;
  changeTo('newer');
  void reporter.forHello().then(() => {
    isWritable = true;
    reporter.connected();
  });
  await advance(60_000);
  expect([isWritable, sent]).toEqual([true, []]);
});

test('a change between the hello and the welcome is sent when the session opens', async () => {
  reporter.disconnected();
  await reporter.forHello();
  changeTo('new');
  reporter.report();
  await advance(60_000);
  expect(sent).toEqual([]);
  reporter.connected();
  await advance();
  expect(sent).toEqual(['new']);
});
