import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Browser, CDPSession, Page } from '@playwright/test';

import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';

import { OUT, waitUntilLive } from '../browser/fixture.ts';
import { startFakeManager, type FakeManager } from '../fake-manager/server.ts';
import { heapMb, launchBrowser, newPage, secondsOf, startDeltas } from './rig.ts';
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
  tasks: { path: '/map?view=table', hasFilter: true },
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
  { key: 'keyMs', name: 'script time of a key in the filter', unit: 'ms', goal: '16 ms' },
  { key: 'clsPercent', name: 'CLS × 100', unit: '%', goal: '2 %' },
  { key: 'heapMb', name: 'JavaScript heap', unit: 'MB', goal: '120 MB' },
  { key: 'idlePercent', name: 'idle CPU of the renderer', unit: '%', goal: '2 %' },
] as const;

type Sample = Partial<Record<(typeof METRICS)[number]['key'], number>>;

/** Time for lazily loaded panels, which can contain the largest element. */
const SETTLE_MS = flags.slow ? 4_000 : 1_500;
/** Two intervals of the usage figures. */
const IDLE_MS = 20_000;
/** The "Fast 4G" preset of Chromium's developer tools, in milliseconds and bytes per second. */
const FAST_4G = { offline: false, latency: 165, downloadThroughput: 1_012_500, uploadThroughput: 168_750 };
const KEY_INTERVAL_MS = 120;
/** Narrows the list to ten services and widens it again, four times. */
const KEYS = Array.from({ length: 4 }, () => [
  ...'a p p 0 1'.split(' '),
  ...Array.from({ length: 5 }, () => 'Backspace'),
]).flat();

async function typeKeys(page: Page): Promise<void> {
  for (const key of KEYS) {
    await page.keyboard.press(key);
    await sleep(KEY_INTERVAL_MS);
  }
}

async function measureTyping(page: Page, session: CDPSession, manager: FakeManager): Promise<Sample> {
  await page.getByRole('searchbox').focus();
  const stopDeltas = startDeltas(manager);
  await typeKeys(page);
  // The browser reports an interaction after its frame.
  await sleep(SETTLE_MS);
  const inpMs = interactionP95(await readVitals(page), KEYS.length);
  stopDeltas();
  await waitUntilCalm(manager);
  await sleep(SETTLE_MS);
  const seconds = await secondsOf(session, 'ScriptDuration', () => typeKeys(page));
  return { inpMs, keyMs: (1_000 * seconds) / KEYS.length };
}

async function measureIdle(session: CDPSession): Promise<Sample> {
  // The page first renders the rows below the viewport, and collects the garbage of its start.
  await sleep(IDLE_MS / 2);
  const seconds = await secondsOf(session, 'ProcessTime', () => sleep(IDLE_MS));
  return { idlePercent: (100 * seconds) / (IDLE_MS / 1_000) };
}

/** A service that recovers moves its row, which would count as a layout shift or as the work of a key. */
async function waitUntilCalm(manager: FakeManager): Promise<void> {
  const findings = async () => (await manager.admin.call('listFindings', {})).items;
  while ((await findings()).some(({ subject }) => subject.kind === 'service')) {
    await sleep(KEY_INTERVAL_MS);
  }
}

async function measure(browser: Browser, manager: FakeManager, name: keyof typeof PAGES): Promise<Sample> {
  const { path, hasFilter } = PAGES[name];
  await waitUntilCalm(manager);
  const page = await newPage(browser, manager);
  await trackVitals(page);
  const session = await page.context().newCDPSession(page);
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
  const idle = flags.slow ? {} : await measureIdle(session);
  const typing = hasFilter ? await measureTyping(page, session, manager) : {};
  const heap = await heapMb(session);
  await page.context().close();
  return {
    coldMs: cold.lcpMs,
    warmMs: warm.lcpMs,
    dataMs: cold.lcpMs - cold.socketOpenMs,
    clsPercent: 100 * Math.max(cold.cls, warm.cls),
    heapMb: heap,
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
const browser = await launchBrowser();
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
