import { volumeIdOf, volumeOptionsDigest, type Mount, type ServiceSpec, type Volume } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { createService, removeService, updateService } from '../../features/services/service.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { aSpec } from '../../testing/test-store.ts';
import { volumeWarnings } from './warnings.ts';

let cluster: FakeCluster;

const setFailover = (volumeFailover: boolean): void =>
  void cluster.run((tx) => tx.patch('cluster', 'cluster', { volumeFailover }));

beforeEach(() => {
  cluster = new FakeCluster();
  setFailover(false);
  ['a', 'b'].forEach((id) => cluster.addNode(id));
});

const DATA: Mount = { type: 'volume', source: 'data', target: '/data' };
const withOptions = (options: Record<string, string>): Mount => ({
  ...DATA,
  volume: { driver: { name: 'local', options } },
});
const NFS = { type: 'nfs', device: ':/one' };
const replicas = (count: number) => ({ mode: { type: 'replicated', replicas: count } }) as const;

function db(mounts: Mount[], more: Partial<ServiceSpec> & { image?: string; on?: string } = {}): ServiceSpec {
  const { image = 'plain', on, ...rest } = more;
  const placement = on === undefined ? {} : { placement: { constraints: [`node.id == ${on}`] } };
  return aSpec('db', { task: { container: { image, mounts }, ...placement }, ...rest });
}

/** Creates or updates a service, and returns the warnings. */
function apply(spec: ServiceSpec) {
  return cluster.run((tx) => {
    const before = tx.byName('service', spec.name);
    const after =
      before === undefined
        ? createService(tx, spec, cluster)
        : updateService(tx, { service: before.id, spec });
    return volumeWarnings(tx, before, after);
  });
}
const codes = (spec: ServiceSpec): string[] => apply(spec).map(({ code }) => code.replace('volume_', ''));
const text = (spec: ServiceSpec): string =>
  apply(spec)
    .map(({ message }) => message)
    .join('\n');
const remove = (name: string): string[] =>
  cluster.run((tx) => volumeWarnings(tx, removeService(tx, name), undefined)).map(({ message }) => message);

function addCopy(nodeId: string, observed: Partial<Volume['observed']> = {}, isBound = true): void {
  cluster.run((tx) =>
    tx.create('volume', {
      id: volumeIdOf(nodeId, 'data'),
      name: 'data',
      nodeId,
      nodeName: `host-${nodeId}`,
      observed: { storage: 'local', copyId: nodeId, hasData: true, ...observed },
      users: isBound ? [{ service: 'db', slot: 1 }] : [],
    }),
  );
}

test('a database with a named volume is created and updated without a warning', () => {
  const mounts = [{ ...DATA, target: '/pg/data' }];
  expect(codes(db(mounts, { image: 'pg:1' }))).toEqual([]);
  cluster.settle();
  expect(codes(db(mounts, { image: 'pg:2' }))).toEqual([]);
});

test('start-first warns on each rollout, with and without the opt-out', () => {
  const update = { order: 'start-first' } as const;
  expect(codes(db([{ ...DATA, readOnly: true }], { update }))).toEqual([]);
  expect(codes(db([DATA], { update }))).toEqual(['stop_first']);
  expect(codes(db([DATA], { update, image: 'next' }))).toEqual(['stop_first']);
  expect(codes(db([DATA], { update, image: 'next' }))).toEqual([]);
  expect(codes(db([DATA], { update, labels: { 'skep.concurrent-writes': '' } }))).toEqual([
    'concurrent_writes',
  ]);
});

test('driver options are compared with the copy, or else with the previous spec', () => {
  apply(db([withOptions(NFS)]));
  expect(text(db([withOptions({ ...NFS, device: ':/two' })]))).toContain('on nodes that already have it');
  addCopy('a', { storage: 'network', optionsDigest: volumeOptionsDigest(NFS) }, false);
  expect(codes(db([withOptions(NFS)]))).toEqual([]);
  expect(text(db([withOptions({ ...NFS, o: 'ro' })]))).toContain('on host-a, so tasks are rejected');
  expect(text(db([DATA]))).toContain('keeps its previous driver options on host-a');
});

test.each<[Mount[], string]>([
  [[], 'is no longer mounted at /data'],
  [[{ ...DATA, source: 'other' }], 'is replaced by other at /data'],
  [[{ ...DATA, target: '/new' }], 'moves from /data to /new in the container'],
  [[{ ...DATA, volume: { subpath: 'v2' } }], 'changes its subpath from / to /v2'],
])('a changed mount names the node that keeps the data: %j', (mounts, change) => {
  apply(db([DATA]));
  addCopy('b');
  expect(text(db(mounts))).toContain(`db: volume data ${change}. Its data stays on host-b`);
});

test('an empty volume can be unmounted without a warning', () => {
  apply(db([DATA]));
  addCopy('b', { hasData: false });
  expect(codes(db([]))).toEqual([]);
});

test('removing the last service of a volume warns that the volume remains', () => {
  apply(db([DATA]));
  apply(db([DATA], { name: 'dump' }));
  addCopy('b');
  expect(remove('dump')).toEqual([]);
  expect(remove('db')).toEqual(['db: volume data stays on host-b; to delete it, run "swarm volume rm data"']);
});

test('a service with several tasks gets one warning with the number of copies', () => {
  expect(text(db([DATA], replicas(2)))).toContain('replicas on one node share one');
  expect(codes(db([DATA], replicas(3)))).toEqual([]);
  expect(codes(db([{ ...DATA, source: 'd{{.Task.Slot}}' }], replicas(3)))).toEqual(['per_slot']);
  expect(text(db([DATA], { name: 'agent', mode: { type: 'global' } }))).toContain('each node has its own');
  expect(codes(db([{ ...withOptions(NFS), source: 'nfs' }], { name: 'web', ...replicas(2) }))).toEqual([]);
});

