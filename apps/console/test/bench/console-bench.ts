import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { chromium, type Browser, type CDPSession, type Page } from '@playwright/test';

import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';

import { OUT, signIn, waitUntilLive } from '../browser/fixture.ts';
import { startFakeManager, type FakeManager } from '../fake-manager/server.ts';
import { interactionP95, readVitals, trackVitals } from './web-vitals.ts';

/** Measures the web vitals of the built console with 100 services and 1,000 tasks, in Chromium without a GPU. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly only: readonly (keyof typeof PAGES)[];
  readonly rounds: number;
  readonly peer?: string;
  readonly slow: boolean;
};

const PAGES = {
  overview: { path: '/', hasFilter: false },
  services: { path: '/services', hasFilter: true },
  map: { path: '/map', hasFilter: true },
  service: { path: '/service?name=app001_web', hasFilter: false },
  stack: { path: '/stack?name=shop', hasFilter: false },
} as const;

/** The scenario has no stack. */
const STACK = `services:
  web: { image: nginx }
  api: { image: nginx }
  cache: { image: redis }
`;

const METRICS = [
  { key: 'coldMs', name: 'LCP, cold cache', unit: 'ms', goal: '900 ms', slowGoal: '2200 ms' },
  { key: 'warmMs', name: 'LCP, warm cache', unit: 'ms', goal: '500 ms' },
  { key: 'dataMs', name: 'from the open socket to LCP, cold cache', unit: 'ms', goal: '300 ms' },
  { key: 'inpMs', name: 'INP p95, typing in the filter', unit: 'ms', goal: '100 ms', slowGoal: '200 ms' },
  { key: 'clsPercent', name: 'CLS × 100', unit: '%', goal: '2 %' },
  { key: 'heapMb', name: 'JavaScript heap', unit: 'MB', goal: '120 MB' },
  { key: 'idlePercent', name: 'idle CPU of the renderer', unit: '%', goal: '2 %' },
] as const;

type Sample = Partial<Record<(typeof METRICS)[number]['key'], number>>;

/** Time for lazily loaded panels, which can contain the largest element. */
const SETTLE_MS = flags.slow ? 4_000 : 1_500;
const IDLE_MS = 5_000;
/** The "Fast 4G" preset of Chromium's developer tools, in milliseconds and bytes per second. */
const FAST_4G = { offline: false, latency: 165, downloadThroughput: 1_012_500, uploadThroughput: 168_750 };
const DELTA_INTERVAL_MS = 50;
const KEY_INTERVAL_MS = 120;
/** Narrows the list to ten services and widens it again, four times. */
const KEYS = Array.from({ length: 4 }, () => [
  ...'a p p 0 1'.split(' '),
  ...Array.from({ length: 5 }, () => 'Backspace'),
]).flat();

/** Makes one task after the other `starting`, 20 per second. The returned function stops and reverts the changes. */
function startDeltas({ world }: FakeManager): () => void {
  const tasks = world.view.list('task');
  let count = 0;
  const timer = setInterval(() => {
    const task = tasks[count];
    count += 1;
    if (task !== undefined) {
      const { id, status } = task;
      world.changeInBatches((tx) => {
        tx.patch('task', id, {
          status: { ...status, container: { ...status.container, health: 'starting' } },
        });
      });
    }
  }, DELTA_INTERVAL_MS);
  return () => {
    clearInterval(timer);
    for (const { id, status } of tasks.slice(0, count)) {
      world.changeInBatches((tx) => {
        tx.patch('task', id, { status });
      });
    }
  };
}

async function measureTyping(page: Page, manager: FakeManager): Promise<number> {
  await page.getByRole('searchbox').focus();
  const stopDeltas = startDeltas(manager);
  try {
    for (const key of KEYS) {
      await page.keyboard.press(key);
      await sleep(KEY_INTERVAL_MS);
    }
    // The browser reports an interaction after its frame.
    await sleep(SETTLE_MS);
    return interactionP95(await readVitals(page), KEYS.length);
  } finally {
    stopDeltas();
  }
}

async function measureIdle(session: CDPSession): Promise<number> {
  await session.send('Performance.enable');
  const cpuSeconds = async () => {
    const { metrics } = await session.send('Performance.getMetrics');
    return metrics.find(({ name }) => name === 'ProcessTime')?.value ?? Number.NaN;
  };
  const start = await cpuSeconds();
  await sleep(IDLE_MS);
  return (100 * ((await cpuSeconds()) - start)) / (IDLE_MS / 1_000);
}

