import { chromium, type Browser, type CDPSession, type Page } from '@playwright/test';

import { signIn } from '../browser/fixture.ts';
import type { FakeManager } from '../fake-manager/server.ts';

const DELTA_INTERVAL_MS = 50;

export function launchBrowser(): Promise<Browser> {
  return chromium.launch({
    executablePath: '/usr/bin/chromium-headless-shell',
    args: ['--no-sandbox', '--disable-gpu'],
  });
}

/** Opens a blank page with the administrator's session and an empty cache. */
export async function newPage(browser: Browser, manager: FakeManager): Promise<Page> {
  const context = await browser.newContext({ baseURL: manager.url, viewport: { width: 1440, height: 900 } });
  await signIn(context, manager);
  return context.newPage();
}

/**
 * Changes 20 tasks per second: each becomes `starting`, and the oldest recovers when `startingMax` are. The returned
 * function stops and reverts the changes.
 */
export function startDeltas({ world }: FakeManager, startingMax = Infinity): () => void {
  const tasks = world.view.list('task');
  const changed: (typeof tasks)[number][] = [];
  const write = ({ id, status }: (typeof tasks)[number], isStarting: boolean) => {
    const container = { ...status.container, health: 'starting' } as const;
    world.changeInBatches((tx) => {
      tx.patch('task', id, { status: isStarting ? { ...status, container } : status });
    });
  };
  let next = 0;
  const timer = setInterval(() => {
    const oldest = changed.length >= startingMax ? changed.shift() : undefined;
    const task = tasks[next % tasks.length];
    if (oldest !== undefined) {
      write(oldest, false);
    } else if (task !== undefined) {
      next += 1;
      changed.push(task);
      write(task, true);
    }
  }, DELTA_INTERVAL_MS);
  return () => {
    clearInterval(timer);
    changed.forEach((task) => write(task, false));
  };
}

/** Returns the seconds by which one of the renderer's clocks advances during `work`. */
export async function secondsOf(
  session: CDPSession,
  clock: 'ProcessTime' | 'ScriptDuration',
  work: () => Promise<unknown>,
): Promise<number> {
  await session.send('Performance.enable');
  const read = async () => {
    const { metrics } = await session.send('Performance.getMetrics');
    return metrics.find(({ name }) => name === clock)?.value ?? Number.NaN;
  };
  const start = await read();
  await work();
  return (await read()) - start;
}

/** Calls a method of a worker, for which Playwright has no session. */
async function callWorker(session: CDPSession, targetId: string, method: string): Promise<unknown> {
  const { sessionId } = await session.send('Target.attachToTarget', { targetId, flatten: false });
  const { promise, resolve } = Promise.withResolvers<unknown>();
  const onMessage = ({ message }: { readonly message: string }) => {
    const { id, result } = JSON.parse(message) as { readonly id?: number; readonly result?: unknown };
    if (id !== undefined) {
      resolve(result);
    }
  };
  session.on('Target.receivedMessageFromTarget', onMessage);
  await session.send('Target.sendMessageToTarget', { sessionId, message: JSON.stringify({ id: 1, method }) });
  const result = await promise;
  session.off('Target.receivedMessageFromTarget', onMessage);
  await session.send('Target.detachFromTarget', { sessionId });
  return result;
}

/** Returns the size of the JavaScript heaps of a page and its workers, after a garbage collection. */
export async function heapMb(session: CDPSession): Promise<number> {
  await session.send('HeapProfiler.collectGarbage');
  let { usedSize: bytes } = await session.send('Runtime.getHeapUsage');
  const { targetInfo: page } = await session.send('Target.getTargetInfo');
  const { targetInfos } = await session.send('Target.getTargets');
  for (const { targetId, type, browserContextId } of targetInfos) {
    if (type === 'worker' && browserContextId === page.browserContextId) {
      await callWorker(session, targetId, 'HeapProfiler.collectGarbage');
      const usage = (await callWorker(session, targetId, 'Runtime.getHeapUsage')) as { usedSize: number };
      bytes += usage.usedSize;
    }
  }
  return bytes / 1e6;
}
