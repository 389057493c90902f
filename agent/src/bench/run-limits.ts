import { sleep } from '@skep/io/timers';
import type { Timers } from '@skep/kernel';

const CHECK_MS = 1000;
const CHECKS_PER_REPORT = 60;
/** Below this share of available memory, the kernel would soon kill any process of the machine. */
const AVAILABLE_SHARE_MIN = 0.08;

export interface LimitPorts {
  readonly timeoutMs: number;
  readonly timers?: Timers;
  /** Returns the share of the machine's memory that is available. */
  availableShare(): number;
  /** Called every minute. */
  reportProgress(): void;
}

/** Returns the result of `work`. Rejects, without cancelling it, after the timeout or when the machine runs out of memory. */
export async function withinLimits<T>(work: Promise<T>, ports: LimitPorts): Promise<T> {
  const ended = new AbortController();
  try {
    return await Promise.race([work, watch(ports, ended.signal).then(() => work)]);
  } finally {
    ended.abort();
  }
}

async function watch(ports: LimitPorts, signal: AbortSignal): Promise<void> {
  for (let checks = 0; !signal.aborted; checks += 1) {
    if (ports.availableShare() < AVAILABLE_SHARE_MIN) {
      throw new Error('the machine is out of memory');
    }
    if (checks * CHECK_MS >= ports.timeoutMs) {
      throw new Error(`no convergence within ${String(ports.timeoutMs / 1000)} s`);
    }
    if (checks > 0 && checks % CHECKS_PER_REPORT === 0) {
      ports.reportProgress();
    }
    await sleep(CHECK_MS, { ...ports, signal });
  }
}
