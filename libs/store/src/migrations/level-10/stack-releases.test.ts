import { expect, test } from 'vitest';

import { STACK_LABEL } from '@skep/model';

import { aService } from '../../testing/objects.ts';
import { migrate, oldStore } from '../../testing/previous-release.ts';

const META = { version: 1, createdAtMs: 0, updatedAtMs: 0 };
const STACK = { ...META, id: 'k', name: 'shop', revision: 4, deployedBy: 'ada' };
const good = (revision: number) => ({ revision, services: [], objectIds: [], volumes: [] });
const deployment = (revision: number, fields: object) => ({
  ...META,
  id: `d${String(revision)}`,
  kind: 'stack',
  name: 'shop',
  targetId: 'k',
  sequence: revision * 10,
  revision,
  trigger: 'manual',
  by: 'user:ada',
  via: 'api',
  counts: {},
  phases: [],
  changes: [],
  log: [],
  ...fields,
});

test('the lists of a stack become states, with the results of its deployments', () => {
  const store = oldStore({
    stack: [{ ...STACK, releases: { good: [good(2)], unproven: [3], deferredIds: ['old'] } }],
    deployment: [
      deployment(3, { state: 'rolledBack' }),
      deployment(4, { state: 'inProgress', trigger: 'rollback' }),
    ],
  });
  const read = () => store.view().get('stack', 'k')?.releases;
  expect(read()?.history.map(({ state }) => state)).toEqual(['candidate', 'candidate', 'good']);
  migrate(store);
  expect(read()).toEqual({
    good: [good(2)],
    deferredIds: ['old'],
    history: [
      { revision: 4, state: 'candidate', specVersion: 40, isRollback: true },
      { revision: 3, state: 'failed', specVersion: 30, isUnproven: true },
      { revision: 2, state: 'good', specVersion: 0 },
    ],
  });
});

test.each([
  ['completed', 'good'],
  ['paused', 'candidate'],
])('a stack without a record whose update is %s has a %s release', (state, expected) => {
  const web = aService('web');
  const spec = { ...web.spec, labels: { [STACK_LABEL]: 'shop' } };
  const store = oldStore({
    stack: [STACK],
    service: [{ ...web, spec, updateStatus: { state, startedAtMs: 0, message: '' } }],
  });
  migrate(store);
  expect(store.view().get('stack', 'k')?.releases).toMatchObject({
    good: [good(3)],
    history: [{ revision: 4, state: expected }, { revision: 3 }],
  });
});
