import type { Page } from '@playwright/test';

/** A React fiber, as the DevTools hook receives it. Production builds call the hook too. */
interface Fiber {
  readonly tag: number;
  readonly flags: number;
  readonly child: Fiber | null;
  readonly sibling: Fiber | null;
  readonly return: Fiber | null;
  readonly alternate: Fiber | null;
  readonly stateNode: unknown;
}

/** The renders since the previous call. */
interface Renders {
  readonly commits: number;
  /**
   * The table rows and map nodes that rendered, or `page` for other content. The layout around the page is excluded.
   */
  readonly regions: readonly string[];
}

/** Runs in the page before any other script. */
function installRenderHook(): void {
  /** Fiber tags of function, class, `forwardRef` and `memo` components. */
  const components = new Set([0, 1, 11, 14, 15]);
  const performedWork = 1;
  const places = new Set<string>();
  let commits = 0;

  const record = (fiber: Fiber) => {
    let above = fiber.return;
    while (above !== null && !(above.stateNode instanceof Element)) {
      above = above.return;
    }
    const element = above?.stateNode instanceof Element ? above.stateNode : undefined;
    const part = element?.closest<HTMLElement>('[data-row], [data-node], main');
    if (part !== undefined && part !== null) {
      places.add(part.dataset['row'] ?? part.dataset['node'] ?? 'page');
    }
  };
  const visit = (fiber: Fiber) => {
    if (components.has(fiber.tag) && (fiber.flags & performedWork) !== 0) {
      record(fiber);
    }
    // React skipped a subtree whose child fiber is unchanged.
    if (fiber.child !== fiber.alternate?.child) {
      for (let child = fiber.child; child !== null; child = child.sibling) {
        visit(child);
      }
    }
  };

  const realSetInterval = setInterval;
  const realSetTimeout = setTimeout;
  type Run = (...args: unknown[]) => void;
  const clocks: Run[] = [];
  Object.assign(window, {
    __REACT_DEVTOOLS_GLOBAL_HOOK__: {
      supportsFiber: true,
      inject: () => 1,
      onCommitFiberRoot: (_renderer: number, root: { readonly current: Fiber }) => {
        commits += 1;
        visit(root.current);
      },
    },
    takeRenders: (): Renders => {
      const taken: Renders = { commits, regions: [...places] };
      commits = 0;
      places.clear();
      return taken;
    },
    tickClock: (aheadMs: number) => {
      const now = Date.now.bind(Date);
      Date.now = () => now() + aheadMs;
      clocks.forEach((run) => run());
      Date.now = now;
    },
    // Disable the clock, polling and the delayed reload of history, so that only stream messages cause renders.
    setInterval: (run: Run, ms: number, ...args: unknown[]) =>
      ms === 1_000 ? -clocks.push(run) : realSetInterval(run, ms, ...args),
    setTimeout: (run: Run, ms: number, ...args: unknown[]) =>
      ms >= 1_500 ? 0 : realSetTimeout(run, ms, ...args),
  });
}

/** Records React renders in the pages that are opened afterwards. */
export async function trackRenders(page: Page): Promise<void> {
  await page.addInitScript(installRenderHook);
}

/** Returns and resets the renders recorded up to the next frame after `delayMs`. The page's earlier timers run first. */
export function takeRenders(page: Page, delayMs = 0): Promise<Renders> {
  return page.evaluate(async (ms) => {
    await new Promise((resolve) => {
      setTimeout(() => requestAnimationFrame(() => requestAnimationFrame(resolve)), ms);
    });
    return (window as unknown as { readonly takeRenders: () => Renders }).takeRenders();
  }, delayMs);
}

/** Runs one tick of the page's disabled clock, at a time in the future. */
export function tickClock(page: Page, aheadMs: number): Promise<void> {
  return page.evaluate(
    (ms) => (window as unknown as { readonly tickClock: (ms: number) => void }).tickClock(ms),
    aheadMs,
  );
}
