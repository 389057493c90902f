import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@skep/kernel/testing';
import { certificateConfigOf, patchCertificateConfig } from '@skep/orchestrator';
import {
  caRotationProgress,
  recordCaRotationResult,
  rotateCa,
} from '@skep/orchestrator/admin/cluster/ca-rotation';
import { updateCluster } from '@skep/orchestrator/admin/cluster/cluster';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { afterEach, describe, expect, test, vi } from 'vitest';

import { caRotationEnv } from '../../cluster/ca-rotation/rotation-env.ts';
import { createRootCa } from '../../cluster/ca/authority.ts';
import { isLocked, unlockDirectory } from '../../consensus/autolock/locked-directory.ts';
import {
  newUnlockKey,
  parseUnlockKey,
  replaceUnlockKey,
  syncUnlockKey,
} from '../../consensus/autolock/unlock-key.ts';
import type { UpdateContext } from '../../consensus/state/state-access.ts';
import { openBackup } from '../../features/backups/format/backup-file.ts';
import { TestCluster } from '../../testing/test-cluster.ts';
import type { ControlPlane } from '../api/control-plane-api.ts';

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
  const group = new TestCluster();
  cluster = group;
  const first = await group.bootstrap();
  const token = first.view((tx) => tx.cluster()?.joinTokens.manager) ?? '';
  const others = [
    await group.join(token, group.addr(first.nodeId)),
    await group.join(token, group.addr(first.nodeId)),
  ];
  await until('three managers', () =>
    [first, ...others].every(
      (manager) => manager.status().managers.length === 3 && manager.status().role !== 'learner',
    ),
  );
  return { first, others };
}

/** Starts a CA rotation in which one node has confirmed the first phase. */
async function startRotation(leader: ControlPlane): Promise<void> {
  const root = { ...(await createRootCa(Date.now(), 'next')), fingerprint: 'next' };
  await leader.update(context(), (tx) => {
    rotateCa(
      tx,
      root,
      caRotationEnv(() => 'step', bytes),
    );
    tx.create('node', {
      id: 'worker',
      spec: { role: 'worker', availability: 'active' },
      status: { state: 'down', addr: '' },
    });
    recordCaRotationResult(tx, 'worker', { stepId: 'step' });
  });
  expect(rotationState(leader)).toBe('done');
}

function rotationState(manager: ControlPlane): string | undefined {
  return manager.view(caRotationProgress).find(({ id }) => id === 'worker')?.state;
}

