import type { VolumeSet } from '@skep/model';
import type { WriteTx } from '@skep/store';
import { assert, describe, expect, test } from 'vitest';

import { failOverNodes } from '../../admin/nodes/node-failover.ts';
import { resolveService } from '../../core/commands/resolve.ts';
import { createService, scaleService, updateService } from '../../features/services/service.ts';
import { promoteVolume } from '../../features/volumes/volume-promote.ts';
import { restoreVolume } from '../../features/volumes/volume-restore.ts';
import { moveVolume } from '../../features/volumes/volume-transfer.ts';
import { beginRecovery, forgetVolume, useVolume } from '../../features/volumes/volume.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { enterPhase } from '../transfers/transfer-steps.ts';
import { volumeWarnings } from '../warnings/warnings.ts';
import { planSets } from './plan-sets.ts';
import { dueRoles } from './set-roles.ts';
import type { SetReport } from './sets.ts';
import { STANDBY_GRACE_MS } from './standbys.ts';

const SET = 'set00001';
const NAMES = ['data', 'wal'];
const REPLICATED = { 'skep.standbys': '1' };
const AUTOMATIC = { ...REPLICATED, 'skep.failover': 'automatic' };

/** A database with two volumes on node `a`. The test plays the part of the nodes. */
class SetCluster extends VolumeCluster {
  readonly reports = new Map<string, SetReport[]>();
  silentMs = 0;

  constructor(labels: Record<string, string>, { isConverted = true } = {}) {
    super();
    this.deploy(
      withMounts(
        'db',
        NAMES.map((name) => mount(name)),
        {},
        ['node.hostname == host-a'],
      ),
    );
    this.label(labels);
    this.hold('a', isConverted ? SET : undefined);
    this.view.list('node').forEach(({ id }) => this.reports.set(id, []));
  }

  protected override applyMarks(): void {
    // The tests report them.
  }

  get set(): VolumeSet {
    const [set] = this.view.list('volumeSet');
    assert(set);
    return set;
  }

  get standbys(): string[] {
    return this.set.standbys.map(({ nodeId, state }) => `${nodeId} ${state}`);
  }

  get problems(): string[] {
    return (this.set.problems ?? []).map(({ code }) => code);
  }

  /** Bypasses the rules for leases, which need three managers. */
  label(labels: Record<string, string>): void {
    this.change((tx) => {
      const service = tx.byName('service', 'db');
      return service && tx.update('service', { ...service, spec: { ...service.spec, labels } });
    });
  }

  /** Reports the volumes of a node, with the leader's last mark. */
  hold(nodeId: string, setId: string | undefined): void {
    const observed = (name: string) => {
      const { pendingMark, observed: known } = this.view.get('volume', `${nodeId}/${name}`) ?? {};
      const { epoch = 0, stale } = pendingMark ?? known?.lineage ?? {};
      const lineage = { dataId: name, clock: { w: 1 }, epoch, ...(stale && { stale }) };
      return [name, { lineage, ...(setId && { setId }) }] as const;
    };
    this.report(nodeId, Object.fromEntries(NAMES.map(observed)));
    this.settle();
  }

  receive(nodeId: string, snapshot: { ageMs?: number; term?: number; volumes?: string[] } = {}): void {
    const { ageMs = 2_000, term = this.set.term, volumes = NAMES } = snapshot;
    const state = { ageMs, term, volumes, atMs: 1_000_000 - ageMs };
    this.reports.set(nodeId, [{ setId: SET, role: 'standby', revision: 0, snapshot: state, lagMs: ageMs }]);
  }

  plan() {
    const unreachableMs = () => this.silentMs;
    this.change((tx) => planSets(tx, { reports: this.reports, newId: this.newId, unreachableMs }));
    return this.view.list('volumeTransfer').find(({ endedAtMs }) => endedAtMs === undefined);
  }

  /** Runs a pass that must start a transfer. */
  start() {
    const transfer = this.plan();
    assert(transfer);
    return transfer;
  }

  /** Node `a` is down for 20 seconds. */
  losePrimary(): void {
    this.setNode('a', 'down');
    this.reports.delete('a');
    this.silentMs = 20_000;
    this.change((tx) => failOverNodes(tx, { nodes: ['a'], poweredOff: true }));
  }

  promote(input: { to?: string; acceptLoss?: boolean } = {}) {
    return this.change((tx) => promoteVolume(tx, { volume: 'data', reports: this.reports, ...input }, this));
  }

