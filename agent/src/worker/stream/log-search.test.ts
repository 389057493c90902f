import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test, vi } from 'vitest';

import { SwarmError } from '@skep/kernel';
import { LogSearchProgress, type LogSearchOpen } from '@skep/wire';

import type { LogScan } from '../../engine/api/log-scan.ts';
import { readLogs } from '../../engine/container/logs/log-reader.ts';
import { SearchThread } from '../../engine/container/logs/search/search-thread.ts';
import { LogSearches } from './log-search.ts';
import { OpenStream } from './open-stream.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-search-'));
afterAll(() => rmSync(folder, { recursive: true }));

const START_MS = 1_700_000_000_000;
const thread = new SearchThread(600_000);

/** Writes the lines with the numbers `from`, `from + 2` and so on. Three of them share each timestamp. */
function writeLog(name: string, from: number, count: number): void {
  const records = Array.from({ length: count }, (_, index) => {
    const time = new Date(START_MS + from + 6 * Math.floor(index / 3)).toISOString().replace('Z', '000000Z');
    return `${time} stdout F line ${String(from + 2 * index)} ${'x'.repeat(200)}\n`;
  });
  writeFileSync(join(folder, name), records.join(''));
}
writeLog('even.1', 0, 6_000);
writeLog('even', 12_000, 6_000);
writeLog('odd', 1, 12_000);

const openScan: ConstructorParameters<typeof LogSearches>[0] = (log, query) =>
  'container' in log
    ? thread.openScan(join(folder, log.container), query)
    : Promise.reject(new SwarmError('unimplemented', 'no log'));

function start(
  searches: LogSearches,
  request: Partial<LogSearchOpen>,
): { stream: OpenStream; done: Promise<LogSearchProgress[]> } {
  const chunks: Uint8Array[] = [];
  const stream: OpenStream = new OpenStream(1, (message) => {
    if (message.t === 'stream' && message.data !== undefined) {
      chunks.push(message.data);
      stream.receive({ t: 'stream', streamId: 1, credit: message.data.length });
    }
  });
  const logs = [{ container: 'even' }, { container: 'odd' }];
  const done = searches
    .serve(stream, { kind: 'searchLogs', logs, filter: {}, limit: 100, withHistogram: false, ...request })
    .then(() =>
      Buffer.concat(chunks)
        .toString()
        .split('\n')
        .slice(0, -1)
        .map((line) => LogSearchProgress.parse(JSON.parse(line))),
    );
  return { stream, done };
}

test.each([
  ['limit', 500, (): number => 0],
  ['time limit', 1_000, (): number => performance.now() * 1e9],
])('pages that end at the %s contain every match once, newest first', async (_name, limit, clock) => {
  const searches = new LogSearches(openScan, clock);
  const found: LogSearchProgress['lines'] = [];
  let pages = 0;
  for (let beforeNs: string | undefined; beforeNs !== '0' && pages < 50; pages += 1) {
    const messages = await start(searches, {
      filter: { pattern: String.raw`\d*[27] x`, isRegex: true },
      limit,
      beforeNs,
    }).done;
    found.push(...messages.flatMap(({ lines }) => lines));
    beforeNs = messages.at(-1)?.fromNs;
  }
  expect(pages).toBeGreaterThan(2);
  expect(new Set(found.map(({ text }) => text)).size).toBe(4_800);
  expect(found).toHaveLength(4_800);
  const times = found.map(({ tsNs }) => tsNs);
  expect(times).toEqual(times.toSorted().reverse());
});

test('counts the matches beyond the page, and names a log that it cannot read', async () => {
  const logs = [{ container: 'even' }, { taskId: 'a' }];
  const messages = await start(new LogSearches(openScan), { logs, limit: 3, withHistogram: true }).done;
  expect(messages.flatMap(({ lines }) => lines).map(({ text }) => text.slice(5, 10))).toEqual([
    '23998',
    '23996',
    '23994',
  ]);
  expect(
    messages.flatMap(({ histogram }) => histogram?.bars.flat() ?? []).reduce((sum, each) => sum + each),
  ).toBe(12_000);
  expect(messages.flatMap(({ failures }) => failures)).toMatchObject([{ log: 1, code: 'unimplemented' }]);
  expect(messages.at(-1)?.searchedFromNs).toBe('0');
});

test('a catastrophic regular expression fails its search, and the next search works', async () => {
  const impatient = new SearchThread(1_000);
  const searches = new LogSearches((_log, query) => impatient.openScan(join(folder, 'odd'), query));
  await expect(start(searches, { filter: { pattern: '(x+)+y', isRegex: true } }).done).rejects.toThrow(
    'too slow',
  );
  const again = impatient.run({ kind: 'match', filter: { pattern: '(x+)+y', isRegex: true }, texts: [] });
  await expect(again).rejects.toThrow('too slow');
  await expect(
    impatient.run({ kind: 'match', filter: { pattern: 'B' }, texts: ['a', 'ab'] }),
  ).resolves.toEqual([null, [1, 2]]);
}, 20_000);

test('limits concurrent searches, and a cancelled search closes its logs and frees its slot', async () => {
  const close = vi.fn(() => Promise.resolve());
  const endless: LogScan = {
    fromNs: '5',
    next: () => new Promise((resolve) => setImmediate(resolve, { lines: [], histogram: undefined })),
    close,
  };
  const searches = new LogSearches(
    () => Promise.resolve(endless),
    () => 0,
  );
  const running = Array.from({ length: 16 }, () => start(searches, {}));
  await expect(start(searches, {}).done).rejects.toMatchObject({ code: 'resource_exhausted' });
  running.forEach(({ stream }) => stream.abort.abort());
  await Promise.all(running.map(({ done }) => done));
  expect(close).toHaveBeenCalledTimes(32);
  await expect(start(searches, { logs: [] }).done).resolves.toMatchObject([{ fromNs: '0' }]);
});

test('a stream that starts late in a large log has every line from that time on', async () => {
  const source = { path: join(folder, 'odd'), isLive: () => false, onEnd: () => () => undefined };
  let count = 0;
  for await (const _record of readLogs(source, { sinceMs: START_MS + 23_401 })) {
    count += 1;
  }
  expect(count).toBe(300);
});
