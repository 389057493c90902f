import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { listVolumes } from './archive-catalog.ts';
import { ArchiveFixture } from './testing/archive-fixture.ts';
import { treeOf } from './testing/fake-node.ts';

function withVolumes(...names: string[]): ArchiveFixture {
  const fixture = new ArchiveFixture();
  for (const name of names) {
    fixture.node.volumes.set(name, treeOf({}));
  }
  return fixture;
}

function addTask(fixture: ArchiveFixture, labels: Record<string, string>): { taskId: string } {
  fixture.put('service', { id: 's1', spec: { labels } });
  fixture.put('task', { id: 't1', serviceId: 's1' });
  return { taskId: 't1' };
}

test('skips anonymous, network, stale and disposable volumes, but saves a disposable one by name', async () => {
  const fixture = withVolumes('anonymous', 'cache', 'data', 'moved', 'nfs', 'replaced', 'scratch');
  const { node } = fixture;
  node.details.set('anonymous', { isAnonymous: true });
  node.details.set('nfs', { mountedFrom: 'nfs :/share' });
  node.details.set('cache', { labels: { 'skep.disposable': 'true' } });
  node.addContainer('c1', ['scratch'], addTask(fixture, { 'skep.disposable': 'true' }));
  for (const reason of ['moved', 'replaced']) {
    fixture.put('volume', { id: `n1/${reason}`, stale: { reason } });
  }
  expect(await fixture.save(1)).toMatchObject({
    volumes: [{ name: 'data' }],
    skippedVolumes: [{ name: 'nfs', mountedFrom: 'nfs :/share' }],
  });
  expect((await fixture.save(2, ['cache', 'nfs', 'typo'])).volumes).toMatchObject([
    { node: 'h1', name: 'cache', sizeBytes: 0 },
    { node: '', name: 'nfs', error: 'it is mounted from nfs :/share; back it up there' },
    { node: '', name: 'typo', error: 'no node has a local volume with this name' },
  ]);
});

test('skips the volumes of previews', async () => {
  const fixture = withVolumes('previews--shop-pr-1_data', 'previews--tools_data');
  fixture.put('preview', { id: 'previews--shop-pr-1', isAdmitted: true });
  expect((await fixture.save(1)).volumes).toMatchObject([{ name: 'previews--tools_data' }]);
});

test('volumes that share running containers form one snapshot with their hooks', async () => {
  const fixture = withVolumes('aa', 'bb', 'cc', 'dd');
  const { node } = fixture;
  const task = addTask(fixture, { 'skep.backup.before': 'dump', 'skep.backup.after': 'overridden' });
  node.addContainer('c1', ['aa', 'cc'], { ...task, labels: { 'skep.backup.after': '["clean"]' } });
  node.addContainer('c2', ['cc', 'dd'], { labels: { 'skep.backup.freeze-timeout': '5m' } });
  node.addContainer('c3', ['aa', 'bb'], { state: 'exited', labels: { 'skep.backup.before': 'never' } });
  await fixture.save(1);
  const kind = 'snapshotVolumes';
  const hooks = [
    { container: 'c1', before: ['/bin/sh', '-c', 'dump'], after: ['clean'], timeoutMs: 3_600_000 },
  ];
  expect(node.requests.filter((request) => request.kind === kind)).toEqual([
    { kind, volumes: ['aa', 'cc', 'dd'], hooks, freezeTimeoutMs: 300_000 },
    { kind, volumes: ['bb'], hooks: [], freezeTimeoutMs: 60_000 },
  ]);
});

test('an invalid label fails its volume only', async () => {
  const fixture = withVolumes('bad', 'good');
  fixture.node.addContainer('db', ['bad'], { labels: { 'skep.backup.timeout': 'soon' } });
  const [bad, good] = (await fixture.save(1)).volumes;
  expect(bad?.error).toContain('container db: label skep.backup.timeout');
  expect(good).toMatchObject({ sizeBytes: 0 });
});

test('a failed hook is reported as hookError', async () => {
  const fixture = withVolumes('data');
  const error = 'backup hook "dump" in container db exited with code 1';
  fixture.node.tamper = () => {
    throw new SwarmError('failed_precondition', error, { details: { reason: 'hook_failed' } });
  };
  expect(await fixture.save(1)).toEqual({
    volumes: [{ node: 'h1', name: 'data', error, errorCode: 'hook_failed' }],
    hookError: error,
  });
});