describe('a forced new cluster', () => {
  test('keeps all state on a single manager, and demotes the lost managers', async () => {
    const { first, others } = await threeManagers();
    await addConfig(await (cluster as TestCluster).leader(), 'kept');
    await startRotation(await (cluster as TestCluster).leader());
    await until('the survivor has the rotation', () => rotationState(first) === 'done');
    for (const { nodeId } of others) {
      await cluster?.stop(nodeId);
    }
    await cluster?.stop(first.nodeId);
    const survivor = await (cluster as TestCluster).restart(first.nodeId, {
      origin: { kind: 'forceNewCluster' },
    });
    expect(survivor.status()).toMatchObject({ isLeader: true });
    expect(survivor.status().managers.map(({ nodeId }) => nodeId)).toEqual([first.nodeId]);
    expect(configs(survivor)).toEqual(['kept']);
    expect(rotationState(survivor)).toBe('offline');
    const roles = survivor.view((tx) =>
      Object.fromEntries(
        tx.list('node').map(({ id, spec, manager }) => [id, [spec.role, manager !== undefined]]),
      ),
    );
    for (const { nodeId } of others) {
      expect(roles[nodeId]).toEqual(['worker', false]);
    }
    await addConfig(survivor, 'new');
    // A second start with the same flag, as after a crash, is a no-op.
    await cluster?.stop(first.nodeId);
    const restarted = await (cluster as TestCluster).restart(first.nodeId, {
      origin: { kind: 'forceNewCluster' },
    });
    expect(configs(restarted)).toEqual(['kept', 'new']);
    // New managers can join.
    const token = restarted.view((tx) => tx.cluster()?.joinTokens.manager) ?? '';
    const joined = await (cluster as TestCluster).join(token, (cluster as TestCluster).addr(first.nodeId));
    await until('the new manager has the state', () => configs(joined).length === 2);
  });

  test('prevents a split brain with the managers that it removed', async () => {
    const { first, others } = await threeManagers();
    const group = cluster as TestCluster;
    for (const { nodeId } of [first, ...others]) {
      await group.stop(nodeId);
    }
    await group.restart(first.nodeId, { origin: { kind: 'forceNewCluster' } });
    await group.stop(first.nodeId);
    // While they are cut off from the new cluster, the other two have a quorum in the old group.
    const removed = await Promise.all(others.map(({ nodeId }) => group.restart(nodeId)));
    await until('they lead', () => removed.some((manager) => manager.status().isLeader));
    const survivor = await group.restart(first.nodeId);
    await until('they know', () => removed.every((manager) => manager.status().isLeftBehind === true));
    for (const manager of removed) {
      expect(manager.status().leader).toBeUndefined();
      await expect(addConfig(manager, 'lost')).rejects.toThrow('does not have a leader');
    }
    await addConfig(survivor, 'kept');
    // They stay without a leader after a restart, even if the new cluster is unreachable.
    await group.stop(first.nodeId);
    for (const { nodeId } of others) {
      await group.stop(nodeId);
    }
    const restarted = await Promise.all(others.map(({ nodeId }) => group.restart(nodeId)));
    await new Promise((resolve) => setTimeout(resolve, 5_000));
    expect(restarted.map((manager) => manager.status().leader)).toEqual([undefined, undefined]);
  });

  test('rejects a manager that joined the old group after the survivor had lost contact', async () => {
    const { first, others } = await threeManagers();
    const group = cluster as TestCluster;
    const [second = first, third = first] = others;
    await group.stop(first.nodeId);
    const token = second.view((tx) => tx.cluster()?.joinTokens.manager) ?? '';
    const fourth = await group.join(token, group.addr((await group.leader()).nodeId));
    await until('four managers', () => fourth.status().managers.length === 4);
    await addConfig(await group.leader(), 'lost');
    for (const { nodeId } of [second, third, fourth]) {
      await group.stop(nodeId);
    }
    const survivor = await group.restart(first.nodeId, { origin: { kind: 'forceNewCluster' } });
    await until('it leads', () => survivor.status().isLeader);
    await addConfig(survivor, 'kept');
    const removed = await Promise.all([second, third, fourth].map(({ nodeId }) => group.restart(nodeId)));
    await until('they know', () => removed.every((manager) => manager.status().isLeftBehind === true));
    expect(survivor.status().isLeader).toBe(true);
    await addConfig(survivor, 'still kept');
    expect(configs(survivor)).toEqual(['kept', 'still kept']);
  });
});

describe('backup and restore', () => {
  test('restores a cluster with its identity on another host, where it accepts changes and joins', async () => {
    const group = new TestCluster();
    cluster = group;
    const first = await group.bootstrap();
    await addConfig(first, 'kept');
    const internalCa = { certificatePem: 'root', keyPem: 'root key' };
    const bundle = {
      hosts: ['shop'],
      chainPem: 'chain',
      keyPem: 'key',
      issuer: 'CA',
      notBeforeMs: 0,
      notAfterMs: 1,
    };
    await first.update(context(), (tx) => {
      patchCertificateConfig(tx, { internalCa });
      tx.create('certificate', { id: 'shop', name: 'shop', source: 'uploaded', bundle });
    });
    await startRotation(first);
    const before = first.view((tx) => tx.cluster());
    const { file, rev } = await first.backup(PASSPHRASE);
    await addConfig(first, 'too-late');
    await group.stop(first.nodeId);

    const { header, data } = await openBackup(file, PASSPHRASE);
    expect(header).toMatchObject({ clusterId: before?.id, logIndex: rev });
    const restored = await group.restore({ logIndex: header.logIndex, data });
    expect(restored.status()).toMatchObject({ isLeader: true, clusterId: before?.id });
    expect(configs(restored)).toEqual(['kept']);
    // The node may have removed the new root since the backup.
    expect(rotationState(restored)).toBe('offline');
    expect(restored.view(certificateConfigOf).internalCa).toEqual(internalCa);
    expect(restored.view((tx) => tx.get('certificate', 'shop')?.bundle)).toEqual(bundle);
    const after = restored.view((tx) => tx.cluster());
    expect([after?.ca, after?.joinTokens]).toEqual([before?.ca, before?.joinTokens]);
    expect(restored.view((tx) => tx.get('node', first.nodeId)?.spec.role)).toBe('worker');
    expect(restored.view((tx) => tx.cluster()?.hasUnknownLeases)).toBe(true);
    expect(restored.nodeId).not.toBe(first.nodeId);
    expect(restored.appliedRev()).toBeGreaterThan(rev);
    await addConfig(restored, 'new');
    await group.stop(restored.nodeId);
    const restarted = await group.restart(restored.nodeId);
    await until('the state is back', () => configs(restarted).length === 2);
    const joined = await group.join(after?.joinTokens.manager ?? '', group.addr(restarted.nodeId));
    await until('the new manager has the state', () => configs(joined).length === 2);
  });
});

