import { expect, test } from 'vitest';

import { DiskSync } from './disk-sync.ts';

test('coalesces requests during a sync into the next one', async () => {
  const turns: (() => void)[] = [];
  const disk = new DiskSync(
    () =>
      new Promise((resolve) => {
        turns.push(resolve);
      }),
  );
  const done: string[] = [];
  const ask = async (name: string): Promise<void> => {
    await disk.sync();
    done.push(name);
  };
  const first = ask('first');
  await Promise.resolve();
  const others = [ask('second'), ask('third')];
  turns[0]?.();
  await first;
  expect(done).toEqual(['first']);
  turns[1]?.();
  await Promise.all(others);
  expect(turns).toHaveLength(2);
});

test('reports a failure to all waiters, and runs the next sync', async () => {
  let count = 0;
  const disk = new DiskSync(() => {
    count += 1;
    return count === 1 ? Promise.reject(new Error('EIO')) : Promise.resolve();
  });
  const asked = [disk.sync(), disk.sync()];
  expect((await Promise.allSettled(asked)).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  await disk.sync();
  expect(count).toBe(2);
});
