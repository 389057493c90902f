import { pino } from 'pino';
import { expect, test } from 'vitest';

import { NodeConditions } from '../../worker/report/node-conditions.ts';
import { DiskMonitor, type DiskSample } from './disk-monitor.ts';

function sample(percent: number, gibibytes = 10, inodePercent = 1): DiskSample {
  const free = 1000 - percent * 10;
  const bsize = (gibibytes * 1024 ** 3) / 1000;
  return { bsize, blocks: 1000, bfree: free, bavail: free, files: 1000, ffree: 1000 - inodePercent * 10 };
}

/** The parameters of the condition after each sample of the file system at `path`. */
async function follow(samples: readonly DiskSample[], highPercent = 90, path = '/data'): Promise<unknown[]> {
  const conditions = new NodeConditions();
  const seen: unknown[] = [];
  const monitor = new DiskMonitor({
    dataRoot: '/data',
    imageGc: { highPercent },
    conditions,
    log: pino({ level: 'silent' }),
    measure: (measured) => Promise.resolve(measured === path ? samples[seen.length]! : sample(1)),
  });
  while (seen.length < samples.length) {
    await monitor.check();
    seen.push(conditions.list()[0]?.params);
  }
  return seen;
}

const at = (percent: number, path = '/data'): unknown => ({ path, percent: String(percent) });

test('reports pressure from the high watermark until five points below it', async () => {
  const seen = await follow([89, 90, 89, 100, 86, 84, 89].map((percent) => sample(percent)));
  expect(seen).toEqual([undefined, at(90), at(90), at(100), at(86), undefined, undefined]);
});

test('reports pressure on a large disk only when little space is left', async () => {
  const seen = await follow([95, 99.7, 99.6, 99.4].map((percent) => sample(percent, 1000)));
  expect(seen).toEqual([undefined, at(100), at(100), undefined]);
});

test('checks inodes, except on a file system without a fixed number', async () => {
  const seen = await follow([sample(10, 10, 95), { ...sample(10), files: 0, ffree: 0 }]);
  expect(seen).toEqual([{ path: '/data', inodePercent: '95' }, undefined]);
});

test('monitors a separate file system for volumes, also with image garbage collection off', async () => {
  expect(await follow([sample(50), sample(95)], 0, '/data/volumes')).toEqual([
    undefined,
    at(95, '/data/volumes'),
  ]);
});
