import { expect, test } from 'vitest';

import { TransferWork, type TransferPorts } from './transfer-work.ts';

/** Returns how many passes a switchover makes while the services run, if they take the given times. */
async function livePasses(durationsMs: readonly number[]): Promise<number> {
  let [nowMs, passes] = [0, 0];
  const ports = {
    clock: { monotonicMs: () => nowMs },
    newId: () => String(passes),
    request: (_nodeId: string, { ask }: { ask: string }) => {
      if (ask === 'syncSet') {
        nowMs += durationsMs[passes] ?? 0;
        passes += 1;
      }
      return Promise.resolve({ isDone: true, bytes: 0 });
    },
  } as unknown as TransferPorts;
  const transfer = {
    id: 'transfer',
    volumes: [{ name: 'db', sourceName: 'db' }],
    fromNodeId: 'a',
    toNodeId: 'b',
    set: { id: 'set', kind: 'switchover' },
  } as unknown as ConstructorParameters<typeof TransferWork>[1];
  await new TransferWork(ports, transfer).copy(new AbortController().signal);
  return passes;
}

test.each([
  ['follows a busy primary', [5_000, 5_000], 1],
  ['was far behind', [90_000, 20_000, 5_000, 5_000], 3],
  ['never catches up', [30_000, 30_000, 30_000, 30_000, 30_000], 4],
])('the passes before a switchover to a standby that %s', async (_title, durationsMs, expected) => {
  expect(await livePasses(durationsMs)).toBe(expected);
});
