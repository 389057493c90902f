import type { ControlPlaneStatus } from '@skep/controlplane';
import { UsageHistory } from '@skep/controlplane/usage-history';
import { expect, test, vi } from 'vitest';

import type { Statement } from './sql.ts';
import { UsageHours } from './usage-hours.ts';

const HOUR = 3_600_000;
const SERVICES = 2_000;

test('thousands of services are written in parts, and hours of which nothing is known are passed over', async () => {
  const nowMs = 500_000 * HOUR + 0.5 * HOUR;
  const history = new UsageHistory();
  history.take('cluster', 'all', nowMs - HOUR, [1]);
  for (let index = 0; index < SERVICES; index += 1) {
    history.take('service', `s${String(index)}`, nowMs - HOUR, [1]);
  }
  const sizes: number[] = [];
  const rows = ({ text, values }: Statement): Promise<never[]> => {
    if (text.includes('INSERT')) {
      sizes.push((JSON.parse(String(values[1])) as unknown[]).length);
    }
    return Promise.resolve([]);
  };
  const read = vi.spyOn(history, 'read');
  const hours = new UsageHours(
    { status: () => ({ clusterId: 'c' }) as ControlPlaneStatus },
    { reason: undefined, rows },
  );
  await hours.write(history, nowMs);
  expect(sizes).toEqual([500, 500, 500, 500, 1]);
  // Once for each hour of the day, and once for each thing in the hour that is known.
  expect(read).toHaveBeenCalledTimes(24 + 1 + SERVICES);
});
