import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';
import { fakeManager } from '../../testing/fake-manager.ts';
import { resolveRevision } from './revisions.ts';

const revisions = [
  { number: 3, revision: 90 },
  { number: 2, revision: 57 },
  { number: 1, revision: 3 },
];

test('resolves a revision by its number or its ID', () => {
  expect([1, 2, 57, 90].map((requested) => resolveRevision(revisions, requested))).toEqual([3, 57, 57, 90]);
});

test('passes an unknown revision through, and accepts revisions without numbers', () => {
  expect(resolveRevision(revisions, 4)).toBe(4);
  expect(resolveRevision([{ revision: 57 }], 57)).toBe(57);
});

test('rejects a number that is also the ID of another revision, and shows both alternatives', () => {
  expect(() => resolveRevision(revisions, 3)).toThrow('use 90 for revision number 3, or 1 for revision ID 3');
});

test('history and rollback use the cluster state without the history database', async () => {
  const spec = (image: string) => ({ name: 'web', mode: { type: 'global' }, task: { container: { image } } });
  const item = {
    id: 'w',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    tasks: { running: 1, desired: 1 },
    spec: spec('v3'),
    specVersion: 30,
    previousSpec: spec('v2'),
    previousSpecVersion: 20,
    lastGood: { spec: spec('v1'), specVersion: 10 },
  };
  const { swarm, writes } = await fakeManager({
    'GET /services/web/revisions': new SwarmError('unavailable', 'the history database is off'),
    'GET /services/web': item,
    'GET /deployments': { items: [], rev: 1 },
  });
  const { stdout, stderr } = await swarm('service history web');
  expect(stdout).toMatch(/30 +v3 +current\n20 +v2 +previous\n10 +v1 +good/);
  expect(stderr).toContain('the history database is off');
  await swarm('service rollback --revision 10 web');
  expect(writes.join()).toContain('"revision":10');
});
