import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { updateCluster, requireCluster } from '@skep/orchestrator';
import { afterEach, describe, expect, test, vi } from 'vitest';

import type { ControlPlane, UpdateContext } from '../control-plane-api.ts';
import { TestCluster, eventually } from '../testing/test-cluster.ts';
import { openBackup } from './backup-file.ts';
import { isLocked, unlockFolder } from './locked-folder.ts';
import { newUnlockKey, parseUnlockKey, replaceUnlockKey, settleUnlockKey } from './unlock-key.ts';

// Three managers with fsync can be slow on a shared machine.
vi.setConfig({ testTimeout: 120_000 });

const PASSPHRASE = 'a passphrase of some length';
const bytes = (count: number): Uint8Array => new Uint8Array(Buffer.alloc(count, 7));

let cluster: TestCluster | undefined;

afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

function context<T>(): UpdateContext<T> {
  return { actor: { name: 'test', from: 'test', via: 'api' }, requestId: 'request' };
}

function addConfig(manager: ControlPlane, id: string): Promise<unknown> {
  return manager.update(context(), (tx) => {
    tx.create('config', { id, spec: { name: id }, data: new Uint8Array([1, 2, 3]) });
  });
}

function configs(manager: ControlPlane): string[] {
  return manager.view((tx) => tx.list('config').map(({ id }) => id)).sort();
}

async function threeManagers(): Promise<{ first: ControlPlane; others: ControlPlane[] }> {
  const made = new TestCluster();
  cluster = made;
  const first = await made.bootstrap();
  const token = first.view((tx) => tx.cluster()?.joinTokens.manager) ?? '';
  const others = [
    await made.join(token, made.addr(first.nodeId)),
    await made.join(token, made.addr(first.nodeId)),
  ];
  await eventually('three managers', () =>
    [first, ...others].every(
      (manager) => manager.status().managers.length === 3 && manager.status().role !== 'learner',
    ),
  );
  return { first, others };
}

describe('a forced new cluster', () => {
  test('keeps all state on a single manager, and demotes the lost managers', async () => {
    const { first, others } = await threeManagers();
    await addConfig(await (cluster as TestCluster).leader(), 'kept');
    for (const { nodeId } of others) {
      await cluster?.stop(nodeId);
    }
    await cluster?.stop(first.nodeId);
    const alone = await (cluster as TestCluster).restart(first.nodeId, {
      origin: { kind: 'forceNewCluster' },
    });
    expect(alone.status()).toMatchObject({ isLeader: true });
    expect(alone.status().managers.map(({ nodeId }) => nodeId)).toEqual([first.nodeId]);
    expect(configs(alone)).toEqual(['kept']);
    const roles = alone.view((tx) =>
      Object.fromEntries(
        tx.list('node').map(({ id, spec, manager }) => [id, [spec.role, manager !== undefined]]),
      ),
    );
    for (const { nodeId } of others) {
      expect(roles[nodeId]).toEqual(['worker', false]);
    }
    await addConfig(alone, 'new');
    // A second start with the same flag, as after a crash, is a no-op.
    await cluster?.stop(first.nodeId);
    const again = await (cluster as TestCluster).restart(first.nodeId, {
      origin: { kind: 'forceNewCluster' },
    });
    expect(configs(again)).toEqual(['kept', 'new']);
    // New managers can join.
    const token = again.view((tx) => tx.cluster()?.joinTokens.manager) ?? '';
    const joined = await (cluster as TestCluster).join(token, (cluster as TestCluster).addr(first.nodeId));
    await eventually('the new manager has the state', () => configs(joined).length === 2);
  });

  test('prevents a split brain with the managers that it removed', async () => {
    const { first, others } = await threeManagers();
    const made = cluster as TestCluster;
    for (const { nodeId } of [first, ...others]) {
      await made.stop(nodeId);
    }
    await made.restart(first.nodeId, { origin: { kind: 'forceNewCluster' } });
    await made.stop(first.nodeId);
    // While they are cut off from the new cluster, the other two have a quorum in the old group.
    const left = await Promise.all(others.map(({ nodeId }) => made.restart(nodeId)));
    await eventually('they lead', () => left.some((manager) => manager.status().isLeader));
    const alone = await made.restart(first.nodeId);
    await eventually('they know', () => left.every((manager) => manager.status().isLeftBehind === true));
    for (const manager of left) {
      expect(manager.status().leader).toBeUndefined();
      await expect(addConfig(manager, 'lost')).rejects.toThrow('does not have a leader');
    }
    await addConfig(alone, 'kept');
    // They stay without a leader after a restart, even if the new cluster is unreachable.
    await made.stop(first.nodeId);
    for (const { nodeId } of others) {
      await made.stop(nodeId);
    }
    const again = await Promise.all(others.map(({ nodeId }) => made.restart(nodeId)));
    await new Promise((resolve) => setTimeout(resolve, 5_000));
    expect(again.map((manager) => manager.status().leader)).toEqual([undefined, undefined]);
  });

  test('rejects a manager that joined the old group after the survivor had lost contact', async () => {
    const { first, others } = await threeManagers();
    const made = cluster as TestCluster;
    const [second = first, third = first] = others;
    await made.stop(first.nodeId);
    const token = second.view((tx) => tx.cluster()?.joinTokens.manager) ?? '';
    const fourth = await made.join(token, made.addr((await made.leader()).nodeId));
    await eventually('four managers', () => fourth.status().managers.length === 4);
    await addConfig(await made.leader(), 'lost');
    for (const { nodeId } of [second, third, fourth]) {
      await made.stop(nodeId);
    }
    const alone = await made.restart(first.nodeId, { origin: { kind: 'forceNewCluster' } });
    await eventually('it leads', () => alone.status().isLeader);
    await addConfig(alone, 'kept');
    const left = await Promise.all([second, third, fourth].map(({ nodeId }) => made.restart(nodeId)));
    await eventually('they know', () => left.every((manager) => manager.status().isLeftBehind === true));
    expect(alone.status().isLeader).toBe(true);
    await addConfig(alone, 'still kept');
    expect(configs(alone)).toEqual(['kept', 'still kept']);
  });
});

