import { expect, test } from 'vitest';

import type { HistoryEntry } from '@skep/model';

import { HISTORY_MAX, HistoryLog } from './history-log.ts';

function entry(logIndex: number, seq = 0): HistoryEntry {
  const record = {
    type: 'event',
    atMs: logIndex,
    action: 'service.created',
    severity: 'info',
    target: { kind: 'service', id: `s${String(logIndex)}` },
    message: '',
  } as const;
  return { id: `${String(logIndex)}.${String(seq)}`, logIndex, seq, record };
}

test('behaves like a plain array across packing and trimming', () => {
  const log = new HistoryLog();
  let plain: HistoryEntry[] = [];
  const check = (): void => {
    expect([log.length, log.firstId, log.lastId]).toEqual([
      plain.length,
      plain[0]?.id ?? '',
      plain.at(-1)?.id ?? '',
    ]);
    expect(log.after(-1, 1e6)).toEqual(plain);
    for (const index of [1, 255, 256, 257, 700, 5000]) {
      expect(log.after(index, 300)).toEqual(plain.filter(({ logIndex }) => logIndex > index).slice(0, 300));
    }
  };
  check();
  for (let logIndex = 1; logIndex <= 800; logIndex += 1) {
    const entries = Array.from({ length: logIndex % 3 }, (_, seq) => entry(logIndex, seq));
    log.append(entries);
    plain.push(...entries);
    if ([1, 2, 171, 172, 400, 800].includes(logIndex)) {
      check();
    }
  }
  for (const upTo of [0, 100, 300, 301, 790, 900]) {
    log.trim(upTo);
    plain = plain.filter(({ logIndex }) => logIndex > upTo);
    check();
  }
  log.append([entry(1000)]);
  plain.push(entry(1000));
  check();
});

test('drops the oldest records beyond the limit without affecting a copy', () => {
  const log = new HistoryLog();
  for (let logIndex = 1; logIndex <= HISTORY_MAX * 1.1; logIndex += 1) {
    log.append([entry(logIndex)]);
  }
  const copy = log.copy();
  log.append([entry(HISTORY_MAX * 2)]);
  expect([log.length, log.firstId]).toEqual([HISTORY_MAX, entry(HISTORY_MAX * 0.1 + 2).id]);
  expect(log.after(-1, 1)).toEqual([entry(HISTORY_MAX * 0.1 + 2)]);
  expect([copy.length, copy.firstId]).toEqual([HISTORY_MAX * 1.1, entry(1).id]);
});
