import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

import { errorMessage, isSwarmError } from '@skep/kernel';
import { until } from '@skep/kernel/testing';
import { Store } from '@skep/store';
import { afterEach, describe, expect, test, vi } from 'vitest';

import type { UpdateContext } from '../../consensus/state/state-access.ts';
import type { ControlPlane } from '../../manager/api/control-plane-api.ts';
import { TestCluster } from '../../testing/test-cluster.ts';
import { findDiverged } from './verdict.ts';

let cluster: TestCluster | undefined;

afterEach(async () => {
  vi.restoreAllMocks();
  await cluster?.close();
  cluster = undefined;
});

describe('findDiverged', () => {
  const of = (digests: Readonly<Record<string, string>>, votersCount: number, isLast = false) =>
    findDiverged({ leaderId: 'L', byNode: new Map(Object.entries(digests)), votersCount, isLast });

  test('finds no divergence while all digests match', () => {
    expect(of({ L: '1.x', a: '1.x', b: '1.x' }, 3)).toBeUndefined();
  });

  test('finds the manager that differs from the majority, even the leader', () => {
    expect(of({ L: '1.x', a: '1.x', b: '1.y' }, 3)).toEqual({ digest: '1.x', diverged: ['b'] });
    expect(of({ L: '1.x', a: '1.y', b: '1.y' }, 3)).toEqual({ digest: '1.y', diverged: ['L'] });
  });

  test('waits while a majority is still possible', () => {
    expect(of({ L: '1.x', a: '1.y' }, 3)).toBeUndefined();
    expect(of({ L: '1.x', a: '1.y' }, 3, true)).toEqual({ digest: '1.x', diverged: ['a'] });
  });

  test('ignores a manager with another digest version', () => {
    expect(of({ L: '1.x', a: '1.x', b: '2.z' }, 3)).toBeUndefined();
    expect(of({ L: '2.z', a: '1.x', b: '1.y' }, 3)).toBeUndefined();
  });

  test("prefers the leader's digest when there are two managers", () => {
    expect(of({ L: '1.x', a: '1.y' }, 2)).toEqual({ digest: '1.x', diverged: ['a'] });
  });
});

/** Creates a config on the leader, and retries after a leader change. */
async function addConfig(group: TestCluster, id: string): Promise<void> {
  for (;;) {
    const manager = await group.leader();
    try {
      await tryAddConfig(manager, id);
      return;
    } catch (error) {
      if (!isSwarmError(error) || !['unavailable', 'not_leader'].includes(error.code)) {
        throw error;
      }
    }
    if (manager.view((tx) => tx.get('config', id)) !== undefined) {
      return;
    }
  }
}

function tryAddConfig(manager: ControlPlane, id: string): Promise<unknown> {
  const context: UpdateContext<void> = {
    actor: { name: 'test', from: 'test', via: 'api' },
    requestId: 'request',
  };
  return manager.update(context, (tx) => {
    tx.create('config', { id, spec: { name: id }, data: new Uint8Array([1]) });
  });
}

test('a diverged manager stops, saves diagnostics, and does not restart', async () => {
  const stores: Store[] = [];
  const victim: { store?: Store } = {};
  const { apply } = Store.prototype;
  vi.spyOn(Store.prototype, 'apply').mockImplementation(function (this: Store, entry, logIndex) {
    if (!stores.includes(this)) {
      stores.push(this);
    }
    const isLost = this === victim.store && Buffer.from(entry as Uint8Array).includes('lost-here');
    return isLost ? this.skip(logIndex) : apply.call(this, entry, logIndex);
  });
  const failures: unknown[] = [];
  const group = new TestCluster({
    digestEveryEntries: 5,
    raftTickMs: 100,
    onFatal: (error) => failures.push(error),
  });
  cluster = group;
  const first = await group.bootstrap();
  const token = first.view((tx) => tx.cluster()?.joinTokens.manager) ?? '';
  await group.join(token, group.addr(first.nodeId));
  await addConfig(group, 'for-two');
  await until('the second has applied an entry', () => stores.length === 2);
  const third = await group.join(token, group.addr(first.nodeId));
  await until('three managers', () => third.status().managers.length === 3);
  await addConfig(group, 'for-three');
  await until('the third has applied an entry', () => stores.length === 3);
  Object.assign(victim, { store: stores[2] });
  await addConfig(group, 'lost-here');
  for (let i = 0; i < 12; i += 1) {
    await addConfig(group, `after-${String(i)}`);
  }
  await until('it has stopped', () => failures.length > 0, 60_000);
  const message = errorMessage(failures[0]);
  const folder = join(group.folder(third.nodeId), 'raft', 'diverged');
  expect(message).toContain(folder);
  expect(message).toContain(`swarm node rm --force ${third.nodeId}`);
  const report = JSON.parse(readFileSync(join(folder, 'report.json'), 'utf8')) as {
    logIndex: number;
    ownDigest: string;
    digestOfOthers: string;
    state: { tables: Record<string, string> };
  };
  expect(report.logIndex % 5).toBe(0);
  expect(report.ownDigest).not.toBe(report.digestOfOthers);
  expect(report.state.tables['config']).not.toBe(stores[0]?.tableDigests()['config']);
  expect(report.state.tables['network']).toBe(stores[0]?.tableDigests()['network']);
  const states = readdirSync(folder).filter((name) => name.endsWith('.snapshot'));
  expect(states).toHaveLength(1);
  expect(readFileSync(join(folder, states[0] ?? '')).includes('after-0')).toBe(false);
  await group.stop(third.nodeId);
  await expect(group.restart(third.nodeId)).rejects.toThrow(message);
  await addConfig(group, 'the-others-go-on');
  expect(failures).toHaveLength(1);
  expect(existsSync(join(group.folder(first.nodeId), 'raft', 'diverged'))).toBe(false);
}, 120_000);
