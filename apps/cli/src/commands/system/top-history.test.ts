import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { createClient, type Client, type UsageHistoryView } from '@skep/contract';

import { parseRange, showHistory, sparkline } from './top-history.ts';

const MIB = 2 ** 20;
const line = (values: (number | null)[]): { avg: (number | null)[]; max: (number | null)[] } => ({
  avg: values,
  max: values.map((value) => (value === null ? null : value * 2)),
});

function history(
  name: string,
  cpus: (number | null)[],
  overrides: Partial<UsageHistoryView> = {},
): UsageHistoryView {
  return {
    target: { kind: 'service', id: `id-${name}`, name },
    fromMs: 0,
    stepMs: 3_600_000,
    series: { cpusUsed: line(cpus), memoryUsedBytes: line(cpus.map((value) => value && 100 * MIB)) },
    reserved: {},
    limit: {},
    annotations: [],
    ...overrides,
  };
}

let queries: URLSearchParams[];
let printed: string;

beforeEach(() => {
  queries = [];
  printed = '';
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    printed += String(text);
    return true;
  });
});

afterEach(() => {
  vi.restoreAllMocks();
});

/** Fakes a manager with these histories. */
function client(histories: readonly UsageHistoryView[], names: readonly string[] = []): Client {
  const all = [...names, ...histories.map(({ target }) => target.name)];
  return createClient(({ path }) => {
    const [address = '', search] = path.split('?');
    const query = new URLSearchParams(search);
    const found = histories.find(({ target }) => target.id === query.get('service'));
    if (address.endsWith('/usage/history')) {
      queries.push(query);
    }
    const items = all.map((name) => ({ id: `id-${name}`, name, tasks: 1, tasksMeasured: 1 }));
    const body = address.endsWith('/usage/services') ? { items, rev: 1 } : found;
    const missing = {
      type: 'about:blank',
      status: 404,
      code: 'not_found',
      title: 'Not found',
      detail: 'gone',
    };
    return Promise.resolve({
      status: body === undefined ? 404 : 200,
      headers: {},
      body: JSON.stringify(body ?? missing),
    });
  });
}

const DAY = { names: [], sort: undefined, since: '24h' };

test('prints one row per service, busiest first, with its average and peak', async () => {
  const found = [history('idle', [0, 0, null]), history('web', [0.25, 1, 0.25])];
  await showHistory(client(found, ['gone']), 'services', DAY, {});
  expect(printed.trimEnd().split('\n')).toEqual([
    'SERVICE  CPU  CPU AVERAGE  CPU PEAK  MEMORY  MEMORY AVERAGE  MEMORY PEAK',
    'web      ▃█▃  50.0 %       200.0 %   ███     100 MiB         200 MiB',
    'idle     ▁▁·  0.0 %        0.0 %     ▁▁·     0 B             0 B',
  ]);
  expect(queries[0]?.get('range')).toBe('1440m');
});

test('prints the recommendation and its command below the table', async () => {
  const recommendation = {
    fromMs: 0,
    untilMs: 1,
    cpus: { p95: 0.2, peak: 0.91, reservation: { current: 2, recommended: 0.25 } },
    memoryBytes: { p95: 200 * MIB, peak: 250 * MIB, limit: { current: 256 * MIB, recommended: 384 * MIB } },
  };
  const web = history('web', [0.1], { recommendation });
  await showHistory(client([web]), 'services', DAY, {});
  expect(printed.split('\n').slice(3)).toEqual([
    'Recommendation for web, based on its busiest task in the last 24 hours:',
    '  CPUs: reserve 0.25 instead of 2; 95th percentile 0.2, peak 0.91',
    '  memory: limit to 384 MiB instead of 256 MiB; 95th percentile 200 MiB, peak 250 MiB',
    '  swarm service update --reserve-cpu 0.25 --limit-memory 384m web',
    '',
  ]);
  printed = '';
  await showHistory(client([web]), 'services', DAY, { format: 'json' });
  expect(JSON.parse(printed)).toEqual([web]);
});

test('parses --since as a duration from 1m to 31d', () => {
  expect(parseRange('1h30m')).toBe('90m');
  expect(parseRange('31d')).toBe('44640m');
  for (const invalid of ['yesterday', '5s', '32d', '']) {
    expect(() => parseRange(invalid)).toThrow(`--since "${invalid}"; use a duration from 1m to 31d`);
  }
});

test('a sparkline is scaled from zero', () => {
  expect(sparkline([8, 4, 1, 0, null])).toBe('█▅▂▁·');
  expect(sparkline([])).toBe('');
});
