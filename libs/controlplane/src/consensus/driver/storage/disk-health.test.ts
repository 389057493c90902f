import { isDiskFull } from '@skep/io/fs';
import { describe, expect, test } from 'vitest';

import { DiskHealth, RECOVERY_MS, STALLED_WRITE_MS } from './disk-health.ts';

describe('a disk', () => {
  test('is slow during a stalled write and for the recovery period after it', () => {
    const health = new DiskHealth();
    health.onWriteStart(0);
    expect(health.stateAt(STALLED_WRITE_MS - 1)).toBe('ok');
    expect(health.stateAt(STALLED_WRITE_MS)).toBe('slow');
    health.onWriteDone(3_000);
    health.onWriteStart(3_000);
    health.onWriteDone(3_001);
    expect(health.stateAt(3_000 + RECOVERY_MS - 1)).toBe('slow');
    expect(health.stateAt(3_000 + RECOVERY_MS)).toBe('ok');
  });

  test('reports the highest latency of the last 100 writes', () => {
    const health = new DiskHealth();
    expect(health.slowestWriteMs).toBeUndefined();
    const write = (atMs: number, durationMs: number): void => {
      health.onWriteStart(atMs);
      health.onWriteDone(atMs + durationMs);
    };
    write(0, 40);
    for (let count = 1; count < 100; count += 1) {
      write(count * 100, 3);
    }
    expect(health.slowestWriteMs).toBe(40);
    write(10_000, 3);
    expect(health.slowestWriteMs).toBe(3);
  });

  test('is full until a write succeeds', () => {
    const health = new DiskHealth();
    health.onWriteStart(0);
    health.onNoSpace();
    health.onWriteStart(250);
    expect(health.stateAt(300)).toBe('full');
    health.onWriteDone(310);
    expect(health.stateAt(310)).toBe('ok');
  });

  test.each([
    ['ENOSPC', true],
    ['EDQUOT', true],
    ['EIO', false],
    [undefined, false],
  ])('recognizes whether error %s means no space', (code, expected) => {
    expect(isDiskFull(Object.assign(new Error('x'), { code }))).toBe(expected);
  });
});
