import { exportStack } from '@skep/compose';
import { DATA_SOURCES_LABEL, directoryOwnerOf, volumeIdOf, type Volume } from '@skep/model';
import { scaleService } from '@skep/orchestrator/features/services/service';
import { removeStack } from '@skep/orchestrator/features/stacks/stack';
import { beforeEach, expect, test } from 'vitest';

import { exportInput } from './export-input.ts';
import { StackCluster } from './testing/stack-cluster.ts';

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
});

const service = (...sources: string[]) => ({
  image: 'db:1',
  volumes: sources.map((source, at) => source.replace(/(?=:ro$)|$/, `:/m${String(at)}`)),
});
const FILE = { services: { db: service('./data') } };
const at = (directory: string, file: object = FILE) => ({
  ...file,
  'x-skep': { data_directories: { './data': directory } },
});

function deploy(folder: string | undefined, file: object = FILE, texts: Record<string, string> = {}) {
  const files = Object.fromEntries(Object.entries(texts).map(([path, text]) => [path, btoa(text)]));
  const variables = folder === undefined ? {} : { STACK_FOLDER: folder, HOME: `${folder}/home` };
  return cluster.request({ source: JSON.stringify(file), variables, files });
}
const paths = (key = 'db') => cluster.service(key).spec.task.container.mounts?.map(({ source }) => source);

function addCopy(name: string, fields: Partial<Volume>): void {
  cluster.run((tx) =>
    tx.create('volume', { id: volumeIdOf('n1', name), name, nodeId: 'n1', nodeName: 'n1', ...fields }),
  );
}
function addOwned(name: string, stack = 'shop'): void {
  const lineage = { dataId: name, clock: {}, epoch: 0, owner: { stack, path: './data' } };
  addCopy(name, { observed: { storage: 'local', copyId: name, hasData: true, lineage } });
}
function dropSourcesLabel(): void {
  const { id, spec } = cluster.service('db');
  const { [DATA_SOURCES_LABEL]: _sources, ...labels } = spec.labels ?? {};
  cluster.run((tx) => tx.patch('service', id, { spec: { ...spec, labels } }));
}

test.each(['/b/app', undefined])(
  'a deploy from %s changes nothing, and names the directories',
  async (folder) => {
    const file = { services: { db: service('./data', '../up', '~/x', './data/pg:ro', './state.json') } };
    await deploy('/a/app', file);
    const { plan, warnings } = await deploy(folder, file, { 'state.json': '{}', 'data/pg/x': 'x' });
    expect(paths()).toEqual(['/a/app/data', '/a/up', '/a/app/home/x', '/a/app/data/pg', '/a/app/state.json']);
    expect(plan.actions.filter(({ op }) => op !== 'keep')).toEqual([]);
    expect(warnings?.join()).toContain('./data (/a/app/data');
  },
);

test('a renamed service finds the data through other spellings, parents and children', async () => {
  await deploy('/a', { services: { db: service('./data/pg') } });
  await deploy('/b', { services: { pg: service('./x/../data/pg/', './data:ro', './data/pg/wal', './new') } });
  expect(paths('pg')).toEqual(['/a/data/pg', '/a/data', '/a/data/pg/wal', '/b/new']);
});

test('included and extended files keep their own directories', async () => {
  const file = {
    include: ['one/c.yaml'],
    services: { web: { extends: { file: '../two/c.yaml', service: 'db' } } },
  };
  const texts = { 'one/c.yaml': JSON.stringify(FILE), '../two/c.yaml': JSON.stringify(FILE) };
  await deploy('/a/app', file, texts);
  await deploy('/b/app', file, texts);
  expect([paths(), paths('web')]).toEqual([['/a/app/one/data'], ['/a/two/data']]);
});

test('a mount that becomes read-only keeps its directory, unless the checkout has files to copy', async () => {
  const file = { services: { db: service('./data:ro') } };
  await deploy('/a');
  await deploy('/b', file);
  expect(directoryOwnerOf('/a/data', cluster.service('db').spec.labels)).toBeDefined();
  await deploy('/b', file, { 'data/site.conf': 'x' });
  expect(cluster.service('db').spec.task.container.configs).toHaveLength(1);
});

