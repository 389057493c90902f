import { formatBytes } from '@skep/kernel';

import { ProgressLine } from '../terminal/progress-line.ts';

const RATE_WINDOW_MS = 5000;
const RATE_MIN_MS = 1000;
/** Without a terminal, a step that continues gets a new line at this interval. */
const LOG_INTERVAL_MS = 10_000;

export interface Step {
  /** What is in progress, such as `data to h2: copying`. */
  readonly title: string;
  readonly bytes: number;
  readonly totalBytes?: number | undefined;
  /** Why the last attempt is being retried. */
  readonly retryReason?: string | undefined;
}

interface Sample {
  readonly atMs: number;
  readonly bytes: number;
}

/** Progress of a copy, with its throughput. */
export class ByteProgress {
  readonly line: ProgressLine;
  #samples: Sample[] = [];
  #logged = { key: '', atMs: 0 };

  constructor(isEnabled: boolean) {
    this.line = new ProgressLine(isEnabled);
  }

  show({ title, bytes, totalBytes, retryReason }: Step, nowMs = performance.now()): void {
    const key = `${title}\n${retryReason ?? ''}`;
    const isNewStep = key !== this.#logged.key;
    // The count restarts with a new leader.
    const isRestarted = isNewStep || bytes < (this.#samples.at(-1)?.bytes ?? 0);
    const recent = isRestarted ? [] : this.#samples.filter(({ atMs }) => nowMs - atMs <= RATE_WINDOW_MS);
    this.#samples = [...recent, { atMs: nowMs, bytes }];
    if (!process.stderr.isTTY && !isNewStep && nowMs - this.#logged.atMs < LOG_INTERVAL_MS) {
      return;
    }
    this.#logged = { key, atMs: nowMs };
    const [first] = recent;
    const rate =
      first === undefined || nowMs - first.atMs < RATE_MIN_MS || bytes === first.bytes
        ? []
        : [`${formatBytes(Math.round(((bytes - first.bytes) * 1000) / (nowMs - first.atMs)))}/s`];
    const reason = retryReason === undefined ? '' : ` (retrying: ${retryReason})`;
    this.line.show([title, ...amountOf(bytes, totalBytes), ...rate].join(', ') + reason);
  }

  showOutage({ message }: Error): void {
    this.show({ title: 'waiting for the managers', bytes: 0, retryReason: message });
  }
}

function amountOf(bytes: number, totalBytes = 0): string[] {
  if (totalBytes > 0 && bytes <= totalBytes) {
    const percent = Math.floor((100 * bytes) / totalBytes);
    return [`${formatBytes(bytes)} of ${formatBytes(totalBytes)} (${String(percent)}%)`];
  }
  return bytes === 0 ? [] : [formatBytes(bytes)];
}