describe('backup and restore', () => {
  test('restores a cluster with its identity on another host, where it accepts changes and joins', async () => {
    const made = new TestCluster();
    cluster = made;
    const first = await made.bootstrap();
    await addConfig(first, 'kept');
    const before = first.view((tx) => tx.cluster());
    const { file, rev } = await first.backup(PASSPHRASE);
    await addConfig(first, 'too-late');
    await made.stop(first.nodeId);

    const { header, data } = await openBackup(file, PASSPHRASE);
    expect(header).toMatchObject({ clusterId: before?.id, logIndex: rev });
    const restored = await made.restore({ logIndex: header.logIndex, data });
    expect(restored.status()).toMatchObject({ isLeader: true, clusterId: before?.id });
    expect(configs(restored)).toEqual(['kept']);
    const after = restored.view((tx) => tx.cluster());
    expect([after?.ca, after?.joinTokens]).toEqual([before?.ca, before?.joinTokens]);
    expect(restored.view((tx) => tx.get('node', first.nodeId)?.spec.role)).toBe('worker');
    expect(restored.nodeId).not.toBe(first.nodeId);
    expect(restored.appliedRev()).toBeGreaterThan(rev);
    await addConfig(restored, 'new');
    await made.stop(restored.nodeId);
    const again = await made.restart(restored.nodeId);
    await eventually('the state is back', () => configs(again).length === 2);
    const joined = await made.join(after?.joinTokens.manager ?? '', made.addr(again.nodeId));
    await eventually('the new manager has the state', () => configs(joined).length === 2);
  });
});

