import fc from 'fast-check';
import { expect, test } from 'vitest';

import type { LogsTask } from '@skep/contract';

import {
  DEFAULT_LOG_SETTINGS,
  parseLogSettings,
  lineHref,
  sortedLabels,
  taskLabels,
  toUrlQuery,
  nameColumnWidth,
} from './settings.ts';

const task = (index: number, service: string, slot: number, node = 'worker-1'): LogsTask => [
  index,
  `id${String(index)}`,
  service,
  slot,
  node,
  1,
];

test('labels tasks with the shortest unambiguous name', () => {
  expect(
    taskLabels([
      task(0, 'shop_web', 1),
      task(1, 'blog_web', 1),
      task(2, 'shop_api', 2),
      task(3, 'infra_proxy', 0),
    ]),
  ).toEqual(['shop_web.1', 'blog_web.1', 'api.2', 'proxy@worker-1']);
});

test('sizes the name column to the longest name, within bounds', () => {
  expect(nameColumnWidth([])).toBe(13);
  expect(nameColumnWidth(['web.1', 'proxy@manager-1'])).toBe(15);
  expect(nameColumnWidth(['web.1', `proxy@${'n'.repeat(63)}`])).toBe(32);
});

test('the link of a line keeps the sources and drops the filter', () => {
  expect(lineHref('/logs?services=a%2Cb&q=x&last=1h&line=1-a')('1700000000-b')).toBe(
    '/logs?services=a%2Cb&line=1700000000-b',
  );
});

test('round-trips the settings through the URL', () => {
  const arbitrarySettings = fc.record({
    pattern: fc.string(),
    isRegex: fc.boolean(),
    isCaseSensitive: fc.boolean(),
    hiddenLevels: fc.subarray(['E', 'W', 'I', 'D']),
    hiddenNames: fc.subarray(['web.1', 'api.2', 'proxy@worker-1']),
    span: fc.constantFrom('live' as const, '7d' as const),
    line: fc.constantFrom(undefined, '1700000000000000000-x1'),
    range: fc.option(
      fc
        .tuple(fc.integer({ min: 0, max: 1e12 }), fc.integer({ min: 1, max: 1e9 }))
        .map(([fromMs, length]) => ({ fromMs, toMs: fromMs + length })),
      { nil: undefined },
    ),
  });
  fc.assert(
    fc.property(arbitrarySettings, (settings) => {
      expect(
        parseLogSettings(new URLSearchParams(new URLSearchParams(toUrlQuery(settings)).toString())),
      ).toEqual(settings);
    }),
  );
  expect(Object.values(toUrlQuery(DEFAULT_LOG_SETTINGS)).join('')).toBe('');
});

test('ignores invalid URL parameters', () => {
  expect(
    parseLogSettings(new URLSearchParams('hide=X,,E&from=yesterday&to=2026-01-01&last=2y&line=7')),
  ).toEqual({
    ...DEFAULT_LOG_SETTINGS,
    hiddenLevels: ['E'],
  });
});

test('sorts labels by service and slot number, without duplicates', () => {
  expect(sortedLabels(['web.10', 'web.2', 'api.1', 'web.2'])).toEqual(['api.1', 'web.2', 'web.10']);
});
