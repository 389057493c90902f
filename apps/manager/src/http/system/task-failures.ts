import type { ControlPlane } from '@skep/controlplane';
import type { StoreEvent, Subscription } from '@skep/store';

/** Why a task failed or was refused by its node, as the nodes say it. What else comes, of newer ones, is `other`. */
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
  'start.port',
  'start.runtime',
  'other',
] as const;
type FailureReason = (typeof FAILURE_REASONS)[number];

/**
 * The reason when a change of the store is the failure of a task. What ended before `sinceMs` is no news: a manager that
 * has just started applies the end of the log once more.
 */
function failureOf(event: StoreEvent, sinceMs: number): FailureReason | undefined {
  if (event.kind !== 'task' || event.new === undefined) {
    return undefined;
  }
  const { status, endedAtMs = 0 } = event.new;
  const { state, reason } = status;
  const isFailure = state === 'failed' || state === 'rejected';
  if (!isFailure || event.old?.status.state === state || endedAtMs < sinceMs) {
    return undefined;
  }
  return FAILURE_REASONS.find((known) => known === reason?.code) ?? 'other';
}

/** The store remembers the last ten thousand entries: so many take far longer than this. */
const LOOK_MS = 1000;

/** Reads the changes of the store before they leave its memory, and tells each failure. */
export class FailureWatch {
  readonly #subscription: Subscription;
  readonly #sinceMs: number;
  readonly #tell: (reason: FailureReason) => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    source: Pick<ControlPlane, 'watch'>,
    told: { readonly sinceMs: number; readonly tell: (reason: FailureReason) => void },
  ) {
    this.#sinceMs = told.sinceMs;
    this.#tell = told.tell;
    this.#subscription = source.watch({
      onReady: () => {
        this.#timer ??= setTimeout(() => {
          this.look();
        }, LOOK_MS);
      },
    });
  }

  look(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (;;) {
      const result = this.#subscription.poll();
      if (result.type === 'entries' && result.entries.length === 0) {
        return;
      }
      for (const event of result.type === 'entries' ? result.entries.flatMap(({ events }) => events) : []) {
        const reason = failureOf(event, this.#sinceMs);
        if (reason !== undefined) {
          this.#tell(reason);
        }
      }
    }
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#subscription.close();
  }
}