describe('autolock', () => {
  const setLock = (manager: ControlPlane, isOn: boolean): Promise<unknown> =>
    manager.update(context(), (tx) => {
      const { spec } = requireCluster(tx);
      settleUnlockKey(tx, updateCluster(tx, { spec: { ...spec, autoLockManagers: isOn } }), bytes);
    });
  const keyFile = (dir: string): string => readFileSync(join(dir, 'raft', 'data-key.json'), 'utf8');

  test('wraps the data key on every manager, requires the unlock key at start, rotates, and can be disabled', async () => {
    const { first, others } = await threeManagers();
    const made = cluster as TestCluster;
    const dirs = [first, ...others].map(({ nodeId }) => made.folder(nodeId));
    const plainKeys = dirs.map(
      (dir) => (JSON.parse(keyFile(dir)) as { keys: { key: string }[] }).keys[0]?.key ?? '?',
    );
    await setLock(await made.leader(), true);
    const key = first.view((tx) => tx.cluster()?.unlockKey) ?? '';
    expect(key).toMatch(/^SWMKEY-1-/);
    await eventually('all are locked', () => dirs.every((dir) => isLocked(join(dir, 'raft'))));
    dirs.forEach((dir, i) => {
      expect(keyFile(dir)).not.toContain(plainKeys[i] ?? '');
    });
    const [locked] = others;
    const nodeId = locked?.nodeId ?? '';
    const raftDir = join(made.folder(nodeId), 'raft');
    await made.stop(nodeId);
    await expect(made.restart(nodeId)).rejects.toThrow(/locked/);
    made.managers.delete(nodeId);
    expect(() =>
      unlockFolder(
        raftDir,
        newUnlockKey((count) => new Uint8Array(count)),
      ),
    ).toThrow(/incorrect unlock key/);
    expect(() => unlockFolder(raftDir, 'nonsense')).toThrow(/unlock key/);
    const back = await made.restart(nodeId, { keyEncryptionKey: unlockFolder(raftDir, key) });
    await eventually('it is back', () => back.status().leader !== undefined);

    await (
      await made.leader()
    ).update(context(), (tx) => {
      replaceUnlockKey(tx, requireCluster(tx), (count) => new Uint8Array(Buffer.alloc(count, 9)));
    });
    await eventually('the old key opens nothing any more', () =>
      dirs.every((dir) => {
        try {
          unlockFolder(join(dir, 'raft'), key);
          return false;
        } catch {
          return true;
        }
      }),
    );
    await setLock(await made.leader(), false);
    await eventually('none is locked', () => dirs.every((dir) => !isLocked(join(dir, 'raft'))));
  });

  test('does not unwrap the data key while it replays entries from before autolock', async () => {
    const made = new TestCluster();
    cluster = made;
    const first = await made.bootstrap();
    const raftDir = join(made.folder(first.nodeId), 'raft');
    await addConfig(first, 'before');
    await setLock(first, true);
    await eventually('it is locked', () => isLocked(raftDir));
    await made.stop(first.nodeId);
    const key = parseUnlockKey(first.view((tx) => tx.cluster()?.unlockKey) ?? '');
    const wasUnlocked: boolean[] = [];
    const again = await made.restart(first.nodeId, { keyEncryptionKey: key });
    again.onStatus(() => wasUnlocked.push(!isLocked(raftDir)));
    await eventually('it leads', () => again.status().isLeader);
    expect(isLocked(raftDir)).toBe(true);
    expect(wasUnlocked).not.toContain(true);
  });
});

test('snapshots follow the Raft settings of the cluster, also after a restart', async () => {
  const made = new TestCluster();
  cluster = made;
  const first = await made.bootstrap();
  await first.update(context(), (tx) => {
    const { spec } = requireCluster(tx);
    updateCluster(tx, {
      spec: { ...spec, raft: { ...spec.raft, snapshotInterval: 2, keepOldSnapshots: 5 } },
    });
  });
  const folder = join(made.folder(first.nodeId), 'raft', 'snapshots');
  const count = (): number => readdirSync(folder).filter((name) => name.endsWith('.snapshot')).length;
  const writeUntil = async (manager: ControlPlane, snapshots: number): Promise<void> => {
    for (let writes = 0; count() < snapshots; writes += 1) {
      expect(writes).toBeLessThan(2000);
      await addConfig(manager, `c${String(snapshots)}x${String(writes)}`);
    }
  };
  await writeUntil(first, 2);
  await made.stop(first.nodeId);
  await made.restart(first.nodeId);
  await writeUntil(await made.leader(), 6);
});
