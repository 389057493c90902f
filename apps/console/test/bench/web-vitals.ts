import type { Page } from '@playwright/test';

/** What the browser has reported since the page started to load. */
interface Vitals {
  lcpMs: number;
  cls: number;
  socketOpenMs: number;
  /** The duration of each interaction by its ID. Interactions below `REPORTED_FROM_MS` are missing. */
  readonly interactions: Record<number, number>;
}

/** The lowest threshold of the Event Timing API. */
const REPORTED_FROM_MS = 16;

/** Runs in the page before any other script. */
function installObservers(durationThreshold: number): void {
  interface Entry extends PerformanceEntry {
    readonly value: number;
    readonly hadRecentInput: boolean;
    readonly interactionId: number;
  }
  const vitals: Vitals = { lcpMs: 0, cls: 0, socketOpenMs: 0, interactions: {} };
  const observe = (type: string, onEntry: (entry: Entry) => void) => {
    const options = { type, buffered: true, durationThreshold };
    new PerformanceObserver((list) => (list.getEntries() as Entry[]).forEach(onEntry)).observe(options);
  };
  observe('largest-contentful-paint', ({ startTime }) => {
    vitals.lcpMs = startTime;
  });
  observe('layout-shift', ({ value, hadRecentInput }) => {
    vitals.cls += hadRecentInput ? 0 : value;
  });
  observe('event', ({ interactionId, duration }) => {
    if (interactionId > 0) {
      vitals.interactions[interactionId] = Math.max(vitals.interactions[interactionId] ?? 0, duration);
    }
  });
  window.WebSocket = class extends WebSocket {
    constructor(...args: ConstructorParameters<typeof WebSocket>) {
      super(...args);
      this.addEventListener('open', () => {
        vitals.socketOpenMs ||= performance.now();
      });
    }
  };
  Object.assign(window, { vitals });
}

/** Records the web vitals of the documents that the page opens afterwards. */
export async function trackVitals(page: Page): Promise<void> {
  await page.addInitScript(installObservers, REPORTED_FROM_MS);
}

export function readVitals(page: Page): Promise<Vitals> {
  return page.evaluate(() => (window as unknown as { readonly vitals: Vitals }).vitals);
}

/** Returns the 95th percentile of the latency of `count` interactions, including those too fast to be reported. */
export function interactionP95({ interactions }: Vitals, count: number): number {
  const slowestFirst = Object.values(interactions).toSorted((a, b) => b - a);
  return slowestFirst[Math.floor(count / 20)] ?? REPORTED_FROM_MS;
}
