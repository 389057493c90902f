import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';

import { SAMPLE_CLUSTER, sampleEndpoint } from '../testing/sample-cluster.ts';
import { ClusterStore } from './cluster-store.ts';
import { ServiceDirectory } from './service-directory.ts';
import { completeUpdate, type ClusterUpdate } from './state.ts';

const FIRST = completeUpdate(SAMPLE_CLUSTER);
const ADDED = sampleEndpoint('t4', 'n2', 'front', '10.0.1.14');

function openStore() {
  const root = mkdtempSync(join(tmpdir(), 'skep-cluster-store-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const open = () => new ClusterStore(root, pino({ level: 'silent' }));
  const store = open();
  const current = {
    cluster: FIRST.topology,
    directory: new ServiceDirectory(),
    nodeIndexes: new Map([['n2', 1]]),
  };
  const apply = (change: Partial<ClusterUpdate>) => {
    const update = {
      topology: current.cluster,
      isComplete: false,
      services: new Map(),
      endpoints: new Map(),
      ...change,
    };
    current.cluster = update.topology;
    current.directory.apply(update);
    store.save(current, update);
  };
  apply(FIRST);
  const savedTasks = () => [
    ...new Set([...(open().read()?.update?.endpoints.values() ?? [])].flatMap((one) => one?.taskId ?? [])),
  ];
  return {
    store,
    current,
    apply,
    open,
    savedTasks,
    snapshot: join(root, 'cluster.json'),
    journal: join(root, 'cluster.journal'),
  };
}

test('a change survives a crash, and does not rewrite the snapshot', () => {
  const { apply, open, savedTasks, snapshot } = openStore();
  const before = readFileSync(snapshot, 'utf8');
  apply({
    endpoints: new Map([
      [ADDED.id, ADDED],
      ['t3/front', undefined],
    ]),
  });
  apply({ topology: { ...FIRST.topology, peers: [] } });
  expect(readFileSync(snapshot, 'utf8')).toBe(before);
  expect(savedTasks()).toEqual(['t1', 't2', 't4']);
  expect(open().read()).toMatchObject({ nodeIndexes: { n2: 1 }, update: { topology: { peers: [] } } });
});

test('ignores a partial last line, and the journal of another snapshot', () => {
  const { apply, savedTasks, snapshot, journal } = openStore();
  apply({ endpoints: new Map([[ADDED.id, ADDED]]) });
  appendFileSync(journal, '{"services":[],"endpo');
  expect(savedTasks()).toEqual(['t1', 't2', 't3', 't4']);
  writeFileSync(snapshot, readFileSync(snapshot, 'utf8').replaceAll('t3', 't5'));
  expect(savedTasks()).toEqual(['t1', 't2', 't5']);
});

test('the journal is compacted', () => {
  const { apply, savedTasks, journal } = openStore();
  for (let count = 0; count < 30; count += 1) {
    apply({
      endpoints: new Map([
        [ADDED.id, { ...ADDED, aliases: Array.from({ length: 400 }, () => 'a'.repeat(250)) }],
      ]),
    });
  }
  apply({ endpoints: new Map([[ADDED.id, undefined]]) });
  expect(statSync(journal).size).toBeLessThan(1_200_000);
  expect(savedTasks()).toEqual(['t1', 't2', 't3']);
});

test('leaving the cluster removes the state', () => {
  const { store, current, apply, open } = openStore();
  apply({ endpoints: new Map([[ADDED.id, ADDED]]) });
  store.save({ ...current, cluster: undefined });
  expect(open().read()).toEqual({ nodeIndexes: { n2: 1 }, update: undefined });
});
