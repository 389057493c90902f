import type { Browser, BrowserContext, BrowserContextOptions, CDPSession } from '@playwright/test';

interface OpenContext {
  readonly key: string;
  readonly context: BrowserContext;
  /** Session of a blank page that keeps the renderer process alive between tests. */
  readonly blank: CDPSession;
}

/**
 * A browser context that the tests of one worker share. It keeps the HTTP cache and the compiled scripts, which are
 * most of the cost of a page load. Every test starts without pages, cookies or stored data.
 *
 * Add routes, listeners and init scripts to the page, because those of the context would outlive the test.
 */
export class SharedContext {
  readonly #browser: Browser;
  #open: OpenContext | undefined;

  constructor(browser: Browser) {
    this.#browser = browser;
  }

  /** Lends the context to `run` and resets it afterwards. Different options get a new context. */
  async lend(options: BrowserContextOptions, run: (context: BrowserContext) => Promise<void>): Promise<void> {
    const { context, blank } = await this.#contextFor(options);
    await run(context);
    await Promise.all(
      context
        .pages()
        .slice(1)
        .map((page) => page.close()),
    );
    await context.clearCookies();
    await blank.send('Storage.clearDataForOrigin', {
      origin: options.baseURL ?? '',
      storageTypes: 'local_storage,indexeddb',
    });
  }

  async close(): Promise<void> {
    await this.#open?.context.close();
    this.#open = undefined;
  }

  async #contextFor(options: BrowserContextOptions): Promise<OpenContext> {
    const key = JSON.stringify(options);
    if (this.#open?.key !== key) {
      await this.close();
      const context = await this.#browser.newContext(options);
      this.#open = { key, context, blank: await context.newCDPSession(await context.newPage()) };
    }
    return this.#open;
  }
}
