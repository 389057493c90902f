import { expect, test } from 'vitest';

import { PAGES_MAX, buildAuditFile } from './audit-file.ts';
import type { AuditEntry } from './revertible.ts';

/** Fakes an audit log with one entry per page, newest first. The cursor is the time of the previous entry. */
function auditOf(count: number) {
  return (cursor: string | undefined) => {
    const atMs = cursor === undefined ? count : Number(cursor) - 1;
    const items = [{ atMs } as AuditEntry];
    return Promise.resolve({ items, ...(atMs > 1 ? { next: String(atMs) } : {}) });
  };
}

const timesOf = (text: string) =>
  text
    .trim()
    .split('\n')
    .map((line) => (JSON.parse(line) as AuditEntry).atMs);

test('returns no continuation if the log fits in one file', async () => {
  const { text, rest } = await buildAuditFile(auditOf(3), ({ atMs }) => atMs !== 2);
  expect(timesOf(text)).toEqual([3, 1]);
  expect(rest).toBeUndefined();
  expect((await buildAuditFile(auditOf(PAGES_MAX), () => true)).rest).toBeUndefined();
});

test('a truncated file reports its oldest entry, and the next file continues there', async () => {
  const fetchPage = auditOf(PAGES_MAX + 2);
  const { text, rest } = await buildAuditFile(fetchPage, () => true);
  expect(timesOf(text)).toHaveLength(PAGES_MAX);
  expect(rest?.reachedMs).toBe(3);
  const next = await buildAuditFile(fetchPage, () => true, rest?.cursor);
  expect(timesOf(next.text)).toEqual([2, 1]);
  expect(next.rest).toBeUndefined();
});