describe('autolock', () => {
  const setLock = (manager: ControlPlane, isOn: boolean): Promise<unknown> =>
    manager.update(context(), (tx) => {
      const { spec } = requireCluster(tx);
      syncUnlockKey(tx, updateCluster(tx, { spec: { ...spec, autoLockManagers: isOn } }), bytes);
    });
  const keyFile = (dir: string): string => readFileSync(join(dir, 'raft', 'data-key.json'), 'utf8');

  test('wraps the data key on every manager, requires the unlock key at start, rotates, and can be disabled', async () => {
    const { first, others } = await threeManagers();
    const group = cluster as TestCluster;
    const dirs = [first, ...others].map(({ nodeId }) => group.folder(nodeId));
    const plainKeys = dirs.map(
      (dir) => (JSON.parse(keyFile(dir)) as { keys: { key: string }[] }).keys[0]?.key ?? '?',
    );
    await setLock(await group.leader(), true);
    const key = first.view((tx) => tx.cluster()?.unlockKey) ?? '';
    expect(key).toMatch(/^SWMKEY-1-/);
    await until('all are locked', () => dirs.every((dir) => isLocked(join(dir, 'raft'))));
    dirs.forEach((dir, i) => {
      expect(keyFile(dir)).not.toContain(plainKeys[i] ?? '');
    });
    const [locked] = others;
    const nodeId = locked?.nodeId ?? '';
    const raftDir = join(group.folder(nodeId), 'raft');
    await group.stop(nodeId);
    await expect(group.restart(nodeId)).rejects.toThrow(/locked/);
    group.managers.delete(nodeId);
    expect(() =>
      unlockDirectory(
        raftDir,
        newUnlockKey((count) => new Uint8Array(count)),
      ),
    ).toThrow(/incorrect unlock key/);
    expect(() => unlockDirectory(raftDir, 'nonsense')).toThrow(/unlock key/);
    const unlocked = await group.restart(nodeId, { keyEncryptionKey: unlockDirectory(raftDir, key) });
    await until('it is back', () => unlocked.status().leader !== undefined);

    await (
      await group.leader()
    ).update(context(), (tx) => {
      replaceUnlockKey(tx, requireCluster(tx), (count) => new Uint8Array(Buffer.alloc(count, 9)));
    });
    await until('the old key opens nothing any more', () =>
      dirs.every((dir) => {
        try {
          unlockDirectory(join(dir, 'raft'), key);
          return false;
        } catch {
          return true;
        }
      }),
    );
    await setLock(await group.leader(), false);
    await until('none is locked', () => dirs.every((dir) => !isLocked(join(dir, 'raft'))));
  });

  test('does not unwrap the data key while it replays entries from before autolock', async () => {
    const group = new TestCluster();
    cluster = group;
    const first = await group.bootstrap();
    const raftDir = join(group.folder(first.nodeId), 'raft');
    await addConfig(first, 'before');
    await setLock(first, true);
    await until('it is locked', () => isLocked(raftDir));
    await group.stop(first.nodeId);
    const key = parseUnlockKey(first.view((tx) => tx.cluster()?.unlockKey) ?? '');
    const wasUnlocked: boolean[] = [];
    const restarted = await group.restart(first.nodeId, { keyEncryptionKey: key });
    restarted.onStatus(() => wasUnlocked.push(!isLocked(raftDir)));
    await until('it leads', () => restarted.status().isLeader);
    expect(isLocked(raftDir)).toBe(true);
    expect(wasUnlocked).not.toContain(true);
  });
});

test('snapshots follow the Raft settings of the cluster, also after a restart', async () => {
  const group = new TestCluster();
  cluster = group;
  const first = await group.bootstrap();
  await first.update(context(), (tx) => {
    const { spec } = requireCluster(tx);
    updateCluster(tx, {
      spec: { ...spec, raft: { ...spec.raft, snapshotInterval: 2, keepOldSnapshots: 5 } },
    });
  });
  const folder = join(group.folder(first.nodeId), 'raft', 'snapshots');
  const count = (): number => readdirSync(folder).filter((name) => name.endsWith('.snapshot')).length;
  const writeUntil = async (manager: ControlPlane, snapshots: number): Promise<void> => {
    for (let writes = 0; count() < snapshots; writes += 1) {
      expect(writes).toBeLessThan(2000);
      await addConfig(manager, `c${String(snapshots)}x${String(writes)}`);
    }
  };
  await writeUntil(first, 2);
  await group.stop(first.nodeId);
  await group.restart(first.nodeId);
  await writeUntil(await group.leader(), 6);
});
