import { expect, test } from 'vitest';

import { DiskSync } from './disk-sync.ts';

test('coalesces requests during a sync into the next one', async () => {
  const syncs: (() => void)[] = [];
  const disk = new DiskSync(
    () =>
      new Promise((resolve) => {
        syncs.push(resolve);
      }),
  );
  const done: string[] = [];
  const request = async (name: string): Promise<void> => {
    await disk.sync();
    done.push(name);
  };
  const first = request('first');
  await Promise.resolve();
  const others = [request('second'), request('third')];
  syncs[0]?.();
  await first;
  expect(done).toEqual(['first']);
  syncs[1]?.();
  await Promise.all(others);
  expect(syncs).toHaveLength(2);
});

test('reports a failure to all waiters, and runs the next sync', async () => {
  let count = 0;
  const disk = new DiskSync(() => {
    count += 1;
    return count === 1 ? Promise.reject(new Error('EIO')) : Promise.resolve();
  });
  const requests = [disk.sync(), disk.sync()];
  expect((await Promise.allSettled(requests)).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  await disk.sync();
  expect(count).toBe(2);
});
