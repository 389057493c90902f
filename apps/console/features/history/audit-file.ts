import type { ResponseOf } from '@skep/contract';

import type { AuditEntry } from './revertible.ts';

/** Pages per file. It bounds the browser's memory usage. */
export const PAGES_MAX = 50;

/** Position at which a truncated export continues. */
export interface AuditContinuation {
  readonly cursor: string;
  /** Time of the oldest entry that was read. */
  readonly reachedMs: number;
}

interface AuditFile {
  /** NDJSON, newest first. */
  readonly text: string;
  /** Undefined if there are no older entries. */
  readonly rest: AuditContinuation | undefined;
}

/** Reads the audit log page by page, starting at `from` or the newest entry, and returns the matching entries. */
export async function buildAuditFile(
  fetchPage: (cursor: string | undefined) => Promise<Pick<ResponseOf<'listAudit'>, 'items' | 'next'>>,
  matches: (entry: AuditEntry) => boolean,
  from?: string,
): Promise<AuditFile> {
  const lines: string[] = [];
  let cursor = from;
  let reachedMs = 0;
  for (let page = 0; page < PAGES_MAX; page += 1) {
    const { items, next } = await fetchPage(cursor);
    for (const entry of items) {
      reachedMs = entry.atMs;
      if (matches(entry)) {
        lines.push(`${JSON.stringify(entry)}\n`);
      }
    }
    if (next === undefined) {
      return { text: lines.join(''), rest: undefined };
    }
    cursor = next;
  }
  return { text: lines.join(''), rest: cursor === undefined ? undefined : { cursor, reachedMs } };
}
