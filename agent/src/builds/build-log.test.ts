import { Readable } from 'node:stream';

import { expect, test } from 'vitest';

import { BuildLog, LOG_LENGTH_MAX, TRUNCATED_LINE } from './build-log.ts';

test('a reader gets earlier and later output, until the log is closed', async () => {
  const log = new BuildLog();
  log.append('a');
  const texts = Readable.from(log.follow(new AbortController().signal)).toArray();
  await new Promise(setImmediate);
  log.append('b');
  log.close();
  expect(await texts).toEqual(['a', 'b']);
});

test('a reader that waits stops when it is aborted', async () => {
  const abort = new AbortController();
  const texts = Readable.from(new BuildLog().follow(abort.signal)).toArray();
  abort.abort();
  expect(await texts).toEqual([]);
});

test('keeps the end of a long log, and shows a slow reader the gap', async () => {
  const log = new BuildLog();
  const reader = log.follow(new AbortController().signal);
  log.append('first');
  await reader.next();
  log.append(`${'x'.repeat(3 * LOG_LENGTH_MAX)}last`);
  const expected = `${TRUNCATED_LINE}${'x'.repeat(LOG_LENGTH_MAX - 4)}last`;
  expect((await reader.next()).value === expected).toBe(true);
  expect(log.text() === expected).toBe(true);
});
