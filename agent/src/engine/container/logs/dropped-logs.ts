import type { Logger } from 'pino';

import type { LogOrigin } from './log-settings.ts';

/** The minimum interval between two log entries for one container. */
const LOG_INTERVAL_MS = 10_000;
/** How long a loss stays in the report. */
const VISIBLE_MS = 10 * 60_000;

/** The kinds of lost output, with their log messages. */
const MESSAGES = {
  lines: 'dropped log lines that exceeded the buffer for the receiver',
  storedLines: 'dropped lines of a stored log, because the disk fails or the container writes too fast',
  bytes: 'discarded the undelivered log of a removed container',
};
type Counts = Partial<Record<keyof typeof MESSAGES, number>>;
const KINDS = ['lines', 'storedLines', 'bytes'] as const;

interface Loss {
  readonly origin: Pick<LogOrigin, 'name' | 'service' | 'driver'>;
  /** What has not been logged yet. */
  counts: Counts;
  lastAtMs: number;
  loggedAtMs: number;
}

/** Counts the output that was dropped, and logs the counts at a limited rate. */
export class DroppedLogs {
  readonly #log: Pick<Logger, 'warn'>;
  readonly #losses = new Map<string, Loss>();

  constructor(log: Pick<Logger, 'warn'>) {
    this.#log = log;
  }

  add({ id, name, service, driver }: LogOrigin, lost: Counts, nowMs: number): void {
    const origin = { name, service, driver };
    const loss: Loss = this.#losses.get(id) ?? { origin, counts: {}, lastAtMs: 0, loggedAtMs: -Infinity };
    for (const kind of KINDS) {
      loss.counts[kind] = (loss.counts[kind] ?? 0) + (lost[kind] ?? 0);
    }
    loss.lastAtMs = nowMs;
    this.#losses.set(id, loss);
  }

  /** Logs the new losses, and returns the services and containers that have lost output recently. */
  report(nowMs: number): string[] {
    for (const [containerId, loss] of this.#losses) {
      const { origin, counts } = loss;
      const kinds = KINDS.filter((kind) => (counts[kind] ?? 0) > 0);
      if (kinds.length > 0 && Math.abs(nowMs - loss.loggedAtMs) >= LOG_INTERVAL_MS) {
        for (const kind of kinds) {
          this.#log.warn(
            { containerId, name: origin.name, driver: origin.driver, [kind]: counts[kind] },
            MESSAGES[kind],
          );
        }
        loss.counts = {};
        loss.loggedAtMs = nowMs;
      }
      if (nowMs - loss.lastAtMs > VISIBLE_MS) {
        this.#losses.delete(containerId);
      }
    }
    return [...this.#losses.values()].map(({ origin }) => origin.service ?? origin.name);
  }
}
