import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, test } from 'vitest';

import { canWeighBlockIo, observeHostLimits } from './host-limits.ts';

test.each([
  ['no weight files', [], false],
  ['io.weight in a child cgroup', ['system.slice/io.weight'], true],
  ['only BFQ weights', ['init.scope/io.bfq.weight'], true],
  ['io not yet enabled for children', ['io.cost.qos'], true],
])('detects I/O weight support on cgroup v2: %s', (_what, files, expected) => {
  const root = mkdtempSync(join(tmpdir(), 'skep-limits-'));
  try {
    for (const file of files) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), '');
    }
    expect(canWeighBlockIo({ version: 2, hierarchies: { unified: root } })).toBe(expected);
  } finally {
    rmSync(root, { recursive: true });
  }
});

test('caches the limits per cgroup setup, and finds no I/O weights without a blkio hierarchy', () => {
  const root = mkdtempSync(join(tmpdir(), 'skep-limits-'));
  try {
    writeFileSync(join(root, 'blkio.weight'), '');
    const withBlkio = { version: 1, hierarchies: { blkio: root } } as const;
    const limits = observeHostLimits(withBlkio);
    expect(limits.canWeighBlockIo).toBe(true);
    expect(observeHostLimits({ ...withBlkio, hierarchies: {} }).canWeighBlockIo).toBe(false);
    expect(observeHostLimits(withBlkio)).toBe(limits);
  } finally {
    rmSync(root, { recursive: true });
  }
});
