import { describe, expect, test } from 'vitest';

import { scaleService } from '../../features/services/service.ts';
import { recoverVolumes, restoreVolume } from '../../features/volumes/volume-restore.ts';
import { cancelTransfer, moveNodeVolumes, moveVolume } from '../../features/volumes/volume-transfer.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { enterPhase, stepAfterFailure } from './transfer-steps.ts';

/** A database with two volumes, pinned to node `a`, and a service that shares one of them. */
function withDatabase(): VolumeCluster {
  const cluster = new VolumeCluster();
  cluster.deploy(
    withMounts('db', [mount('data'), mount('wal')], {}, ['node.hostname == host-a']),
    withMounts('archiver', [mount('wal')]),
  );
  cluster.report('a', { data: {}, wal: {} });
  return cluster;
}

const move = (cluster: VolumeCluster, to = 'b', replace = false) =>
  cluster.run((tx) => moveVolume(tx, { volume: 'data', to, replace }, cluster));

describe('a move', () => {
  test('includes colocated volumes and services, and marks the source as stale', () => {
    const cluster = withDatabase();
    const transfer = move(cluster);
    expect(transfer.volumes.map(({ name }) => name)).toEqual(['data', 'wal']);
    expect(move(cluster).id).toBe(transfer.id);

    cluster.drive(transfer, 'syncing');
    expect([...cluster.nodesOf('db'), ...cluster.nodesOf('archiver')]).toEqual([]);
    expect(cluster.reasonOf('db')?.code).toBe('sched.volumeMoving');

    expect(cluster.drive(transfer).phase).toBe('completed');
    expect([...cluster.nodesOf('db'), ...cluster.nodesOf('archiver')]).toEqual(['b', 'b']);
    expect(cluster.view.byName('service', 'db')?.spec.task.placement?.constraints).toEqual([
      'node.hostname == host-b',
    ]);
    expect(cluster.view.get('volume', 'a/data')?.stale?.reason).toBe('moved');

    expect(cluster.errorOf((tx) => moveVolume(tx, { volume: 'data', to: 'a' }, cluster))).toContain(
      '--replace',
    );
    cluster.drive(move(cluster, 'a', true));
    expect(cluster.nodesOf('db')).toEqual(['a']);
  });

  test.each(['stopping', 'syncing', 'switching'])(
    'restarts the service when the target fails in %s',
    (phase) => {
      const cluster = withDatabase();
      const transfer = cluster.drive(move(cluster), phase);
      cluster.setNode('b', 'down');
      expect(cluster.drive(transfer)).toMatchObject({
        phase: 'copying',
        error: 'waiting for host-b, which is down',
      });
      expect(cluster.nodesOf('db')).toEqual(['a']);
      cluster.setNode('b', 'ready');
      cluster.drive(transfer);
      expect(cluster.nodesOf('db')).toEqual(['b']);
    },
  );

  test('restarts the service when the target is disconnected', () => {
    const cluster = withDatabase();
    const transfer = cluster.drive(move(cluster), 'syncing');
    cluster.run((tx) => tx.patch('node', 'b', { status: { state: 'disconnected', addr: '' } }));
    expect(cluster.drive(transfer).error).toBe('waiting for host-b, which is disconnected');
    expect(cluster.nodesOf('db')).toEqual(['a']);
  });

  test('does not delay the removal of a copy that it has created', () => {
    const cluster = new VolumeCluster();
    cluster.report('a', { data: {} });
    const transfer = cluster.drive(move(cluster), 'switching');
    cluster.run((tx) => enterPhase(tx, transfer, 'completed'));
    cluster.report('b', { data: {} });
    cluster.report('b', {});
    expect(cluster.view.get('volume', 'b/data')).toBeUndefined();
  });

  test('that is cancelled changes nothing', () => {
    const cluster = withDatabase();
    const transfer = cluster.drive(move(cluster), 'syncing');
    cluster.run((tx) => cancelTransfer(tx, transfer.id));
    expect(cluster.drive(transfer).phase).toBe('cancelled');
    expect(cluster.nodesOf('db')).toEqual(['a']);
    expect(
      cluster.view
        .list('volume')
        .map(({ id }) => id)
        .sort(),
    ).toEqual(['a/data', 'a/wal']);
  });

  test('changes the node constraint of a good revision too', () => {
    const cluster = withDatabase();
    const { id, spec } = cluster.view.byName('service', 'db')!;
    cluster.run((tx) => tx.patch('service', id, { priorGood: { spec, specVersion: 0 } }));
    cluster.drive(move(cluster));
    const { placement } = cluster.view.get('service', id)!.priorGood!.spec.task;
    expect(placement?.constraints).toEqual(['node.hostname == host-b']);
  });

  test('is rejected when a service could not run on the target', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(withMounts('db', [mount('data')], {}, ['node.id != b']));
    expect(cluster.errorOf((tx) => moveVolume(tx, { volume: 'data', to: 'b' }, cluster))).toContain(
      'db cannot run on host-b',
    );
  });

  test('of all volumes drains the node only after the last one', () => {
    const cluster = withDatabase();
    cluster.report('a', { data: {}, wal: {}, cache: {} });
    cluster.deploy(withMounts('redis', [mount('cache')]));
    const { transfers } = cluster.run((tx) => moveNodeVolumes(tx, { node: 'a', drain: true }, cluster));
    const availability = () => cluster.view.get('node', 'a')?.spec.availability;
    expect(transfers).toHaveLength(2);
    cluster.drive(transfers[0]!);
    expect(availability()).toBe('active');
    cluster.drive(transfers[1]!);
    expect(availability()).toBe('drain');
    expect(['db', 'archiver', 'redis'].flatMap((name) => cluster.nodesOf(name))).toHaveLength(3);
  });
});

