import { describe, expect, test } from 'vitest';

import { backupForLost } from '../../features/volumes/choose-backup.ts';
import { recoverVolumes, restoreVolume, restoreVolumes } from '../../features/volumes/volume-restore.ts';
import { moveVolume } from '../../features/volumes/volume-transfer.ts';
import { useVolume } from '../../features/volumes/volume.ts';
import { LineageCluster } from '../../testing/lineage-cluster.ts';
import { mount, withMounts } from '../../testing/volume-cluster.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { restoreWarnings } from '../transfers/restore-warnings.ts';
import { enterPhase } from '../transfers/transfer-steps.ts';
import { followData } from './succession.ts';

function setUp(names = ['data']) {
  const cluster = new LineageCluster();
  cluster.deploy(
    withMounts(
      'db',
      names.map((name) => mount(name)),
      {},
      ['node.hostname == host-a'],
    ),
  );
  names.forEach((name) => cluster.write('a', name));
  const startMove = (to: string) =>
    cluster.run((tx) => moveVolume(tx, { volume: 'data', to, replace: true }, cluster));
  return {
    cluster,
    startMove,
    move: (to: string) => cluster.complete(startMove(to)),
    use: (node: string, allowEmpty = false) =>
      cluster.run((tx) => useVolume(tx, { volume: 'data', node, allowEmpty })),
    /** The node of the task, or why it waits. */
    outcome: () => {
      cluster.sync();
      return cluster.nodesOf('db')[0] ?? cluster.reasonOf('db')?.code;
    },
  };
}

describe('after a restore of the cluster state', () => {
  test.each(['b', 'ba', 'bab', 'bca'])('from any time, the task follows the moves to %s', (route) => {
    const { cluster, startMove, outcome } = setUp();
    const states = route.split('').flatMap((to) => {
      const transfer = startMove(to);
      const saved = ['copying', 'switching'].map((phase) => {
        cluster.drive(transfer, phase);
        return cluster.saveState();
      });
      cluster.complete(transfer);
      return saved;
    });
    for (const restore of states) {
      restore();
      expect(cluster.nodesOf('db')).toEqual([]);
      expect(outcome()).toBe(route.at(-1));
    }
  });

  test.each(['kept', 'removed', 'recreated'])(
    'the task waits for the new node if the old copy was %s',
    (fate) => {
      const { cluster, move, outcome } = setUp();
      const restore = cluster.saveState();
      move('b');
      if (fate !== 'kept') {
        cluster.disks.a =
          fate === 'removed'
            ? {}
            : { data: { copyId: 'new', lineage: { dataId: 'new', clock: { n: 1 }, epoch: 0 } } };
      }
      cluster.setNode('b', 'down');
      restore();
      expect(outcome()).toBe('sched.volumeSuperseded');
      cluster.setNode('b', 'ready');
      expect(outcome()).toBe('b');
    },
  );

  test.each([
    ['before its first report', undefined],
    ['from a node without lineage', { copyId: 'old', hasData: true, storage: 'local' }],
  ] as const)('of a copy %s, the task does not start on a new empty one', (_, observed) => {
    const { cluster, move, use, outcome } = setUp();
    cluster.run((tx) => tx.patch('volume', 'a/data', { observed }));
    const restore = cluster.saveState();
    cluster.sync();
    move('b');
    const lineage = { dataId: 'new', clock: { n: 1 }, epoch: 0 };
    cluster.disks.a = { data: { copyId: 'new', hasData: false, lineage } };
    restore();
    expect(outcome()).toBe('sched.volumeSuperseded');
    use('b');
    expect(outcome()).toBe('b');
  });

  test('from the end of a move, a target that no longer has the copy is reported', () => {
    const { cluster, startMove, move, use, outcome } = setUp();
    cluster.drive(startMove('b'));
    expect(cluster.view.get('volume', 'b/data')?.pendingMark).toBeDefined();
    const restore = cluster.saveState();
    cluster.disks.b = structuredClone(cluster.disks.a);
    cluster.sync();
    move('c');
    cluster.disks.b = {};
    restore();
    expect(outcome()).toBe('sched.volumeSuperseded');
    use('c');
    expect(outcome()).toBe('c');
  });

  test.each([
    [false, 'b'],
    [true, 'sched.volumeDiverged'],
  ])('a node that missed a recovery and wrote (%s) gives %s', (hasWritten, expected) => {
    const { cluster, use, outcome } = setUp();
    const copies = cluster.backUp('1', 'a');
    const restore = cluster.saveState();
    cluster.setNode('a', 'down');
    cluster.complete(cluster.run((tx) => recoverVolumes(tx, { copies, to: 'b' }, cluster)).transfers[0]!);
    if (hasWritten) {
      cluster.write('a', 'data');
    }
    restore();
    cluster.setNode('a', 'ready');
    expect(outcome()).toBe(expected);
    use('a');
    expect(outcome()).toBe('a');
    restore();
    expect(outcome()).toBe('a');
    expect(cluster.disks.b['data']?.lineage.stale).toBe('replaced');
  });
});

