import { expect, test } from 'vitest';

import { ManagerUpgrade } from './manager-upgrade.ts';
import type { Cluster } from './restart-schedule.ts';

const ALONE: Cluster = {
  self: 'a',
  isLocked: false,
  managers: [{ nodeId: 'a', hostname: 'h', isReachable: true }],
};

test('replaces an outdated manager, and leaves a current one alone', async () => {
  const events: string[] = [];
  let isOutdated = true;
  const upgrade = new ManagerUpgrade({
    isOutdated: () => isOutdated,
    cluster: () => Promise.resolve(ALONE),
    replace: () => {
      events.push('replaced');
      isOutdated = false;
      return Promise.resolve();
    },
    nowMs: () => 0,
    log: { info: (_facts: object, text?: string) => events.push(text ?? ''), warn: () => undefined },
  });
  await upgrade.run();
  expect(events).toEqual([
    'the manager is running an older version; waiting to restart it',
    'replaced',
    'the manager is running the installed version',
  ]);
  expect(upgrade.waitsFor).toBe('');
  await upgrade.run();
  expect(events).toHaveLength(3);
});

test('waits and reports the reason while there is no leader', async () => {
  const upgrade = new ManagerUpgrade({
    isOutdated: () => true,
    cluster: () => Promise.reject(new Error('no leader')),
    replace: () => Promise.reject(new Error('must not be called')),
    nowMs: () => 0,
    log: { info: () => undefined, warn: () => undefined },
  });
  const finished = upgrade.run();
  await new Promise((resolve) => setImmediate(resolve));
  expect(upgrade.waitsFor).toBe('a response from the cluster (no leader)');
  upgrade.stop();
  await finished;
});