test('a node that is down reports its known volumes, and a ready node keeps a shared name', async () => {
  const fixture = withVolumes('data');
  fixture.addNode('n2', 'h1', { state: 'down' });
  fixture.addNode('n3', 'h3', { state: 'down' });
  for (const [name, storage] of Object.entries({ db: 'local', nfs: 'network', '/srv/data': 'local' })) {
    fixture.put('volume', { id: `n2/${name}`, nodeId: 'n2', name, observed: { storage } });
  }
  expect((await fixture.save(1)).volumes).toMatchObject([
    { node: 'h1', name: 'data', sizeBytes: 0 },
    { node: 'h3', name: '', error: 'h3 is down' },
    { node: 'n2', name: 'db', error: 'h1 is down' },
  ]);
});

/** The stack `shop` has one task with `/srv/data` and `db`. */
function withStack(): ArchiveFixture {
  const fixture = new ArchiveFixture();
  const node = fixture.addNode('n1', 'h1');
  for (const name of ['/srv/data', '/srv/unbound', 'db', 'other']) {
    node.volumes.set(name, treeOf({}));
  }
  const spec = (digest: string) => ({
    name: 'app',
    labels: { 'com.docker.stack.namespace': 'shop', 'skep.deployed': digest },
  });
  fixture.put('service', {
    id: 'app',
    spec: spec('new'),
    specVersion: 2,
    lastGood: { spec: spec('old'), specVersion: 1 },
  });
  const good = [{ revision: 4, services: [{ name: 'app', fileDigest: 'old' }] }];
  fixture.put('stack', {
    id: 'shop',
    revision: 5,
    releases: { good, history: [{ revision: 5, state: 'candidate', specVersion: 0, isUnproven: true }] },
  });
  bind(fixture, '/srv/data');
  bind(fixture, 'db');
  return fixture;
}

function bind(fixture: ArchiveFixture, name: string, fields: object = {}): void {
  fixture.put('volume', {
    id: `n1/${name}`,
    nodeId: 'n1',
    name,
    users: [{ service: 'app', slot: 1 }],
    ...fields,
  });
}

test('a scope includes bound directories and the other volumes of a task', async () => {
  const fixture = withStack();
  const names = async (...args: Parameters<ArchiveFixture['save']>): Promise<string[]> =>
    (await fixture.save(...args)).volumes.map(({ name, error }) => error ?? name);
  expect(await names(1, ['db'])).toEqual(['/srv/data', 'db']);
  expect(await names(2, 'all', { stack: 'shop' })).toEqual(['/srv/data', 'db']);
  expect(await names(3, 'all', { exceptStacks: ['shop'] })).toEqual(['other']);
  expect(await names(4, ['db'], { exceptStacks: ['shop'] })).toEqual([]);
});

test('records the revision of the running task, not the newest one', async () => {
  const fixture = withStack();
  for (const [specVersion, revision] of [
    [1, 4],
    [2, 5],
  ] as const) {
    fixture.put('task', { id: 't1', nodeId: 'n1', slot: 1, specVersion, status: { state: 'running' } });
    expect((await fixture.save(revision, ['db'])).volumes[0]).toMatchObject({ stack: 'shop', revision });
  }
});

test.each([
  [{ observed: { missing: 'empty' } }, /data is missing/],
  [{ outdatedBy: { a: 2 } }, /outdated/],
])('reports bound copies with %j as not saved', async (fields, error) => {
  const fixture = withStack();
  bind(fixture, '/srv/data', fields);
  bind(fixture, 'db', fields);
  const { volumes } = await fixture.save(1, 'all', { stack: 'shop' });
  expect(volumes.map((each) => each.error)).toEqual([
    expect.stringMatching(error),
    expect.stringMatching(error),
  ]);
  expect(fixture.storage.files.size).toBe(0);
});

test('a head has the clock', async () => {
  const fixture = withVolumes('data');
  const clock = { a: 3 };
  fixture.node.tamper = (records) =>
    records.map((each) =>
      each.type === 'summary' ? { ...each, summary: { ...each.summary, clock } } : each,
    );
  await fixture.save(1);
  expect((await listVolumes(fixture.archive.files)).map((copy) => copy.clock)).toEqual([clock]);
});