  zone(id: string, zone: string): void {
    this.run((tx) =>
      tx.patch('node', id, { spec: { role: 'worker', availability: 'active', labels: { zone } } }),
    );
  }
}

function protectedDatabase(labels: Record<string, string> = AUTOMATIC): SetCluster {
  const cluster = new SetCluster(labels);
  cluster.plan();
  cluster.receive('b');
  cluster.plan();
  return cluster;
}

describe('standbys', () => {
  test('cover all volumes of a task, and a healthy set causes no writes', () => {
    const cluster = protectedDatabase();
    expect(cluster.set).toMatchObject({ id: SET, primaryId: 'a', volumes: NAMES });
    expect(cluster.standbys).toEqual(['b current']);
    const { version } = cluster.set;
    cluster.receive('b', { ageMs: 7_000 });
    cluster.plan();
    expect(cluster.set.version).toBe(version);
    cluster.receive('b', { ageMs: 61_000 });
    cluster.plan();
    expect(cluster.standbys).toEqual(['b lagging']);
  });

  test('move to another zone, and the old one stays until the new one is current', () => {
    const cluster = protectedDatabase();
    cluster.zone('c', 'west');
    cluster.plan();
    expect(cluster.standbys).toEqual(['b current', 'c syncing']);
    cluster.receive('c');
    cluster.plan();
    expect(cluster.standbys).toEqual(['b removing', 'c current']);
    expect(dueRoles(cluster.view).map(({ nodeId, role }) => `${nodeId} ${role.type}`)).toEqual([
      'a primary',
      'b none',
      'c standby',
    ]);
    cluster.reports.set('b', []);
    cluster.plan();
    expect(cluster.standbys).toEqual(['c current']);
  });

  test('are replaced only after a grace period', () => {
    const cluster = protectedDatabase();
    cluster.setNode('b', 'down');
    cluster.plan();
    expect(cluster.standbys).toEqual(['b unreachable']);
    cluster.nowMs += STANDBY_GRACE_MS;
    cluster.plan();
    expect(cluster.standbys).toEqual(['b unreachable', 'c syncing']);
  });

  test('that no node can take are a problem', () => {
    const cluster = protectedDatabase({ 'skep.standbys': '3' });
    expect(cluster.problems).toEqual(['noStandbyNode']);
  });

  test('are deleted with the label, but not while the primary is down', () => {
    const cluster = protectedDatabase(REPLICATED);
    cluster.losePrimary();
    cluster.label({});
    cluster.plan();
    expect(cluster.standbys).toEqual(['b current']);
    cluster.setNode('a', 'ready');
    cluster.plan();
    expect(cluster.standbys).toEqual(['b removing']);
  });

  test('keep requests from giving up their data', () => {
    const cluster = protectedDatabase(REPLICATED);
    expect(cluster.errorOf((tx) => useVolume(tx, { volume: 'data', node: 'b', allowEmpty: true }))).toContain(
      'host-b is a standby',
    );
    cluster.losePrimary();
    const copies = [{ backup: 'nightly', node: 'host-a', name: 'data' }];
    for (const request of [
      (tx: WriteTx) => forgetVolume(tx, { volume: 'data', node: 'a' }),
      (tx: WriteTx) => useVolume(tx, { volume: 'data', node: 'c', allowEmpty: true }),
      (tx: WriteTx) => restoreVolume(tx, { volume: 'data', copies }, cluster),
    ]) {
      expect(cluster.errorOf(request)).toContain('run "swarm volume promote data" first');
    }
  });
});

describe('a conversion', () => {
  test('stops the task once, and keeps its copy current', () => {
    const cluster = new SetCluster(REPLICATED, { isConverted: false });
    const transfer = cluster.start();
    expect(transfer).toMatchObject({ fromNodeId: 'a', toNodeId: 'a', set: { kind: 'convert' } });
    expect(cluster.standbys).toEqual([]);
    cluster.drive(transfer, 'syncing');
    expect(cluster.nodesOf('db')).toEqual([]);
    expect(cluster.drive(transfer).phase).toBe('completed');
    expect(cluster.nodesOf('db')).toEqual(['a']);
    cluster.hold('a', cluster.set.id);
    expect(cluster.plan()).toBeUndefined();
    expect(cluster.standbys).toEqual(['b syncing']);
  });

  test('is not repeated before its node has reported the result', () => {
    const cluster = new SetCluster(REPLICATED, { isConverted: false });
    const transfer = cluster.drive(cluster.start(), 'switching');
    cluster.run((tx) => enterPhase(tx, transfer, 'completed'));
    expect(cluster.plan()).toBeUndefined();
  });

  test('that failed is a problem, and is not retried at once', () => {
    const cluster = new SetCluster(REPLICATED, { isConverted: false });
    const { id } = cluster.start();
    cluster.run((tx) =>
      tx.patch('volumeTransfer', id, { phase: 'failed', error: 'no btrfs', endedAtMs: tx.nowMs }),
    );
    expect(cluster.plan()).toBeUndefined();
    expect(cluster.set.problems).toEqual([{ code: 'notConverted', detail: 'no btrfs' }]);
  });
});