describe('replicas that have traded nodes since the restored state', () => {
  /** Slot 1 starts on a, and slot 2 on b. Each move is a source and a target. */
  function trade(moves: string, isSavedInSwitch = false) {
    const cluster = new LineageCluster();
    cluster.deploy(withMounts('db', [mount('data')], { mode: { type: 'replicated', replicas: 2 } }));
    cluster.write('a', 'data');
    cluster.write('b', 'data');
    const expected = cluster.nodesOf('db');
    const [restore] = moves.split(' ').map(([from = '', to = '']) => {
      const transfer = cluster.run((tx) =>
        moveVolume(tx, { volume: 'data', from, to, replace: true }, cluster),
      );
      cluster.drive(transfer, isSavedInSwitch ? 'switching' : 'copying');
      const saved = cluster.saveState();
      cluster.complete(transfer);
      expected[expected.indexOf(from)] = to;
      return saved;
    });
    return { cluster, expected, restore: restore! };
  }

  test.each(['ac ba', 'bc ab', 'ac ba cb'])('keep their data after the moves %s', (moves) => {
    const { cluster, expected, restore } = trade(moves);
    restore();
    cluster.sync();
    expect(cluster.nodesOf('db')).toEqual(expected);
  });

  test('wait only for their own data', () => {
    const { cluster, restore } = trade('ac ba');
    cluster.setNode('c', 'down');
    restore();
    cluster.sync();
    expect(cluster.nodesOf('db')).toEqual(['a']);
    cluster.setNode('c', 'ready');
    cluster.sync();
    expect(cluster.nodesOf('db')).toEqual(['c', 'a']);
  });

  test('are restored from the backup of their own data', () => {
    const { cluster, restore } = trade('ac ba');
    const copies = [...cluster.backUp('1', 'c'), ...cluster.backUp('2', 'a')];
    cluster.setNode('c', 'down');
    restore();
    cluster.sync();
    const chosen = cluster.run((tx) =>
      backupForLost(new VolumeIndex(tx), tx.get('volume', 'b/data')!, copies),
    );
    expect(chosen.backup).toBe('1');
  });

  test('wait for a user if the state lacks the ID of their data', () => {
    const { cluster, restore } = trade('ac ba', true);
    restore();
    cluster.sync();
    expect(cluster.nodesOf('db')).toEqual(['a']);
    cluster.run((tx) => useVolume(tx, { volume: 'data', node: 'c', service: 'db', slot: 1 }));
    cluster.sync();
    expect(cluster.nodesOf('db')).toEqual(['c', 'a']);
  });

  test('are not released by the selection of their node for a replica without a copy', () => {
    const { cluster, restore } = trade('ac ba');
    restore();
    cluster.run((tx) => ['a', 'b'].map((node) => tx.patch('volume', `${node}/data`, { expectedDataId: '' })));
    cluster.sync();
    expect(() =>
      cluster.run((tx) => useVolume(tx, { volume: 'data', node: 'a', service: 'db', slot: 3 })),
    ).toThrow('--service db --slot 1');
    cluster.sync();
    expect(cluster.nodesOf('db')).toEqual([]);
  });

  test('are not released by the selection of a copy for another replica', () => {
    const { cluster, restore } = trade('ac ba');
    restore();
    cluster.run((tx) => ['a', 'b'].map((node) => tx.patch('volume', `${node}/data`, { expectedDataId: '' })));
    cluster.sync();
    expect(cluster.nodesOf('db')).toEqual([]);
    cluster.run((tx) => useVolume(tx, { volume: 'data', node: 'a', service: 'db', slot: 2 }));
    cluster.sync();
    expect(cluster.nodesOf('db')).toEqual(['a']);
  });
});