async function measure(browser: Browser, manager: FakeManager, name: keyof typeof PAGES): Promise<Sample> {
  const { path, hasFilter } = PAGES[name];
  // A service that recovers from the previous round moves its row, which is not a shift of the loading page.
  const findings = async () => (await manager.admin.call('listFindings', {})).items;
  while ((await findings()).some(({ subject }) => subject.kind === 'service')) {
    await sleep(KEY_INTERVAL_MS);
  }
  const context = await browser.newContext({ baseURL: manager.url, viewport: { width: 1440, height: 900 } });
  await signIn(context, manager);
  const page = await context.newPage();
  await trackVitals(page);
  const session = await context.newCDPSession(page);
  if (flags.slow) {
    await session.send('Network.enable');
    await session.send('Network.emulateNetworkConditions', FAST_4G);
    await session.send('Emulation.setCPUThrottlingRate', { rate: 4 });
  }
  const load = async () => {
    // Playwright's locators run on the main thread of the page, so they must not poll while it loads.
    await page.goto(path, { waitUntil: 'commit' });
    await sleep(SETTLE_MS);
    await waitUntilLive(page);
    await sleep(SETTLE_MS);
    return readVitals(page);
  };
  const cold = await load();
  const warm = await load();
  // The emulation of a slow CPU keeps the renderer busy.
  const idle = flags.slow ? {} : { idlePercent: await measureIdle(session) };
  const typing = hasFilter ? { inpMs: await measureTyping(page, manager) } : {};
  await session.send('HeapProfiler.collectGarbage');
  const { usedSize } = await session.send('Runtime.getHeapUsage');
  await context.close();
  return {
    coldMs: cold.lcpMs,
    warmMs: warm.lcpMs,
    dataMs: cold.lcpMs - cold.socketOpenMs,
    clsPercent: 100 * Math.max(cold.cls, warm.cls),
    heapMb: usedSize / 1e6,
    ...idle,
    ...typing,
  };
}

/** The builds alternate, so that a change in the machine's load affects both. */
async function measurePage(
  browser: Browser,
  managers: readonly FakeManager[],
  name: keyof typeof PAGES,
): Promise<BenchFigure[]> {
  const builds = managers.map((manager) => ({ manager, samples: [] as Sample[] }));
  for (let round = 1; round <= flags.rounds; round += 1) {
    process.stderr.write(`${name}: round ${String(round)} of ${String(flags.rounds)}\n`);
    for (const { manager, samples } of builds) {
      samples.push(await measure(browser, manager, name));
    }
  }
  return METRICS.flatMap(({ key, name: metric, unit, ...goals }) => {
    const goal = flags.slow ? ('slowGoal' in goals ? goals.slowGoal : '') : goals.goal;
    const [value, peer] = builds.map(({ samples }) => {
      const values = samples.flatMap((sample) => sample[key] ?? []);
      return values.length === 0 ? undefined : median(values);
    });
    // A ratio to zero is meaningless.
    const compared = peer === undefined || value === 0 ? {} : { peer: { name: 'other build', value: peer } };
    return value === undefined
      ? []
      : [{ work: `console, ${name}: ${metric}`, unit, value, goal, ...compared }];
  });
}

const managers: FakeManager[] = [];
const browser = await chromium.launch({
  executablePath: '/usr/bin/chromium-headless-shell',
  args: ['--no-sandbox', '--disable-gpu'],
});
try {
  for (const root of flags.peer === undefined ? [OUT] : [OUT, resolve(flags.peer)]) {
    const manager = await startFakeManager({ scenario: 'big', hasPast: false, root, port: 0 });
    managers.push(manager);
    await manager.admin.call('deployStack', { params: { stack: 'shop' }, body: { source: STACK } });
  }
  const table: BenchFigure[] = [];
  for (const name of flags.only) {
    table.push(...(await measurePage(browser, managers, name)));
  }
  process.stdout.write(`${flags.json ? JSON.stringify({ table }) : figureTable(table)}\n`);
} finally {
  await browser.close();
  await Promise.all(managers.map((manager) => manager.stop()));
}
// The worker thread that parsed the stack outlives the fake manager.
process.exit(0);
