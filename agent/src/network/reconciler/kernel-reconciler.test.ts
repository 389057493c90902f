import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';

import type { FastPath } from '../fastpath/fast-path.ts';
import { keyOf, type KernelObject } from '../kernel/kernel-object.ts';
import { observeKernel } from '../kernel/observe.ts';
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
vi.mock('../kernel/observe.ts', { spy: true });

function reconcilerOf(
  objects: readonly KernelObject[],
  onObserved: () => void = () => undefined,
): KernelReconciler {
  const kernel = new Ledger<KernelObject>();
  objects.forEach((object) => kernel.claim({ rank: 0, id: '' }, keyOf(object), object));
  const plan = { ...planNetworks(SAMPLE_INPUT), kernel };
  const reconciler = new KernelReconciler({
    naming: SAMPLE_INPUT.naming,
    logger: pino({ level: 'silent' }),
    plan: () => plan,
    isBeingCreated: () => false,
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
  return reconciler;
}

/** The observation has the veth, but not its setting, which the kernel does not know. */
async function reconcileVeth(name: string): Promise<void> {
  const veth: KernelObject = { kind: 'link', type: 'veth', name, group: 1, isUp: true };
  const observation = await observeKernel(SAMPLE_INPUT.naming, new Map());
  vi.mocked(observeKernel).mockResolvedValueOnce({ ...observation, kernel: new Map([[keyOf(veth), veth]]) });
  await reconcilerOf([
    veth,
    { kind: 'sysctl', path: `ipv4/conf/${name}/unknown`, value: '1', device: name },
  ]).reconcile();
}

test('a container that exits during an observation does not fail the pass, for which others wait', async () => {
  await expect(reconcileVeth('skvexited')).resolves.toBeUndefined();
  await expect(reconcileVeth('lo')).rejects.toThrow('the kernel rejected "add sysctl ipv4/conf/lo/unknown"');
});

test('observes the kernel once a minute, however many passes run in between', async () => {
  vi.useFakeTimers();
  const onObserved = vi.fn<() => void>();
  const reconciler = reconcilerOf([], onObserved);

  for (let seconds = 0; seconds < 150; seconds += 10) {
    await reconciler.reconcile();
    await vi.advanceTimersByTimeAsync(10_000);
  }

  expect(onObserved).toHaveBeenCalledTimes(3);
});