test('a replica does not follow its data to a copy that a move has just overwritten', () => {
  const cluster = new LineageCluster();
  cluster.deploy(withMounts('db', [mount('data')], { mode: { type: 'replicated', replicas: 2 } }));
  cluster.write('a', 'data');
  const lineage = cluster.write('b', 'data');
  // A restore of the cluster state has interrupted the move of slot 2 from b to c.
  cluster.disks.b['data'] = { lineage: { ...lineage, epoch: 2, stale: 'moved' } };
  cluster.disks.c['data'] = { lineage: { ...lineage, epoch: 1, stale: 'incomplete' } };
  cluster.sync();
  cluster.drive(
    cluster.run((tx) => moveVolume(tx, { volume: 'data', from: 'a', to: 'c', replace: true }, cluster)),
  );
  cluster.run((tx) => followData(tx, new Set(['a', 'b', 'c'])));
  expect(['b', 'c'].map((node) => cluster.view.get('volume', `${node}/data`)?.users)).toEqual([
    [{ service: 'db', slot: 2 }],
    [{ service: 'db', slot: 1 }],
  ]);
});

test('a move that fails after it has marked the source returns the data to it', () => {
  const { cluster, startMove, outcome } = setUp();
  const transfer = cluster.drive(startMove('b'), 'switching');
  cluster.sync();
  expect(cluster.disks.a['data']?.lineage.stale).toBe('moved');
  cluster.run((tx) => enterPhase(tx, transfer, 'failed'));
  expect(outcome()).toBe('a');
  expect(cluster.disks.a['data']?.lineage.stale).toBeUndefined();
});

test('a stale copy without a mark gets the mark on its disk', () => {
  const { cluster } = setUp();
  cluster.report('b', { data: {} });
  cluster.run((tx) => tx.patch('volume', 'b/data', { stale: { reason: 'moved', sinceMs: 1 } }));
  cluster.write('b', 'data');
  expect(cluster.disks.b['data']?.lineage.stale).toBe('moved');
});

test('missing data holds the task until it is back, or a user gives it up', () => {
  const { cluster, use, startMove, outcome } = setUp();
  const lose = () => Object.assign(cluster.disks.a['data']!, { hasData: false, missing: 'empty' });
  lose();
  expect(outcome()).toBe('sched.volumeEmpty');
  expect(cluster.events().filter((action) => action === 'volume.held')).toHaveLength(1);
  expect(() => startMove('b')).toThrow('is empty');
  expect(() => use('a')).toThrow('--empty');
  cluster.write('a', 'data');
  expect(outcome()).toBe('a');
  lose();
  cluster.sync();
  use('a', true);
  expect(outcome()).toBe('a');
});

test.each(['its own report', 'a backup'])('a copy that is older than %s holds the task', (witness) => {
  const { cluster, use, outcome } = setUp();
  const old = { ...cluster.disks.a };
  const { dataId, clock } = cluster.write('a', 'data');
  if (witness === 'a backup') {
    const volumes = [{ node: 'gone', name: 'data', dataId, clock: { ...clock, z: 1 } }];
    cluster.run((tx) =>
      tx.create('backup', { id: '1', name: '1', place: '/', nodeId: 'a', endedAtMs: 1, volumes }),
    );
  } else {
    cluster.disks.a = old;
  }
  expect(outcome()).toBe('sched.volumeOutdated');
  use('a');
  expect(outcome()).toBe('a');
});

