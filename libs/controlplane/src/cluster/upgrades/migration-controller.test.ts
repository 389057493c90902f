import { MANAGER_LEVEL, MANAGER_LEVEL_MIN } from '@skep/model';
import { encodeEntry } from '@skep/store';
import { applyOldEntry, oldStore } from '@skep/store/testing';
import { describe, expect, test } from 'vitest';

import { MigrationController, type MigrationPorts } from './migration-controller.ts';

const manager = (id: string, level: number | undefined, reachability = 'reachable') => ({
  id,
  spec: { name: id, role: 'manager', availability: 'active' },
  status: { state: 'ready', addr: '' },
  manager: { raftId: 1, addr: '', reachability, isLeader: false, ...(level && { level }) },
});

function setUp(others: readonly ReturnType<typeof manager>[], changes: Partial<MigrationPorts> = {}) {
  const store = oldStore({ node: [manager('self', MANAGER_LEVEL_MIN), ...others] });
  const calls: string[] = [];
  const time = { nowMs: 0 };
  const ports: MigrationPorts = {
    nodeId: 'self',
    clock: { nowMs: () => time.nowMs, monotonicMs: () => time.nowMs },
    log: { debug: () => undefined, info: () => undefined, warn: () => undefined },
    newId: () => `id${String(store.logIndex)}`,
    replica: {
      store,
      propose: (entry) => Promise.resolve(store.apply(encodeEntry(entry), store.logIndex + 1)),
    },
    memberIds: () => ['self', ...others.map(({ id }) => id)],
    transferLeadership: (nodeId) => Promise.resolve(void calls.push(`transfer to ${nodeId}`)),
    keepCopy: () => {
      calls.push(`copy, migrated: ${String(store.isMigrated)}`);
      return Promise.resolve('/copy');
    },
    ...changes,
  };
  const controller = new MigrationController(ports, {
    signal: new AbortController().signal,
    wake: () => undefined,
  });
  return { store, calls, time, controller };
}

test('keeps a copy, and then migrates, when the last manager is upgraded', async () => {
  const { store, calls, controller } = setUp([manager('a', MANAGER_LEVEL), manager('b', MANAGER_LEVEL_MIN)]);
  await expect(controller.reconcile()).rejects.toThrow('upgrade or demote b');
  applyOldEntry(store, [
    { op: 'set', k: 'node', id: 'b', f: { manager: manager('b', MANAGER_LEVEL).manager } },
  ]);
  await controller.reconcile();
  await controller.reconcile();
  expect(calls).toEqual(['copy, migrated: false']);
  expect(store.isMigrated).toBe(true);
  expect(store.historyAfter(0)[0]?.record).toMatchObject({
    action: 'cluster.migrated',
    message: expect.stringContaining('/copy on self'),
  });
});

test('does not migrate without a copy', async () => {
  const { store, controller } = setUp([], { keepCopy: () => Promise.reject(new Error('no space left')) });
  await expect(controller.reconcile()).rejects.toThrow('no space left');
  expect(store.isMigrated).toBe(false);
});

test('ignores the managers of a restored state, which are no Raft members', async () => {
  const { store, controller } = setUp([manager('lost', 6)], { memberIds: () => ['self'] });
  await controller.reconcile();
  expect(store.isMigrated).toBe(true);
});

describe('while the managers are mixed', () => {
  test('returns the leadership to a manager of the previous release', async () => {
    const { calls, time, controller } = setUp([
      manager('down', MANAGER_LEVEL_MIN, 'unreachable'),
      manager('up', MANAGER_LEVEL_MIN),
    ]);
    time.nowMs = 5_000;
    await controller.reconcile();
    expect(calls).toEqual(['transfer to up']);
  });

  test('keeps the leadership while that manager is being upgraded', async () => {
    const { store, calls, time, controller } = setUp([manager('last', MANAGER_LEVEL_MIN)]);
    const o = { id: 'u', state: 'running', decisions: 1, nodes: [{ nodeId: 'last', step: 'installing' }] };
    applyOldEntry(store, [{ op: 'put', k: 'upgrade', o }]);
    time.nowMs = 5_000;
    await expect(controller.reconcile()).rejects.toThrow('upgrade or demote last');
    expect(calls).toEqual([]);
  });

  test.each([undefined, 6, 7])('names the step for a manager of level %s', async (level) => {
    const { store, calls, time, controller } = setUp([manager('old', level)]);
    time.nowMs = 5_000;
    await expect(controller.reconcile()).rejects.toThrow(
      'on old, stop Skep, install the new version and start it',
    );
    expect([calls, store.isMigrated]).toEqual([[], false]);
  });
});
