import type { ControlPlane } from '@skep/controlplane';
import type { StoreEvent, Subscription } from '@skep/store';

import { drain } from '../../core/watch.ts';

/** The reasons that nodes report for failed or rejected tasks. Unknown reasons of newer nodes count as `other`. */
export const FAILURE_REASONS = [
  'engine.unknown',
  'image.auth',
  'image.login',
  'image.network',
  'image.notfound',
  'image.ratelimit',
  'run.exit',
  'run.health',
  'run.hook',
  'run.oom',
  'start.command',
  'start.mount',
  'start.permission',
  'start.plugin',
  'start.port',
  'start.reserved',
  'start.volume',
  'start.log',
  'start.runtime',
  'other',
] as const;
type FailureReason = (typeof FAILURE_REASONS)[number];

/**
 * Returns the reason if a store event is a task failure. Failures before `sinceMs` are ignored, because a manager
 * replays the end of its log on start.
 */
function failureOf(event: StoreEvent, sinceMs: number): FailureReason | undefined {
  if (event.kind !== 'task' || event.new === undefined || event.new.oneOff !== undefined) {
    return undefined;
  }
  const { status, endedAtMs = 0 } = event.new;
  const { state, reason } = status;
  const isFailure = state === 'failed' || state === 'rejected';
  if (!isFailure || event.old?.status.state === state || endedAtMs < sinceMs) {
    return undefined;
  }
  return FAILURE_REASONS.find((code) => code === reason?.code) ?? 'other';
}

/** The store buffers the last 10,000 entries, which take far longer than this to write. */
const POLL_MS = 1000;

/** Polls the store's changes before they leave its buffer, and reports each task failure. */
export class FailureWatch {
  readonly #subscription: Subscription;
  readonly #sinceMs: () => number;
  readonly #onFailure: (reason: FailureReason) => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    source: Pick<ControlPlane, 'watch'>,
    options: { readonly sinceMs: () => number; readonly onFailure: (reason: FailureReason) => void },
  ) {
    this.#sinceMs = options.sinceMs;
    this.#onFailure = options.onFailure;
    this.#subscription = source.watch({
      onReady: () => {
        this.#timer ??= setTimeout(() => {
          this.poll();
        }, POLL_MS);
      },
    });
  }

  poll(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const result of drain(this.#subscription)) {
      for (const event of result.type === 'entries' ? result.entries.flatMap(({ events }) => events) : []) {
        const reason = failureOf(event, this.#sinceMs());
        if (reason !== undefined) {
          this.#onFailure(reason);
        }
      }
    }
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#subscription.close();
  }
}
