import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { test as base } from '@playwright/test';
import type { BrowserContext, Page } from '@playwright/test';

import { defined } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';

import { startFakeManager } from '../fake-manager/server.ts';
import type { FakeManager } from '../fake-manager/server.ts';
import { SharedContext } from './shared-context.ts';

/** The built console. */
export const OUT = join(import.meta.dirname, '../../out');

interface Options {
  /** The name of a scenario in scenarios.ts. */
  scenario: string;
  /** Whether the manager has a day of usage history, which is expensive to generate. */
  hasPast: boolean;
}

interface PageOptions {
  /** Whether visible links prefetch their pages. The main navigation makes about 50 requests per page load for that. */
  hasPrefetch: boolean;
}

interface Fixtures {
  readonly manager: FakeManager;
  /** The page's uncaught errors, console errors and CSP violations. */
  readonly faults: string[];
}

interface WorkerFixtures {
  readonly sharedContext: SharedContext;
}

/** Port of this worker's previous manager. The browser caches by origin, so the next manager takes the same port. */
let lastPort = 0;

async function startOnLastPort(options: Options): Promise<FakeManager> {
  const start = (port: number) => startFakeManager({ ...options, root: OUT, stepMs: 150, port });
  const manager = await start(lastPort).catch((error: unknown) => {
    // The port was free for a moment, so another process may have it now.
    if (error instanceof Error && (error.cause as NodeJS.ErrnoException | undefined)?.code === 'EADDRINUSE') {
      return start(0);
    }
    throw error;
  });
  lastPort = Number(new URL(manager.url).port);
  return manager;
}

/** Runs in the page. Next prefetches a link when an IntersectionObserver reports it as visible. */
function disablePrefetch(): void {
  window.IntersectionObserver = class extends IntersectionObserver {
    override observe(target: Element): void {
      if (!(target instanceof HTMLAnchorElement)) {
        super.observe(target);
      }
    }
  };
}

/** Provides one manager and one page per test. A page error fails the test. */
export const test = base.extend<Options & PageOptions & Fixtures, WorkerFixtures>({
  scenario: ['calm', { option: true }],
  hasPast: [false, { option: true }],
  hasPrefetch: [testSize({ gate: false, soak: true }), { option: true }],
  sharedContext: [
    async ({ browser }, provide) => {
      const shared = new SharedContext(browser);
      await provide(shared);
      await shared.close();
    },
    { scope: 'worker' },
  ],
  context: async ({ sharedContext, contextOptions, baseURL, locale, timezoneId }, provide) => {
    await sharedContext.lend({ ...contextOptions, ...defined({ baseURL, locale, timezoneId }) }, provide);
  },
  page: async ({ page, hasPrefetch }, provide) => {
    if (!hasPrefetch) {
      await page.addInitScript(disablePrefetch);
    }
    await provide(page);
  },
  manager: async ({ scenario, hasPast }, provide) => {
    const manager = await startOnLastPort({ scenario, hasPast });
    await provide(manager);
    await manager.stop();
  },
  baseURL: async ({ manager }, provide) => {
    await provide(manager.url);
  },
  faults: async ({ page }, provide) => {
    const faults: string[] = [];
    page.on('pageerror', (error) => faults.push(error.message));
    page.on('console', (message) => {
      // Expected error responses are logged as failed resources.
      if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) {
        faults.push(message.text());
      }
    });
    await provide(faults);
    if (faults.length > 0) {
      throw new Error(`the page reported: ${faults.join('\n')}`);
    }
  },
});

export { expect } from '@playwright/test';

export async function signIn(context: BrowserContext, manager: FakeManager): Promise<void> {
  await context.addCookies([{ name: 'sid', value: 'fake', url: manager.url }]);
}

/** Delays every script that contains `text` until the returned function is called. */
export async function holdScript(page: Page, text: string): Promise<() => void> {
  const { promise: released, resolve } = Promise.withResolvers<undefined>();
  await page.route('**/*.js', async (route) => {
    const script = await readFile(join(OUT, new URL(route.request().url()).pathname), 'utf8');
    if (script.includes(text)) {
      await released;
    }
    // A page that closes cancels its requests.
    await route.continue().catch(() => undefined);
  });
  return () => {
    resolve(undefined);
  };
}

/** Presses a key at the instant an element appears, to reproduce a race that occurs on a busy machine. */
export async function pressOnAppear(page: Page, selector: string, key: string): Promise<void> {
  await page.evaluate(
    (target) => {
      const changes = new MutationObserver(() => {
        if (document.querySelector(target.selector) !== null) {
          changes.disconnect();
          const press = new KeyboardEvent('keydown', { key: target.key, bubbles: true, cancelable: true });
          document.activeElement?.dispatchEvent(press);
        }
      });
      changes.observe(document.body, { childList: true, subtree: true });
    },
    { selector, key },
  );
}

/** Opens a page and waits until it shows live data. */
export async function openLive(page: Page, path: string): Promise<void> {
  await page.goto(path);
  await waitUntilLive(page);
}

export async function waitUntilLive(page: Page): Promise<void> {
  await page.locator('main h1').waitFor();
  await page
    .getByRole('status')
    .filter({ hasText: /^(Live|En direct)$/ })
    .waitFor();
}

/** The button of the menu in the header of a page. */
export const actionsOf = (page: Page) =>
  page
    .locator('main header')
    .first()
    .getByRole('button', { name: /^Actions/ });

/** Selects an entry of the menu in the header of a page. */
export async function chooseAction(page: Page, name: RegExp): Promise<void> {
  await actionsOf(page).click();
  await page.getByRole('menuitem', { name }).click();
}
