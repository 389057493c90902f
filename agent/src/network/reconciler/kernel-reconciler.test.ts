import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';

import type { FastPath } from '../fastpath/fast-path.ts';
import { Ledger } from '../state/ledger.ts';
import { planNetworks } from '../testing/plan-networks.ts';
import { SAMPLE_INPUT } from '../testing/sample-cluster.ts';
import { KernelReconciler } from './kernel-reconciler.ts';

vi.mock('../kernel/child.ts', () => ({
  runChild: () => Promise.resolve({ exitCode: 0, stdout: '', stderr: '' }),
}));
vi.mock('../kernel/netlink-monitor.ts', () => ({
  NetlinkMonitor: class {
    read = () => ({ removed: [], tables: [], isIncomplete: false });
    close = () => undefined;
  },
}));
vi.mock('../firewall/firewalls.ts', () => ({
  Firewalls: class {
    problems = [];
    setChains = () => undefined;
    apply = () => Promise.resolve();
    isAffectedBy = () => false;
  },
}));

test('observes the kernel once a minute, however many passes run in between', async () => {
  vi.useFakeTimers();
  const onObserved = vi.fn<() => void>();
  const plan = { ...planNetworks(SAMPLE_INPUT), kernel: new Ledger<never>() };
  const reconciler = new KernelReconciler({
    naming: SAMPLE_INPUT.naming,
    logger: pino({ level: 'silent' }),
    plan: () => plan,
    onObserved,
    onReconciled: () => undefined,
    fastPath: { attach: () => Promise.resolve(), invalidateFlows: () => undefined } as unknown as FastPath,
    encryption: { apply: () => Promise.resolve(), port: 0 },
    monotonicMs: () => Date.now(),
  });
  onTestFinished(async () => {
    await reconciler.close();
    vi.useRealTimers();
  });

  for (let seconds = 0; seconds < 150; seconds += 10) {
    await reconciler.reconcile();
    await vi.advanceTimersByTimeAsync(10_000);
  }

  expect(onObserved).toHaveBeenCalledTimes(3);
});