describe('a move to a node whose old copy is deleted during the move', () => {
  function setUp() {
    const cluster = withDatabase();
    cluster.report('b', { data: {}, wal: {} });
    // A running task would keep the record by itself.
    ['db', 'archiver'].forEach((service) =>
      cluster.change((tx) => scaleService(tx, { service, replicas: 0 })),
    );
    return {
      cluster,
      transfer: move(cluster, 'b', true),
      target: () => cluster.view.get('volume', 'b/data'),
    };
  }

  test('keeps the bindings until the node has reported its state after the move', () => {
    const { cluster, transfer, target } = setUp();
    cluster.drive(transfer, 'switching');
    cluster.run((tx) => enterPhase(tx, transfer, 'completed'));
    cluster.report('b', {});
    expect(target()?.users).toEqual([{ service: 'db', slot: 1 }]);
    cluster.nowMs += 60_000;
    cluster.run((tx) => tx.patch('volume', 'b/data', { pendingMark: undefined }));
    cluster.report('b', {}, [transfer.id]);
    expect(target()?.users).toEqual([{ service: 'db', slot: 1 }]);
    cluster.report('b', {});
    expect(target()).toBeUndefined();
  });

  test.each(['switching', 'failed'] as const)(
    'does not make the new copy current in the phase %s',
    (phase) => {
      const { cluster, transfer, target } = setUp();
      cluster.drive(transfer, 'switching');
      cluster.change((tx) => enterPhase(tx, transfer, phase));
      cluster.report('b', { data: { copyId: 'created-by-the-move' } }, [transfer.id]);
      expect(target()?.stale?.reason).toBe('incomplete');
    },
  );
});

describe('a restore', () => {
  const inBackup = (backup: string, node: string, ...names: string[]) =>
    names.map((name) => ({ backup, node, name }));
  const copies = [...inBackup('1', 'host-a', 'data', 'wal'), ...inBackup('2', 'host-a', 'data', 'wal')];

  test('of a lost node moves its services, which do not return to the old data', () => {
    const cluster = withDatabase();
    cluster.setNode('a', 'down');
    const { transfers, skipped } = cluster.run((tx) => recoverVolumes(tx, { copies, to: 'c' }, cluster));
    expect(skipped).toEqual([]);
    expect(transfers).toMatchObject([
      { backup: { name: '2' }, volumes: [{ name: 'data' }, { name: 'wal' }] },
    ]);
    cluster.drive(transfers[0]!);
    cluster.setNode('a', 'ready');
    expect([...cluster.nodesOf('db'), ...cluster.nodesOf('archiver')]).toEqual(['c', 'c']);
    expect(cluster.view.get('volume', 'a/data')?.stale?.reason).toBe('replaced');
  });

  test('skips volumes that are in no backup', () => {
    const cluster = withDatabase();
    cluster.setNode('a', 'down');
    const { skipped } = cluster.run((tx) => recoverVolumes(tx, { copies: [] }, cluster));
    expect(skipped.map(({ reason }) => reason)).toEqual([
      expect.stringContaining('data on host-a not found in any backup'),
      expect.stringContaining('wal on host-a not found in any backup'),
    ]);
  });

  test('overwrites data only with replace, and affects no service under another name', () => {
    const cluster = withDatabase();
    expect(cluster.errorOf((tx) => restoreVolume(tx, { volume: 'data', copies }, cluster))).toContain(
      '--replace',
    );
    const renamed = cluster.run((tx) =>
      restoreVolume(tx, { volume: 'data', toVolume: 'peek', copies }, cluster),
    );
    cluster.drive(renamed, 'syncing');
    expect(cluster.nodesOf('db')).toEqual(['a']);
    cluster.drive(renamed);
    const replacing = cluster.run((tx) =>
      restoreVolume(tx, { volume: 'data', replace: true, copies }, cluster),
    );
    cluster.drive(replacing, 'syncing');
    expect(cluster.nodesOf('db')).toEqual([]);
    cluster.drive(replacing);
    expect(cluster.nodesOf('db')).toEqual(['a']);
  });

  test('rejects an ambiguous or unknown volume', () => {
    const cluster = withDatabase();
    cluster.setNode('a', 'down');
    const both = [...copies, ...inBackup('3', 'host-b', 'data')];
    expect(cluster.errorOf((tx) => restoreVolume(tx, { volume: 'data', copies: both }, cluster))).toContain(
      'host-b/data, host-a/data',
    );
    expect(cluster.errorOf((tx) => restoreVolume(tx, { volume: 'date', copies }, cluster))).toContain(
      'not found in any backup',
    );
  });
});

test('retries a failed step, and limits how long services stay stopped', () => {
  const failure = { kind: 'sync', isTransient: true, attempts: 1, fallbacks: 0 } as const;
  expect(stepAfterFailure(failure).kind).toBe('retry');
  expect(stepAfterFailure({ ...failure, attempts: 10 })).toEqual({ kind: 'enter', phase: 'copying' });
  expect(stepAfterFailure({ ...failure, attempts: 10, fallbacks: 3 })).toEqual({
    kind: 'enter',
    phase: 'failed',
  });
  expect(stepAfterFailure({ ...failure, isTransient: false })).toEqual({ kind: 'enter', phase: 'failed' });
});
