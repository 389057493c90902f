import fc from 'fast-check';
import { expect, test } from 'vitest';

import type { LogLine } from '@skep/wire';

import { LogCursor } from './log-cursor.ts';

/** A log in which several lines may share a timestamp, as the lines of one write do. */
const log = fc.array(fc.nat(2), { minLength: 1, maxLength: 40 }).map((steps) => {
  let ns = 5_000_000;
  return steps.map((step, index): LogLine => {
    ns += step * 700_000;
    return { tsNs: String(ns), stream: 'stdout', text: `line ${String(index)}` };
  });
});

test('delivers each line exactly once, wherever the stream is interrupted', () => {
  fc.assert(
    fc.property(
      log,
      fc.array(fc.nat(40), { maxLength: 5 }),
      fc.integer({ min: 1, max: 7 }),
      (lines, breaks, size) => {
        const cursor = new LogCursor();
        const read: LogLine[] = [];
        for (const end of [...breaks.sort((a, b) => a - b), lines.length]) {
          const { sinceMs = 0 } = cursor;
          cursor.reopen();
          const sent = lines.slice(0, end).filter(({ tsNs }) => Math.floor(Number(tsNs) / 1e6) >= sinceMs);
          for (let at = 0; at < sent.length; at += size) {
            read.push(...cursor.advance(sent.slice(at, at + size)));
          }
        }
        expect(read.map(({ text }) => text)).toEqual(lines.map(({ text }) => text));
      },
    ),
  );
});
