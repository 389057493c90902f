import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import type { Browser } from '@playwright/test';

import { STREAM_PATH } from '@skep/contract';
import { benchOptions, figureTable, type BenchFigure } from '@skep/kernel/testing';

import { STREAM_SUBPROTOCOL, TOPICS } from '../../live/protocol.ts';
import { OUT, openLive } from '../browser/fixture.ts';
import { startFakeManager, type FakeManager } from '../fake-manager/server.ts';
import { heapMb, launchBrowser, newPage, startDeltas } from './rig.ts';

/** Measures what a console costs while it stays open: the heap of the page, and the load on the manager. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly only: readonly (keyof typeof MEASUREMENTS)[];
  readonly minutes: number;
};

interface Clients {
  readonly url: string;
  readonly protocol: string;
  readonly hello: string;
  readonly count: number;
}

const MINUTE_MS = 60_000;
/** Tasks that are starting at any time. */
const CHANGING_TASKS = 20;
/** The capacity of the log view's buffer. */
const LOG_LINES = 200_000;
const LOG_LINES_PER_SECOND = 5_000;
const CLIENTS = 50;
const CLIENT_PHASE_MS = 20_000;

async function openPage(browser: Browser, manager: FakeManager, path: string) {
  const page = await newPage(browser, manager);
  await openLive(page, path);
  return { page, session: await page.context().newCDPSession(page) };
}

async function measureLogs(browser: Browser, manager: FakeManager): Promise<BenchFigure[]> {
  manager.linesPerSecond = LOG_LINES_PER_SECOND;
  const { page, session } = await openPage(browser, manager, '/logs?services=app001_web');
  await sleep((1_000 * LOG_LINES) / LOG_LINES_PER_SECOND);
  await page.getByText('The buffer is full').waitFor({ timeout: MINUTE_MS });
  manager.linesPerSecond = 0;
  const value = await heapMb(session);
  await page.context().close();
  return [{ work: 'console: heap with 200,000 log lines', unit: 'MB', value, goal: '350 MB' }];
}

/** Keeps the list of services open while its tasks change. */
async function measureSoak(browser: Browser, manager: FakeManager): Promise<BenchFigure[]> {
  const { page, session } = await openPage(browser, manager, '/services');
  const stopDeltas = startDeltas(manager, CHANGING_TASKS);
  const heaps: number[] = [];
  for (let minute = 1; minute <= flags.minutes; minute += 1) {
    await sleep(MINUTE_MS);
    heaps.push(await heapMb(session));
    process.stderr.write(`soak: ${(heaps.at(-1) ?? 0).toFixed(1)} MB after minute ${String(minute)}\n`);
  }
  stopDeltas();
  await page.context().close();
  // The first third is the time in which the engine compiles the page's code.
  const [warm = 0, last = 0] = [heaps[Math.floor(heaps.length / 3)], heaps.at(-1)];
  return [
    { work: `console: heap after ${String(flags.minutes)} min`, unit: 'MB', value: last, goal: '120 MB' },
    {
      work: 'console: growth of the heap after the first third',
      unit: 'MB',
      value: last - warm,
      goal: 'none',
    },
  ];
}

/** The manager runs in this process. Returns its CPU use at 20 changes per second, and its resident memory. */
async function managerLoad(manager: FakeManager): Promise<{ percent: number; rssMb: number }> {
  const stopDeltas = startDeltas(manager, CHANGING_TASKS);
  const start = process.cpuUsage();
  await sleep(CLIENT_PHASE_MS);
  const { user, system } = process.cpuUsage(start);
  stopDeltas();
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  return { percent: (user + system) / 10 / CLIENT_PHASE_MS, rssMb: process.memoryUsage.rss() / 1e6 };
}

/** Runs in a page. Reads the state stream and polls the findings like `count` consoles, but renders nothing. */
async function openClients({ url, protocol, hello, count }: Clients): Promise<void> {
  const poll = async (unless: string) => {
    const response = await fetch(`/api/v1/findings?limit=2000&unless=${unless}`);
    const { digest } = (await response.json()) as { readonly digest: string };
    setTimeout(() => void poll(digest), 800);
  };
  for (let index = 0; index < count; index += 1) {
    await new Promise((resolve, reject) => {
      const socket = new WebSocket(url, protocol);
      socket.addEventListener('open', () => socket.send(hello));
      socket.addEventListener('message', resolve);
      socket.addEventListener('close', reject);
    });
    await poll('0');
  }
}

async function measureClients(browser: Browser, manager: FakeManager): Promise<BenchFigure[]> {
  const page = await newPage(browser, manager);
  await page.goto('/api/v1/findings');
  const connect = (count: number) =>
    page.evaluate(openClients, {
      url: `${manager.url.replace('http', 'ws')}/api/v1${STREAM_PATH}`,
      protocol: STREAM_SUBPROTOCOL,
      hello: JSON.stringify({ t: 'hello', v: 1, build: 'bench', locale: 'en', topics: TOPICS }),
      count,
    });
  // The first client starts the work that all clients share, and the first phase compiles the code.
  await connect(1);
  await managerLoad(manager);
  const one = await managerLoad(manager);
  await connect(CLIENTS);
  const many = await managerLoad(manager);
  await page.context().close();
  const work = 'console: a further client of the manager';
  return [
    { work: `${work}, CPU`, unit: '%', value: (many.percent - one.percent) / CLIENTS, goal: '1 %' },
    { work: `${work}, memory`, unit: 'MB', value: (many.rssMb - one.rssMb) / CLIENTS, goal: '2 MB' },
  ];
}

const MEASUREMENTS = { logs: measureLogs, soak: measureSoak, clients: measureClients } as const;

const browser = await launchBrowser();
const table: BenchFigure[] = [];
try {
  for (const name of flags.only) {
    const manager = await startFakeManager({ scenario: 'big', hasPast: false, root: OUT, port: 0 });
    try {
      table.push(...(await MEASUREMENTS[name](browser, manager)));
    } finally {
      await manager.stop();
    }
  }
  process.stdout.write(`${flags.json ? JSON.stringify({ table }) : figureTable(table)}\n`);
} finally {
  await browser.close();
}