test('warns that services with a shared volume run on one node, or have conflicting constraints', () => {
  apply(db([DATA], { on: 'a' }));
  expect(text(db([DATA], { name: 'dump' }))).toContain('db, dump share volume data, so they run on one node');
  expect(codes(db([DATA], { name: 'dump', on: 'b' }))).toEqual(['constraints']);
});

test('a missing external volume blocks the change that adds it, unless failover is enabled', () => {
  const external = (more = {}): ServiceSpec =>
    db([{ ...DATA, volume: {} }], { labels: { 'com.docker.stack.namespace': 's' }, on: 'a', ...more });
  expect(apply(external())).toMatchObject([{ code: 'volume_missing', isBlocker: true }]);
  expect(apply(external({ image: 'two' })).map(({ isBlocker }) => isBlocker)).toEqual([undefined]);
  setFailover(true);
  expect(text(external())).toContain('start with an empty one; run "docker volume create data"');
  addCopy('a');
  expect(codes(external({ image: 'two' }))).toEqual([]);
});

test.each([
  [false, 'has different copies on host-a, host-b;'],
  [true, 'has different copies on host-a, host-b, and the task uses the one on host-b;'],
])('several copies are listed (bound: %s)', (isBound, message) => {
  addCopy('a', {}, false);
  addCopy('b', {}, isBound);
  expect(text(db([DATA]))).toContain(message);
});

test('with failover enabled, a single copy is at risk unless constraints pin the service to it', () => {
  setFailover(true);
  addCopy('a');
  expect(codes(db([DATA]))).toEqual(['failover']);
  expect(codes(db([DATA], { on: 'a' }))).toEqual([]);
  expect(text(db([DATA], { on: 'b' }))).toContain('the constraints exclude host-a');
});

const bind = (source: string): Mount => ({ type: 'bind', source, target: '/data' });
const inStack = (name: string, mount: Mount, labels = {}): ServiceSpec =>
  db([mount], { name, labels: { 'com.docker.stack.namespace': name.split('_')[0]!, ...labels } });
const relative = (name: string, path: string): ServiceSpec =>
  inStack(name, bind(path), { 'skep.data-directories': path, 'skep.data-sources': `./data=${path}` });

function addShopCopy(name: string, hasData = true): void {
  const lineage = { dataId: 'd', clock: {}, epoch: 0, owner: { stack: 'shop', path: './data' } };
  const observed = { storage: 'local', copyId: 'c', hasData, lineage } as const;
  const users = [{ service: 'shop_db', slot: 1 }];
  cluster.run((tx) =>
    tx.create('volume', {
      id: volumeIdOf('a', name),
      name,
      nodeId: 'a',
      nodeName: 'host-a',
      observed,
      users,
    }),
  );
}

test('leaving a directory warns even if it was empty at its last report', () => {
  apply(relative('shop_db', '/a/data'));
  addShopCopy('/a/data', false);
  expect(text(inStack('shop_db', bind('/b/data')))).toContain(
    '/a/data is replaced by /b/data at /data. Its data',
  );
});

test('a host path without the label warns only when it is replaced', () => {
  expect(codes(inStack('shop_agent', bind('/var/run/docker.sock')))).toEqual([]);
  expect(codes(inStack('shop_db', bind('/a/data')))).toEqual([]);
  expect(codes(relative('shop_db', '/a/data'))).toEqual([]);
  expect(codes(inStack('shop_db', bind('/a/data')))).toEqual([]);
  cluster.settle();
  expect(text(inStack('shop_db', bind('/b/data')))).toMatch(/host path .a.data is replaced .* stays on /);
});

test.each([
  ['./data', 'is not an absolute path'],
  ['/srv/..', 'is the root directory'],
  ['/data', 'contains no source of a bind mount'],
])('the data directory %s is reported once', (path, problem) => {
  const labels = { 'skep.data-directories': path };
  expect(text(db([bind('/srv/data')], { labels }))).toContain(problem);
  expect(codes(db([bind('/srv/data')], { labels, image: 'next' }))).toEqual([]);
});

test.each(['/a', '/a/data', '/a/data/pg'])('a second stack that writes to %s gets a warning', (path) => {
  apply(relative('shop_db', '/a/data'));
  expect(text(inStack('test_db', bind(path)))).toContain('/a/data, a data directory of stack shop');
  expect(codes(inStack('test_dump', { ...bind(path), readOnly: true }))).toEqual([]);
});

test.each([DATA, bind('/a/data')])('a renamed service warns while the old one exists: $type', (mount) => {
  apply(inStack('shop_db', mount));
  cluster.settle();
  expect(text(inStack('shop_pg', mount))).toContain('run "swarm service rm shop_db"');
  remove('shop_db');
  expect(codes(inStack('shop_sql', mount))).not.toContain('second_writer');
});

test.each([
  ['shop_data', (name: string) => inStack(name, { ...DATA, source: 'store_data' })],
  ['/a/data', (name: string) => relative(name, '/b/data')],
])('a removed stack under a new name starts without %s', (name, specOf) => {
  addShopCopy(name);
  expect(codes(specOf('store_other'))).toEqual([]);
  expect(text(specOf('store_db'))).toContain(`the removed stack shop left in ${name} on host-a`);
});

test('a directory without an owner matches by its service and name', () => {
  addShopCopy('/a/data');
  cluster.run((tx) => tx.patch('volume', volumeIdOf('a', '/a/data'), { observed: undefined }));
  expect(codes(relative('other_db', '/b/logs'))).toEqual([]);
  expect(codes(relative('store_db', '/b/data'))).toEqual(['starts_empty']);
});
