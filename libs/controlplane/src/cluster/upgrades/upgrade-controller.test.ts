import { UPGRADE_LABEL, type UpgradePackage } from '@skep/model';
import { beginUpgrade, latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';
import { beforeEach, expect, test } from 'vitest';

import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import { UpgradeService } from './upgrade-service.ts';

const DEB: UpgradePackage = {
  digest: 'a'.repeat(64),
  sizeBytes: 4,
  kind: 'deb',
  architecture: 'amd64',
  version: '1.2.0',
};

let state: MemoryState;
let notified: string[];
let hasPackage: boolean;

const events = (): string[] => state.recordedEvents().map(({ message }) => message);

/** The timers never fire: each test runs the passes itself. */
function newService(): UpgradeService {
  const packages = {
    find: () => (hasPackage ? DEB : undefined),
    read: (_digest: string, offset: number) => Promise.resolve(Buffer.from('file').subarray(offset)),
    clear: () => {
      hasPackage = false;
    },
  };
  return new UpgradeService({
    ...state.ports,
    packages,
    leaderAddr: () => '10.0.0.1:2377',
    isBehind: () => false,
    notify: (nodeId) => notified.push(nodeId),
    copyPackages: () => Promise.resolve(),
  });
}

const reconcile = async ({ loop }: UpgradeService): Promise<unknown> => loop.current?.reconcile();

/** Returns a leader that is past its idle first pass. */
function newLeader(): UpgradeService {
  const service = newService();
  service.loop.start();
  void reconcile(service);
  return service;
}

function version(nodeId: string, shown: string): void {
  state.run((tx) =>
    tx.patch('node', nodeId, {
      description: {
        hostname: `host-${nodeId}`,
        platform: { architecture: 'x86_64' },
        resources: { nanoCpus: 1, memoryBytes: 1 },
        engine: { version: shown, labels: { [UPGRADE_LABEL]: 'deb' } },
      },
    }),
  );
}

beforeEach(() => {
  state = new MemoryState();
  notified = [];
  hasPackage = true;
  state.run((tx) =>
    tx.create('node', {
      id: 'n1',
      spec: { role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '' },
    }),
  );
  version('n1', '1.1.0');
  const input = { packages: [DEB], parallel: 1, monitorMs: 0, timeoutMs: 60_000, skipMissing: false };
  state.run((tx) => beginUpgrade(tx, input, state));
});

const report = (more: object = {}) => ({ report: { holds: [], ...more } });

test('notifies a node, serves its package, and completes its upgrade across a failover', async () => {
  const service = newLeader();
  await reconcile(service);
  expect(notified).toEqual(['n1']);
  expect(service.server.report(report(), 'n1')).toMatchObject({ order: { do: 'fetch', package: DEB } });
  expect(await service.server.readPackage({ digest: DEB.digest, offset: 2 }, 'n1')).toEqual({
    t: 'part',
    data: Buffer.from('le'),
  });
  service.server.report(report({ holds: [DEB.digest] }), 'n1');
  await reconcile(service);
  await reconcile(service);
  const { order } = service.server.report(report({ holds: [DEB.digest] }), 'n1');
  expect(order).toMatchObject({ do: 'install', attempt: 1 });

  version('n1', '1.2.0');
  const next = newLeader();
  const { run: id } = latestUpgrade(state.view)!;
  next.server.report(report({ installation: { run: id, attempt: 1, exitCode: 0, words: '' } }), 'n1');
  for (let index = 0; index < 3; index += 1) {
    await reconcile(next);
  }
  expect(events()).toEqual(['Node host-n1 upgraded to 1.2.0', 'Upgrade completed']);
  expect(next.server.report(report(), 'n1')).toEqual({ t: 'order', order: { do: 'end' } });
});

test('a new leader waits one interval before it acts', async () => {
  const service = newService();
  service.loop.start();
  const { logIndex } = state.store;
  expect(await reconcile(service)).toBe(1_000);
  expect([notified, state.store.logIndex]).toEqual([[], logIndex]);
  await reconcile(service);
  expect([notified, state.store.logIndex]).toEqual([['n1'], logIndex + 1]);
});

test('serves a node only its ordered package, and redirects to the leader on a follower', async () => {
  const read = { digest: DEB.digest, offset: 0 };
  await expect(newLeader().server.readPackage(read, 'n1')).rejects.toThrow('no pending upgrade');
  await expect(
    Promise.resolve().then(() => newService().server.report(report(), 'n1')),
  ).rejects.toMatchObject({
    code: 'not_leader',
    details: { leaderAddr: '10.0.0.1:2377' },
  });
});

test('managers read any package of the upgrade, from any manager that has it', async () => {
  const read = { digest: DEB.digest, offset: 0 };
  state.run((tx) =>
    tx.create('node', {
      id: 'm2',
      spec: { role: 'manager', availability: 'active' },
      status: { state: 'ready', addr: '' },
    }),
  );
  for (const service of [newLeader(), newService()]) {
    expect(await service.server.readPackage(read, 'm2')).toEqual({ t: 'part', data: Buffer.from('file') });
  }
  const other = { ...read, digest: 'b'.repeat(64) };
  await expect(newLeader().server.readPackage(other, 'm2')).rejects.toThrow('no pending upgrade');
  hasPackage = false;
  await expect(newLeader().server.readPackage(read, 'm2')).rejects.toMatchObject({ code: 'unavailable' });
});

test('notifies a silent node repeatedly, and reports it after the timeout', async () => {
  const service = newLeader();
  for (let index = 0; index < 70; index += 1) {
    await reconcile(service);
    state.jumpClock(1_000);
  }
  expect(notified.length).toBeGreaterThan(5);
  expect(events()).toEqual([
    expect.stringContaining('Upgrade stopped at host-n1: the node stopped reporting'),
  ]);
});

test('notifies a restarted agent immediately', async () => {
  const service = newLeader();
  await reconcile(service);
  service.server.report(report(), 'n1');
  await reconcile(service);
  expect(notified).toEqual(['n1']);
  service.loop.current?.onSession('n1');
  await reconcile(service);
  await reconcile(service);
  expect(notified).toEqual(['n1', 'n1']);
});

test('deletes the packages on every manager when the upgrade ends', () => {
  const service = newService();
  const change = [{ kind: 'upgrade' }] as never;
  service.onApplied({ events: change } as never);
  expect(hasPackage).toBe(true);
  state.run((tx) => {
    const { id, ...upgrade } = latestUpgrade(tx)!;
    tx.remove('upgrade', id);
    tx.create('upgrade', { ...upgrade, id: 'over', state: 'cancelled' });
  });
  service.onApplied({ events: change } as never);
  expect(hasPackage).toBe(false);
});
