import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { pollUntil } from '@skep/io/timers';
import { formatDurationMs } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';

import { LabFixture } from '../lab-fixture.ts';
import { measureMemory, takeCensus, type Census } from './census.ts';
import { excesses, formatCensuses } from './limits.ts';
import { Workload } from './workload.ts';

/** A month of use must leave nothing behind. See docs/internals/soak.md. */
const ROUNDS = Number(process.env['SKEP_TEST_MONTH_ROUNDS'] ?? testSize({ gate: 4, soak: 1000 }));
const SNAPSHOT_FOLDER = process.env['SKEP_TEST_MONTH_SNAPSHOTS'];
/** The warm-up fills the task history and loads the code of each feature. It ends with an odd round, as the run does. */
const WARM_UP_ROUNDS = 2 * Math.max(1, Math.min(10, Math.floor(ROUNDS / 10)));
const ROUNDS_PER_BACKUP = Math.max(2, Math.floor(ROUNDS / 30));
const ROUNDS_PER_REPORT = Math.max(10, Math.floor(ROUNDS / 20));

const fixture = new LabFixture({
  hosts: 3,
  managers: 2,
  readsHistory: true,
  agentFlags: ['--image-gc-age=5s'],
});

function print(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join('\n')}\n`);
}

const memory = (label: string): Promise<Census> =>
  measureMemory(fixture.lab, SNAPSHOT_FOLDER === undefined ? undefined : join(SNAPSHOT_FOLDER, label));

/** Takes censuses until one is accepted, or the time has passed. Removals and collection happen in the background. */
async function settledCensus(isSettled: (census: Census) => boolean): Promise<Census> {
  let census: Census = new Map();
  const check = async (): Promise<boolean> => isSettled((census = await takeCensus(fixture.lab)));
  await pollUntil(check, { timeoutMs: testSize({ gate: 60_000, soak: 300_000 }), intervalMs: 1000 });
  return census;
}

test(
  `${String(ROUNDS)} rounds of use leave nothing behind`,
  { timeout: 600_000 + ROUNDS * 30_000 },
  async () => {
    const workload = new Workload(fixture.lab);
    onTestFinished(() => workload.stop());
    await fixture.swarmOk('h1', 'update', '--task-history-limit', '2');
    await workload.start();
    for (let round = 0; round < WARM_UP_ROUNDS; round += 1) {
      await workload.round(round, round === 0);
    }
    const warm = await settledCensus(
      (census) => census.get('store: stack') === 2 && census.get('store: service') === 3,
    );
    const before = new Map([...warm, ...(await memory('before'))]);
    print('After the warm-up:', ...formatCensuses(before));

    const startMs = Date.now();
    let rounds = 0;
    try {
      while (rounds < ROUNDS) {
        await workload.round(WARM_UP_ROUNDS + rounds, rounds % ROUNDS_PER_BACKUP === 0);
        rounds += 1;
        if (rounds % ROUNDS_PER_REPORT === 0 || rounds === ROUNDS) {
          const figures = [...(await measureMemory(fixture.lab))].map(
            ([name, mb]) => `${name.replace(', MB', '')} ${mb.toFixed(1)}`,
          );
          const done = Object.entries(workload.done).map(([name, count]) => `${String(count)} ${name}`);
          print(
            `round ${String(rounds)} after ${formatDurationMs(Date.now() - startMs)}: ${done.join(', ')}`,
            `  MB: ${figures.join(', ')}`,
          );
        }
      }
    } finally {
      const rest = await settledCensus((census) => excesses(warm, census, rounds).length === 0);
      const after = new Map([...rest, ...(await memory('after'))]);
      print(`After ${String(rounds)} rounds:`, ...formatCensuses(before, { after, rounds }));
      expect.soft(excesses(before, after, rounds)).toEqual([]);
    }
  },
);