describe('a restore', () => {
  test('finds the backup from before a move, and names the stale copy that is newer', () => {
    const { cluster, move, outcome } = setUp();
    const copies = cluster.backUp('1', 'a');
    move('b');
    cluster.setNode('b', 'down');
    const transfer = cluster.run((tx) => recoverVolumes(tx, { copies }, cluster)).transfers[0]!;
    expect(restoreWarnings(new VolumeIndex(cluster.view), transfer, copies)).toEqual([
      expect.stringContaining('on host-a may be newer'),
    ]);
    cluster.complete(transfer);
    expect(outcome()).toBe('c');
  });

  test('takes the newest backup, on whichever node the restored state expects the data', () => {
    const { cluster, move } = setUp();
    const first = cluster.backUp('1', 'a');
    const restore = cluster.saveState();
    move('b');
    const copies = [...first, ...cluster.backUp('2', 'b'), { ...first[0]!, backup: '3' }];
    ['a', 'b'].forEach((id) => cluster.setNode(id, 'down'));
    restore();
    expect(cluster.run((tx) => recoverVolumes(tx, { copies }, cluster)).transfers[0]?.backup?.name).toBe('2');
    expect(
      cluster.run((tx) => restoreVolume(tx, { copies, volume: 'data', node: 'host-a' }, cluster)).backup
        ?.name,
    ).toBe('2');
  });

  test('warns about a backup that failed its drill', () => {
    const { cluster } = setUp();
    const copies = cluster.backUp('1', 'a');
    const outcome = 'failed' as const;
    const drill = { atMs: 1, outcome, volumes: [{ node: 'host-a', name: 'data', outcome }] };
    cluster.run((tx) =>
      tx.create('backup', { id: '1', name: '1', place: '/', nodeId: 'a', endedAtMs: 1, drill }),
    );
    const transfer = cluster.run((tx) =>
      restoreVolume(tx, { copies, volume: 'data', replace: true }, cluster),
    );
    expect(restoreWarnings(new VolumeIndex(cluster.view), transfer, copies)).toEqual([
      expect.stringContaining('failed its restore drill'),
    ]);
  });

  test('of a lost node overwrites only stale copies', () => {
    const { cluster } = setUp();
    const copies = cluster.backUp('1', 'a');
    cluster.write('b', 'data');
    cluster.setNode('a', 'down');
    const { skipped } = cluster.run((tx) => recoverVolumes(tx, { copies, to: 'b', replace: true }, cluster));
    expect(skipped[0]?.reason).toContain('is not empty on host-b');
  });

  test('does not guess if the newest backup is damaged or has diverged', () => {
    const { cluster } = setUp();
    const [first, second] = [cluster.backUp('1', 'a')[0]!, cluster.backUp('2', 'a')[0]!];
    cluster.setNode('a', 'down');
    const reasonFor = (...copies: (typeof first)[]) =>
      cluster.run((tx) => recoverVolumes(tx, { copies }, cluster)).skipped[0]?.reason;
    expect(reasonFor(first, { ...second, isDamaged: true })).toContain('swarm volume restore data --from 1');
    expect(reasonFor({ ...first, clock: { a: 9, x: 1 } }, { ...second, clock: { a: 9, y: 1 } })).toContain(
      'diverged: 2, 1',
    );
  });

  test.each([
    [false, ['data', 'wal'], 0],
    [true, ['data'], 1],
  ])('with only=%s covers %j', (only, names, warnings) => {
    const { cluster } = setUp(['data', 'wal']);
    const copies = cluster.backUp('1', 'a');
    const transfer = cluster.run((tx) =>
      restoreVolume(tx, { copies, volume: 'data', replace: true, only }, cluster),
    );
    expect(transfer.volumes.map(({ name }) => name)).toEqual(names);
    expect(restoreWarnings(new VolumeIndex(cluster.view), transfer, copies)).toHaveLength(warnings);
  });

  test.each([
    ['completed', ['b']],
    ['failed', []],
  ] as const)('of a group holds all tasks until its last part has %s', (end, nodes) => {
    const { cluster, outcome } = setUp();
    cluster.write('b', 'files');
    cluster.deploy(withMounts('web', [mount('files')]));
    const copies = [...cluster.backUp('1', 'a'), ...cluster.backUp('1', 'b')];
    const restores = copies.map((copy) => ({ copy, name: copy.name }));
    const [first, second] = cluster.run((tx) =>
      restoreVolumes(tx, { copies, restores, replace: true, groupId: 'g' }, cluster),
    );
    expect(cluster.drive(first!).phase).toBe('copying');
    expect(outcome()).toBe('a');
    expect(cluster.drive(second!).phase).toBe('stopping');
    cluster.complete(first!);
    expect(outcome()).toBe('sched.volumeRestoring');
    const last = cluster.drive(second!, 'switching');
    cluster.run((tx) => enterPhase(tx, last, end));
    cluster.sync();
    expect(cluster.nodesOf('web')).toEqual(nodes);
  });
});