describe('a failover', () => {
  test('promotes the standby, reports its time, and lists the old primary as a standby', () => {
    const cluster = protectedDatabase();
    cluster.losePrimary();
    expect(cluster.drive(cluster.start()).phase).toBe('completed');
    cluster.hold('b', SET);
    cluster.plan();
    expect(cluster.nodesOf('db')).toEqual(['b']);
    expect(cluster.set).toMatchObject({
      primaryId: 'b',
      lastFailover: { fromNode: 'host-a', toNode: 'host-b' },
    });
    expect(cluster.set.term).toBeGreaterThan(0);
    expect(cluster.standbys).toEqual(['a unreachable']);
    expect(cluster.view.get('volume', 'a/data')?.stale?.reason).toBe('replaced');
    expect(cluster.events()).toContain('volume.promoted');
  });

  test('waits until the task is known to have stopped', () => {
    const cluster = protectedDatabase();
    // The fake agent would end the task in the next round.
    cluster.run((tx) => tx.patch('node', 'a', { status: { state: 'down', addr: '' } }));
    cluster.silentMs = 20_000;
    expect(() => cluster.promote({ acceptLoss: true })).toThrow('may still run on host-a');
    expect(cluster.plan()).toBeUndefined();
  });

  test.each([
    ['failoverManual', (cluster: SetCluster) => cluster.label(REPLICATED)],
    ['failoverManual', (cluster: SetCluster) => cluster.run(beginRecovery)],
    ['failoverLag', (cluster: SetCluster) => cluster.receive('b', { ageMs: 81_000 })],
    ['failoverLag', (cluster: SetCluster) => cluster.run((tx) => tx.patch('volumeSet', SET, { term: 5 }))],
    ['noStandbyState', (cluster: SetCluster) => cluster.receive('b', { volumes: ['data'] })],
    ['noStandbyState', (cluster: SetCluster) => cluster.setNode('b', 'down')],
  ])('waits for a user with the problem %s (%#)', (problem, arrange) => {
    const cluster = protectedDatabase();
    cluster.losePrimary();
    arrange(cluster);
    expect(cluster.plan()).toBeUndefined();
    expect(cluster.problems).toEqual([problem]);
    expect(cluster.nodesOf('db')).toEqual([]);
  });

  test('is cancelled if the primary returns first', () => {
    const cluster = protectedDatabase();
    cluster.losePrimary();
    const transfer = cluster.start();
    cluster.setNode('a', 'ready');
    expect(cluster.drive(transfer).phase).toBe('cancelled');
    expect(cluster.nodesOf('db')).toEqual(['a']);
  });

  test('by a user names the state, and needs consent to the loss', () => {
    const cluster = protectedDatabase(REPLICATED);
    cluster.losePrimary();
    expect(() => cluster.promote()).toThrow(
      /host-b has the state of 1970-01-01T00:16:38.000Z.*--accept-loss/,
    );
    const transfer = cluster.promote({ acceptLoss: true });
    expect(cluster.promote({ acceptLoss: true }).id).toBe(transfer.id);
    expect(cluster.drive(transfer).phase).toBe('completed');
  });

  test('replaces the start without data of volume failover', () => {
    const cluster = protectedDatabase(REPLICATED);
    cluster.run((tx) => tx.patch('cluster', 'cluster', { volumeFailover: true }));
    cluster.change((tx) => {
      const { spec } = resolveService(tx, 'db');
      return updateService(tx, { service: 'db', spec: { ...spec, task: { ...spec.task, placement: {} } } });
    });
    cluster.losePrimary();
    expect(cluster.reasonOf('db')).toMatchObject({
      code: 'sched.volumeNodeDown',
      params: { standby: 'host-b' },
    });
  });

  test('that a restored state has missed holds the tasks of the old primary', () => {
    const cluster = protectedDatabase();
    cluster.receive('b', { term: 7 });
    cluster.plan();
    expect(cluster.reasonOf('db')?.code).toBe('sched.volumeOutdated');
  });
});