test('a stack of 0.3.0 gets its owner without an update, and keeps its drift', async () => {
  await deploy('/a');
  dropSourcesLabel();
  const before = cluster.run((tx) => scaleService(tx, { service: 'shop_db', replicas: 0 }));
  await deploy('/b');
  const { spec, specVersion } = cluster.service('db');
  expect([specVersion, spec.mode]).toEqual([before.specVersion, before.spec.mode]);
  expect(directoryOwnerOf('/a/data', spec.labels)).toEqual({ stack: 'shop', path: './data' });
  dropSourcesLabel();
  await deploy('/c');
  expect(paths()).toEqual(['/a/data']);
});

test('a renamed service of 0.3.0 keeps its directory', async () => {
  await deploy('/a');
  dropSourcesLabel();
  await deploy('/b', { services: { pg: service('./data') } });
  expect(paths('pg')).toEqual(['/a/data']);
});

test('absolute paths, as Docker sends them, match by service, target and name', async () => {
  await deploy(undefined, { services: { db: service('/a/data', '/a/old') } });
  await deploy('/b', { services: { db: service('./data', './new') } });
  expect(paths()).toEqual(['/a/data', '/b/new']);
});

test('an export keeps the relative path', async () => {
  await deploy('/a');
  await cluster.request({ source: exportStack(exportInput(cluster.store.view(), 'shop')) });
  await deploy('/b', { services: { pg: service('./data') } });
  expect(paths('pg')).toEqual(['/a/data']);
});

test('the binding of a removed service locates a directory without an owner', async () => {
  addCopy('/a/data', { users: [{ service: 'shop_db', slot: 1 }] });
  expect((await deploy('/b')).warnings?.join()).toContain('./data stays at /a/data on n1');
});

test('the owner on the node locates the data without a stack, and two directories need a choice', async () => {
  addOwned('/a/data');
  addOwned('/other/data', 'other');
  await deploy('/b');
  expect(paths()).toEqual(['/a/data']);
  await cluster.change((tx) => removeStack(tx, 'shop'));
  addOwned('/mnt/data');
  await expect(deploy('/a')).rejects.toThrow('several directories: /a/data, /mnt/data');
  await deploy('/a', at('/mnt/data'));
  expect(paths()).toEqual(['/mnt/data']);
});

test('a chosen directory outlasts its setting and a rollback', async () => {
  ['/a/data', '/mnt/db'].forEach((name, index) => addOwned(name, index === 0 ? 'shop' : 'other'));
  await deploy('/a');
  await deploy('/a', at('/mnt//db/'));
  await deploy('/a', at('${UNSET:-}'));
  const { warnings, plan } = await cluster.request({ revision: 1 });
  expect(paths()).toEqual(['/mnt/db']);
  expect(plan.impact.tasksRestarted).toBe(0);
  expect(warnings?.join()).toContain('stays at /mnt/db, although this revision used /a/data');
});

test.each([() => cluster.request({ rollback: true }), () => deploy('/b')])(
  'a failed change of directory can be undone (%#)',
  async (undo) => {
    addOwned('/a/data');
    await deploy('/a');
    addOwned('/typo');
    await deploy('/a', at('/typo', { services: { db: { ...service('./data'), image: 'crash:1' } } }));
    await undo();
    expect(paths()).toEqual(['/a/data']);
  },
);

test('a new directory needs an absolute location', async () => {
  for (const folder of [undefined, '', 'app']) {
    await expect(deploy(folder)).rejects.toThrow('STACK_FOLDER to an absolute directory');
  }
  await expect(deploy('/a', at('data'))).rejects.toThrow('"data" is not an absolute path');
  await deploy(undefined, at('${STACK_FOLDER:-/srv}/data'));
  expect(paths()).toEqual(['/srv/data']);
});
