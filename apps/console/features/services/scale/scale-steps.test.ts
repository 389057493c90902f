import { expect, test } from 'vitest';

import type { ScaleChange } from './scale-change.ts';
import { ScaleSteps } from './scale-steps.ts';

/** Sets up a service `web`. The test controls the manager's response and the end of the debounce. */
function setUp(replicas: number) {
  const web = { name: 'web', replicas, version: 1 };
  const sent: ScaleChange[] = [];
  let pause: (() => void) | undefined;
  let response: { readonly resolve: () => void; readonly reject: (error: Error) => void } | undefined;
  const steps = new ScaleSteps({
    stateOf: (id) => (id === 'w' ? { ...web } : undefined),
    send: (change) => {
      sent.push(change);
      return new Promise<void>((resolve, reject) => {
        response = { resolve, reject };
      });
    },
    wait: (done) => {
      pause = done;
      return () => {
        pause = undefined;
      };
    },
  });
  return {
    steps,
    web,
    sent,
    endPause: () => {
      const done = pause;
      pause = undefined;
      done?.();
    },
    apply: async () => {
      Object.assign(web, { replicas: sent.at(-1)?.after, version: web.version + 1 });
      response?.resolve();
      await Promise.resolve();
      await Promise.resolve();
    },
    refuse: async (error: Error) => {
      response?.reject(error);
      await Promise.resolve();
      await Promise.resolve();
    },
  };
}

test('merges consecutive steps into one change and shows it until it is applied', async () => {
  const { steps, sent, endPause, apply } = setUp(10);
  steps.step('w', 1);
  steps.step('w', 1);
  steps.step('w', 1);
  expect(steps.targetOf('w')).toBe(13);
  expect(sent).toEqual([]);
  endPause();
  expect(sent).toEqual([{ id: 'w', name: 'web', before: 10, after: 13, version: 1 }]);
  expect(steps.targetOf('w')).toBe(13);
  await apply();
  expect(steps.of('w')).toBeUndefined();
});

test('steps during a request become the next change', async () => {
  const { steps, sent, endPause, apply } = setUp(10);
  steps.step('w', 1);
  endPause();
  steps.step('w', 1);
  endPause();
  expect(sent).toHaveLength(1);
  await apply();
  expect(steps.targetOf('w')).toBe(12);
  endPause();
  expect(sent[1]).toEqual({ id: 'w', name: 'web', before: 11, after: 12, version: 2 });
});

test('a large change waits for confirmation and accepts further steps', () => {
  const { steps, sent, endPause } = setUp(2);
  const before = steps.notices;
  steps.step('w', 1);
  expect(steps.notices).toBe(before);
  steps.step('w', 1);
  endPause();
  expect([...steps.notices]).toEqual(['w']);
  steps.step('w', 1);
  expect(steps.of('w')).toEqual({ before: 2, target: 5, phase: 'confirming' });
  expect(sent).toEqual([]);
  steps.confirm('w');
  expect(sent).toEqual([{ id: 'w', name: 'web', before: 2, after: 5, version: 1 }]);
  expect([...steps.notices]).toEqual([]);
});

test('stepping back to the original count cancels the confirmation', () => {
  const { steps, endPause } = setUp(1);
  steps.step('w', -1);
  endPause();
  expect(steps.notices.has('w')).toBe(true);
  steps.step('w', 1);
  expect(steps.of('w')).toBeUndefined();
  expect(steps.notices.has('w')).toBe(false);
});

test('reports a failure, and the next step starts from the current count', async () => {
  const { steps, endPause, refuse } = setUp(10);
  const error = new Error('no majority');
  steps.step('w', 1);
  endPause();
  await refuse(error);
  expect(steps.of('w')).toMatchObject({ phase: 'failed', error });
  expect(steps.targetOf('w')).toBeUndefined();
  steps.step('w', 1);
  expect(steps.of('w')).toEqual({ before: 10, target: 11, phase: 'collecting' });
});

test('reports a conflict instead of overwriting a concurrent scale', () => {
  const { steps, web, sent, endPause } = setUp(10);
  steps.step('w', 1);
  web.replicas = 20;
  endPause();
  expect(sent).toEqual([]);
  expect(steps.of('w')?.phase).toBe('failed');
  expect(steps.of('w')?.error).toHaveProperty('problem.code', 'version_conflict');
});
