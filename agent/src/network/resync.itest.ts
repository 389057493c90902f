import { expect, onTestFinished, test } from 'vitest';

import { TestHosts } from './testing/hosts.ts';

const RESYNCS = 8;
const PARALLEL_STARTS = 12;

test('a resync keeps the interfaces of containers that are being created', async () => {
  const hosts = await TestHosts.create(1);
  onTestFinished(() => hosts.close());
  const host = hosts.host(1);
  await host.start();
  await host.run({ name: 'first', attachments: [{ network: 'bridge' }] });
  const { id: networkId } = await host.call('createLocalNetwork', { name: 'drift' });
  await host.run({ name: 'second', attachments: [{ network: networkId }] });
  const bridge = (await host.shell('ip -br address show to 172.18.0.0/16')).split(' ')[0];

  let isDrifting = true;
  const drift = async (): Promise<void> => {
    for (let count = 0; count < RESYNCS; count += 1) {
      await host.shell(`ip -4 address flush dev ${bridge}`);
      await expect
        .poll(() => host.shell(`ip -4 -br address show dev ${bridge}`), { timeout: 30_000 })
        .not.toBe('');
    }
  };
  const withoutInterface: string[] = [];
  const start = async (worker: number): Promise<void> => {
    for (let round = 0; isDrifting; round += 1) {
      const name = `c${String(worker)}-${String(round)}`;
      const { id } = await host.run({ name, attachments: [{ network: 'bridge' }] });
      if (!(await host.inside(id, 'sleep 0.1; ip -br link')).includes('eth0')) {
        withoutInterface.push(name);
      }
      await host.remove(id);
    }
  };
  await Promise.all([
    drift().finally(() => (isDrifting = false)),
    ...Array.from({ length: PARALLEL_STARTS }, (_, worker) => start(worker)),
  ]);

  expect(withoutInterface).toEqual([]);
});
