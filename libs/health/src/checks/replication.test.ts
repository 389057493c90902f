import {
  DEFAULT_CLUSTER_SETTINGS,
  VolumeSetProblem,
  type Standby,
  type Volume,
  type VolumeSet,
} from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import { explainReason } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';
import { Store, type WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { DAY_MS } from '../time.ts';
import { checkReplication } from './replication.ts';
import { checkVolumes } from './volumes.ts';

const NOW_MS = Date.parse('2026-03-01T10:00:00Z');
const OBSERVED = { storage: 'local', copyId: 'c', hasData: true, setId: 'set00001' } as const;

interface Scene {
  readonly set?: Partial<VolumeSet>;
  readonly isPrimaryDown?: boolean;
  readonly labels?: Record<string, string>;
  readonly copy?: Partial<Volume>;
  readonly afterMs?: number;
}

const standby = (nodeId: string, state: Standby['state'], error?: string): Standby => ({
  nodeId,
  state,
  sinceMs: NOW_MS,
  ...(error && { error }),
});

const CLUSTER = {
  ...DEFAULT_CLUSTER_SETTINGS,
  id: 'cluster',
  spec: defaultClusterSpec(),
  ca: { certificatePem: '', keyPem: '', fingerprint: '' },
  joinTokens: { worker: 'w', manager: 'm' },
  addressPools: [],
  subnetPrefixLength: 24,
  dataPathPort: 4789,
  volumeFailover: false,
};

/** Service `db` has its volume `data` on node `a`, and a current standby on `b`. */
function create(tx: WriteTx, { set, isPrimaryDown, labels = {}, copy }: Scene): void {
  tx.create('cluster', CLUSTER);
  for (const id of ['a', 'b', 'c']) {
    const state = id === 'a' && isPrimaryDown === true ? 'down' : 'ready';
    tx.create('node', {
      id,
      spec: { name: id, role: 'worker', availability: 'active' },
      status: { state, addr: '' },
    });
  }
  const container = { image: 'db', mounts: [{ type: 'volume' as const, source: 'data', target: '/data' }] };
  const mode = { type: 'replicated', replicas: 1 } as const;
  tx.create('service', { id: 's', specVersion: 1, spec: { name: 'db', labels, task: { container }, mode } });
  const users = [{ service: 'db', slot: 1 }];
  tx.create('volume', { id: 'a/data', name: 'data', nodeId: 'a', nodeName: 'a', observed: OBSERVED, users });
  if (copy !== undefined) {
    tx.create('volume', {
      id: 'b/data',
      name: 'data',
      nodeId: 'b',
      nodeName: 'b',
      observed: OBSERVED,
      ...copy,
    });
  }
  tx.create('volumeSet', {
    ...{ id: OBSERVED.setId, volumes: ['data'], primaryId: 'a', term: 0, revision: 1, maxLagMs: 60_000 },
    ...{ standbysWanted: 1, standbys: [standby('b', 'current')] },
    ...set,
  });
}

/** Returns one line for each finding about the volume. */
function run(scene: Scene, check: typeof checkReplication = checkReplication): string[] {
  const { value } = new Store().plan(
    (tx) => {
      create(tx, scene);
      return check({ tx, nowMs: NOW_MS + (scene.afterMs ?? 0) });
    },
    { nowMs: NOW_MS },
  );
  return value.findings.map(({ severity, reason, alert }) => {
    const { headline, next, command = '' } = explainReason(reason, { texts: LANGUAGES.en, time: String });
    return `${severity}${alert === false ? ' silent' : ''} ${headline} ${next} ${command}`;
  });
}

const matching = (patterns: RegExp[]) => patterns.map((pattern): unknown => expect.stringMatching(pattern));

test.each(VolumeSetProblem.shape.code.options)('the problem %s is one finding with a remedy', (code) => {
  const problems = [{ code, detail: 'no btrfs', stateAtMs: NOW_MS }];
  expect(run({ set: { problems } })).toEqual(matching([/^(warning|error) [^{]*\bdata\b[^{]*$/]));
});

const SYNCING = { standbys: [standby('b', 'syncing')] };
const lastFailover = { atMs: NOW_MS, stateAtMs: NOW_MS - 4000, fromNode: 'b', toNode: 'a' };
const { setId: _, ...PLAIN } = OBSERVED;

test.each<[string, Scene, RegExp[]]>([
  ['a healthy set', {}, []],
  ['a set with only a size limit', { set: { standbysWanted: 0, standbys: [] } }, []],
  ['a first sync', { set: SYNCING }, [/^info .*first sync/]],
  ['a first sync that does not end', { set: SYNCING, afterMs: 3_600_000 }, [/^warning .*no current standby/]],
  [
    'a failing standby',
    { set: { standbys: [standby('b', 'syncing', 'disk full')] } },
    [/^warning .* on b .*disk full/],
  ],
  [
    'the only standby lagging',
    { set: { standbys: [standby('b', 'lagging')] } },
    [/^warning .*more than 1m.*no current standby/],
  ],
  [
    'one of two standbys unreachable',
    { set: { standbys: [standby('b', 'unreachable'), standby('c', 'current')] } },
    [/^warning silent .* on b is unreachable. Bring/],
  ],
  [
    'a lost primary',
    { isPrimaryDown: true, set: { standbys: [standby('b', 'lagging')] } },
    [/^error .*standby on b.*swarm volume promote data$/],
  ],
  [
    'a lost primary with automatic failover',
    { isPrimaryDown: true, labels: { 'skep.failover': 'automatic' } },
    [/^warning silent .*is failing over/],
  ],
  ['a recent failover', { set: { lastFailover } }, [/^info .*from b to a.*2026-03-01T09:59:56Z/]],
  ['an old failover', { set: { lastFailover }, afterMs: 2 * DAY_MS }, []],
  [
    'a diverged volume',
    { copy: { id: 'b/old', name: 'old', observed: { ...PLAIN, divergedFrom: 'data' } } },
    [/^info Volume old on b .*-v old:\/data:ro.*swarm volume rm old --node b$/],
  ],
])('reports %s', (_title, scene, expected) => {
  expect(run(scene)).toEqual(matching(expected));
});

test.each<[string, Scene, RegExp[]]>([
  ['does not count a standby as a backup', {}, [/A standby is not a backup/]],
  ['does not point to a backup while a standby is usable', { isPrimaryDown: true }, []],
  [
    'reports a lost primary without a standby',
    { isPrimaryDown: true, set: SYNCING },
    [/^error .*is unavailable/],
  ],
  [
    'does not suggest removing the copy of a former primary',
    { copy: { stale: { reason: 'moved', sinceMs: 1 } } },
    [/not a backup/],
  ],
])('the check of volumes %s', (_title, scene, expected) => {
  expect(run(scene, checkVolumes)).toEqual(matching(expected));
});

test.each([
  ['automatic', 0, [/^warning db .*fail over.* data on a\b.*skep\.standbys/]],
  ['automatic', 1, []],
  ['manual', 0, []],
])('%s failover with %i standbys', (failover, standbysWanted, expected) => {
  const set = standbysWanted === 0 ? { standbysWanted, standbys: [] } : {};
  expect(run({ set, labels: { 'skep.failover': failover } })).toEqual(matching(expected));
});

test('a host path that binds a slot is reported if it prevents an automatic failover', () => {
  const { value } = new Store().plan(
    (tx) => {
      create(tx, { labels: { 'skep.failover': 'automatic' } });
      const { spec } = tx.get('service', 's') ?? expect.unreachable('no service');
      const container = {
        image: 'db',
        mounts: [{ type: 'bind' as const, source: '/srv/pg', target: '/pg' }],
      };
      const foundData = { volumes: [], paths: ['/srv/pg'] };
      tx.patch('service', 's', { spec: { ...spec, task: { container } }, foundData });
      const users = [{ service: 'db', slot: 1 }];
      tx.create('volume', {
        id: 'a//srv/pg',
        name: '/srv/pg',
        nodeId: 'a',
        nodeName: 'a',
        observed: PLAIN,
        users,
      });
      return checkReplication({ tx, nowMs: NOW_MS });
    },
    { nowMs: NOW_MS },
  );
  expect(value.findings.map(({ reason }) => reason)).toEqual([
    { code: 'replication.failoverBlocked', params: { self: 'db', volume: '/srv/pg', node: 'a' } },
  ]);
});
