import { expect, test } from 'vitest';

import { EVENTS_MAX, NO_EVENTS, withNewest, withOlder, type EventList } from './event-list.ts';
import type { EventRow } from './rows.ts';

/** Builds a page of events with descending log indexes. It has `next` if older events exist. */
function page(from: number, to: number) {
  const items = Array.from({ length: from - to + 1 }, (_, at): EventRow => ({
    id: `${String(from - at)}.0`,
    logIndex: from - at,
    seq: 0,
    atMs: 0,
    action: 'node.ready',
    severity: 'info',
    target: { kind: 'node' },
    message: '',
  }));
  return { items, ...(to > 1 ? { next: `${String(to)}.0` } : {}) };
}

function indexes({ items, hasMore }: EventList): readonly unknown[] {
  return [...items.map(({ logIndex }) => logIndex), hasMore];
}

test('prepends new events and appends older ones', () => {
  const first = withNewest(NO_EVENTS, page(9, 7));
  expect(indexes(first)).toEqual([9, 8, 7, true]);
  const complete = withOlder(first, page(6, 1));
  expect(indexes(complete)).toEqual([9, 8, 7, 6, 5, 4, 3, 2, 1, false]);
  expect(indexes(withNewest(complete, page(11, 9)))).toEqual([11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, false]);
  expect(indexes(withNewest(complete, page(9, 7)))).toEqual(indexes(complete));
  expect(indexes(withOlder(first, page(7, 6)))).toEqual([9, 8, 7, 6, true]);
});

test('orders several events of one log entry', () => {
  const [event] = page(9, 9).items;
  const second = { ...event!, id: '9.1', seq: 1 };
  const list = withNewest({ items: [event!], hasMore: false }, { items: [second, event!] });
  expect(list.items.map(({ id }) => id)).toEqual(['9.1', '9.0']);
});

test('resets the list if a new page does not overlap it', () => {
  const list = withNewest(NO_EVENTS, page(9, 1));
  expect(indexes(withNewest(list, page(20, 18)))).toEqual([20, 19, 18, true]);
  expect(indexes(withNewest(list, { items: [] }))).toEqual([false]);
});

test('evicts the oldest events from a full list and reports that more exist', () => {
  const full = withNewest(NO_EVENTS, page(EVENTS_MAX, 1));
  const later = withNewest(full, page(EVENTS_MAX + 2, EVENTS_MAX));
  expect([later.items.length, later.items.at(-1)?.logIndex, later.hasMore]).toEqual([EVENTS_MAX, 3, true]);
});
