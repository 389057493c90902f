import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import type * as Orchestrator from '@skep/orchestrator';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

/** The number of forecasts in each iteration of the event loop. Planning a service takes one. */
const forecasts = vi.hoisted(() => [0]);

vi.mock('@skep/orchestrator', async (importOriginal) => {
  const original = await importOriginal<typeof Orchestrator>();
  const forecastTasks: typeof original.forecastTasks = (...args) => {
    forecasts.push((forecasts.pop() ?? 0) + 1);
    return original.forecastTasks(...args);
  };
  return { ...original, forecastTasks };
});

let server: TestApiServer;

beforeAll(async () => {
  server = await TestApiServer.start(new FakeCluster().first);
});

afterAll(() => server.stop());

test('plans and deploys of a large stack handle few services per iteration of the event loop', async () => {
  let counter = setImmediate(function count() {
    if (forecasts.at(-1) !== 0) {
      forecasts.push(0);
    }
    counter = setImmediate(count);
  });
  onTestFinished(() => clearImmediate(counter));
  const params = { stack: 'large' };
  const others = Array.from({ length: 299 }, (_, index) => `  s${String(index)}: {image: a}\n`).join('');
  // The first deploy needs batches, and the second fits into one entry.
  for (const image of ['a', 'b']) {
    const source = `services:\n${others}  last: {image: ${image}}`;
    const { planId, actions } = await server.local().call('planStack', { params, body: { source } });
    const { plan } = await server.local().call('deployStack', { params, body: { source, planId } });
    expect(actions.filter(({ kind }) => kind === 'service')).toHaveLength(300);
    expect(plan.actions).toEqual(actions);
  }
  expect(Math.max(...forecasts)).toBe(64);
});