describe('a switchover', () => {
  test('follows a drain', () => {
    const cluster = protectedDatabase(REPLICATED);
    cluster.setNode('a', 'drain');
    expect(cluster.plan()).toMatchObject({ toNodeId: 'b', set: { kind: 'switchover', isAutomatic: true } });
    cluster.settle();
    expect(cluster.reasonOf('db')?.code).toBe('sched.volumeMoving');
  });

  test('is preferred to an accepted loss, unless replication fails', () => {
    expect(protectedDatabase().promote({ acceptLoss: true }).set?.kind).toBe('switchover');
    const cluster = protectedDatabase();
    cluster.reports.set('a', [{ setId: SET, role: 'primary', revision: 0, error: 'read-only' }]);
    expect(cluster.promote({ acceptLoss: true }).set?.kind).toBe('failover');
  });

  test('is how a replicated volume moves, also to a node without a standby', () => {
    const cluster = protectedDatabase();
    const transfer = cluster.run((tx) => moveVolume(tx, { volume: 'wal', to: 'c' }, cluster));
    expect(transfer.set?.kind).toBe('switchover');
    cluster.plan();
    expect(cluster.standbys).toEqual(['b current', 'c syncing']);
    cluster.drive(transfer);
    expect(cluster.set.primaryId).toBe('c');
    expect(cluster.set.lastFailover).toBeUndefined();
  });

  test.each([-60_000, 60_000])(
    'outlasts a report from before it, when the clock has moved by %i ms',
    (stepMs) => {
      const cluster = protectedDatabase();
      cluster.drive(cluster.promote());
      cluster.hold('b', SET);
      cluster.hold('a', SET);
      cluster.plan();
      cluster.receive('a');
      cluster.plan();
      cluster.nowMs += stepMs;
      cluster.drive(cluster.promote());
      cluster.nowMs += stepMs;
      cluster.report('a', {});
      cluster.plan();
      expect(cluster.set).toMatchObject({ primaryId: 'a', standbysWanted: 1 });
      cluster.hold('a', SET);
      expect(cluster.view.get('volume', 'a/data')?.users).toEqual([{ service: 'db', slot: 1 }]);
    },
  );

  test('fails when the primary is lost, so that a failover can follow', () => {
    const cluster = protectedDatabase();
    const transfer = cluster.drive(cluster.promote(), 'syncing');
    cluster.losePrimary();
    expect(cluster.drive(transfer)).toMatchObject({ phase: 'failed', error: 'host-a became unreachable' });
    expect(cluster.plan()?.set?.kind).toBe('failover');
  });
});

describe('the settings', () => {
  const nfs = { driver: { name: 'local', options: { type: 'ext4', device: '/dev/sdb' } } };

  test.each([
    ['no named local volume', withMounts('x', [])],
    ['global service', withMounts('x', [mount('vol')], { mode: { type: 'global' } })],
    ['driver options', withMounts('x', [mount('vol', { volume: nfs })])],
    ['another name on each node', withMounts('x', [mount('v-{{.Node.ID}}')])],
    ['add {{.Task.Slot}}', withMounts('x', [mount('vol')], { mode: { type: 'replicated', replicas: 2 } })],
  ])('are rejected with "%s"', (text, spec) => {
    const cluster = new VolumeCluster();
    expect(cluster.errorOf((tx) => createService(tx, { ...spec, labels: REPLICATED }, cluster))).toContain(
      text,
    );
  });

  test('keep a replicated database from being scaled to separate copies', () => {
    const cluster = protectedDatabase(REPLICATED);
    expect(cluster.errorOf((tx) => scaleService(tx, { service: 'db', replicas: 2 }))).toContain(
      'run one replica',
    );
  });

  test.each([
    [{}, REPLICATED, ['volume_conversion']],
    [{}, { 'skep.failover': 'automatic' }, ['volume_no_standby']],
    [REPLICATED, AUTOMATIC, ['volume_async']],
    [REPLICATED, { 'skep.standbys': '4' }, ['volume_few_nodes']],
    [REPLICATED, {}, ['volume_standbys_removed']],
  ])('warn about a change from %j to %j', (from, to, codes) => {
    const cluster = new SetCluster(from, { isConverted: false });
    const before = cluster.view.byName('service', 'db');
    cluster.label(to);
    const warnings = volumeWarnings(cluster.view, before, cluster.view.byName('service', 'db'));
    expect(warnings.map(({ code }) => code)).toEqual(codes);
  });
});
