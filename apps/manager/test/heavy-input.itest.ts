import { monitorEventLoopDelay } from 'node:perf_hooks';

import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import { STACK_SOURCE_BYTES_MAX } from '@skep/contract';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const manager = new FakeCluster().first;
let server: TestApiServer;
let deployer: Record<string, string>;
let viewer: Record<string, string>;

beforeAll(async () => {
  server = await TestApiServer.start(manager);
  deployer = await server.bearer('deployer');
  viewer = await server.bearer('viewer');
});

afterAll(async () => {
  await server.stop();
});

const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => line(index)).join('\n');

/** A quarter of the limit. tests/integration/api.itest.ts tests the full size in a lab. */
const LENGTH = STACK_SOURCE_BYTES_MAX / 4;

const fillToLength = (line: (index: number) => string, head = ''): string => {
  const text = head + lines(20_000, line);
  return text.slice(0, text.lastIndexOf('\n', LENGTH));
};

const TEXTS: Readonly<Record<string, string>> = {
  'unknown keys': fillToLength((index) => `k${String(index)}: 1`),
  'faulty services': fillToLength((index) => `  s${String(index)}: {imag: a}`, 'services:\n'),
  'as many services as may be': `services:\n${lines(999, (i) => `  s${String(i)}: {image: a, ports: ["${String(i + 1000)}:80"]}`)}`,
  anchors: fillToLength((index) => `a${String(index)}: &a${String(index)} x`),
  'merged mappings': `x-a: &a\n${lines(900, (i) => `  k${String(i)}: a`)}\nservices:\n${lines(90, (i) => `  s${String(i)}: {<<: *a, image: a}`)}`,
};

test('ten concurrent expensive plans do not block other requests', async () => {
  const delay = monitorEventLoopDelay({ resolution: 10 });
  const names = Object.keys(TEXTS);
  let remaining = 2 * names.length;
  delay.enable();
  const plans = [...names, ...names].map(async (name) => {
    const body = { source: TEXTS[name] };
    const response = await server.request('POST', '/api/v1/stacks/heavy/plan', { headers: deployer, body });
    remaining -= 1;
    return { name, response };
  });
  let served = 0;
  while (remaining > 0) {
    const { status } = await server.request('GET', '/api/v1/services', { headers: viewer });
    expect(status).toBe(200);
    served += 1;
  }
  delay.disable();
  for (const { name, response } of await Promise.all(plans)) {
    // A blocker, the time limit and a full queue each give a message.
    expect([200, 413, 429], name).toContain(response.status);
    const { blockers = [], detail } = response.json as { blockers?: { message: string }[]; detail?: string };
    const isPlanned = name === 'as many services as may be' && response.status === 200;
    expect(blockers[0]?.message ?? detail ?? '', name).toMatch(isPlanned ? /^$/ : /\w+ \w+/);
    expect(blockers.length).toBeLessThanOrEqual(100);
  }
  expect(served).toBeGreaterThan(100);
  expect(delay.max / 1e6).toBeLessThan(2000);
}, 60_000);

test.each(['planStack', 'deployStack'] as const)(
  '%s requests that become ready together run in separate iterations of the event loop',
  async (operation) => {
    const stacks = ['one', 'two', 'three'];
    const images = Promise.withResolvers<undefined>();
    const settle = vi.spyOn(manager.images, 'settle').mockReturnValue(images.promise);
    const iterations: number[] = [];
    let iteration = 0;
    let counter = setImmediate(function count() {
      iteration += 1;
      counter = setImmediate(count);
    });
    // Each transaction resolves its one image.
    vi.spyOn(manager.images, 'pinned').mockImplementation((_tx, image) => {
      iterations.push(iteration);
      return image;
    });
    onTestFinished(() => {
      clearImmediate(counter);
      vi.restoreAllMocks();
    });
    const body = { source: 'services: {web: {image: a}}' };
    const responses = stacks.map((stack) => server.local().call(operation, { params: { stack }, body }));
    await expect.poll(() => settle.mock.calls.length).toBe(stacks.length);
    images.resolve(undefined);
    await Promise.all(responses);
    expect(new Set(iterations).size).toBe(stacks.length);
  },
);
