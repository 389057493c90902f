import { expect, test } from 'vitest';

import type { StagedUpdateView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { fakeManager } from '../../testing/fake-manager.ts';

const CANARY: StagedUpdateView = {
  strategy: 'canary',
  specVersion: 2,
  weight: 10,
  target: 10,
  waitsFor: 'duration',
  sinceMs: 0,
  steps: [10, 50, 100],
  tasks: { ready: 1, desired: 1 },
  analysis: {
    remainingMs: 89_200,
    minRequests: 100,
    canary: { responses: 40, errors: 1, latencyP95Ms: 12 },
    lastGood: { responses: 0, errors: 0 },
  },
};

async function rollout(stage: object | null, flags = ''): Promise<string> {
  const { swarm } = await fakeManager({ 'GET /services/web/rollout': { stage } });
  return (await swarm(`service rollout ${flags}web`)).stdout;
}

test('rollout compares a canary with the last good revision', async () => {
  expect(await rollout(CANARY)).toBe(`Strategy:    canary (10%, 50%, 100%)
State:       canary at 10%
New tasks:   1/1 ready
Step needs:  1m 30s more, and 100 successful responses
Canary:      40 responses, 1 server error, p95 12 ms
Last good:   0 responses, 0 server errors
`);
  expect(JSON.parse(await rollout(CANARY, '--format json '))).toEqual({ stage: CANARY });
});

test('rollout names only what a step still needs', async () => {
  const needs = async (change: object, analysis: object): Promise<string | undefined> =>
    /Step needs: +(.*)/.exec(
      await rollout({ ...CANARY, ...change, analysis: { ...CANARY.analysis, ...analysis } }),
    )?.[1];
  const enough = { canary: { responses: 101, errors: 1 } };
  expect(await needs({}, enough)).toBe('1m 30s more');
  expect(await needs({ waitsFor: 'traffic' }, { remainingMs: 0 })).toBe('100 successful responses');
  expect(await needs({ waitsFor: 'traffic' }, { ...enough, remainingMs: 0 })).toBe(
    'results within the limits',
  );
  expect(await needs({ waitsFor: 'promotion' }, enough)).toBeUndefined();
  expect(await needs({ waitsFor: 'tasks', target: 100 }, {})).toBeUndefined();
});

test('rollout shows the test domain until the switch, and then how long the old tasks stay', async () => {
  const { analysis: _analysis, ...common } = CANARY;
  const stage = { ...common, strategy: 'blue-green', steps: [100], testDomain: 'next.example' };
  expect(await rollout({ ...stage, waitsFor: 'promotion' })).toMatch(
    /waiting for promotion\n.*\nTest domain: next\.example\n$/,
  );
  expect(await rollout({ ...stage, waitsFor: 'cleanup', keepUntilMs: Date.now() + 599_000 })).toMatch(
    /switched\n.*\nOld tasks: +kept for 9m.* more\n$/,
  );
  expect(await rollout(null)).toBe('web has no canary or blue-green update in progress\n');
});

test.each([
  ['promote', 'rollout/promote'],
  ['wake', 'wake'],
])('%s calls each service, and stops at an error', async (verb, path) => {
  const spec = { name: 'web', mode: { type: 'global' }, task: { container: { image: 'app' } } };
  const item = {
    id: 'w',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec,
    specVersion: 1,
    tasks: { running: 1, desired: 1 },
  };
  const { swarm, writes } = await fakeManager({
    [`POST /services/web/${path}`]: { rev: 1, item },
    [`POST /services/db/${path}`]: new SwarmError('failed_precondition', 'not possible'),
  });
  expect(await swarm(`service ${verb} --detach web db api`)).toEqual({
    exitCode: 6,
    stdout: 'web\n',
    stderr: 'error: not possible\n',
  });
  expect(writes).toEqual([`POST /services/web/${path}`, `POST /services/db/${path}`]);
});
