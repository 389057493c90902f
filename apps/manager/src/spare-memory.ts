import { setFlagsFromString } from 'node:v8';

import type { Logger } from 'pino';

import { errorMessage, every, type Timers } from '@skep/kernel';

/** V8 looks every eight seconds whether it may collect, and needs one more for that. */
const LOOK_MS = 10_000;
/** Of the time since the last look. A manager of 1,000 agents works for 3 % of it when nothing changes. */
const BUSY_SHARE_MIN = 0.05;
/** Ten minutes: little gathers while little is done. */
const QUIET_LOOKS_MAX = 60;

export interface MemoryPorts {
  readonly timers: Timers;
  /** Which part of the time since it was asked last this process worked. */
  busyShare(): number;
  /** Whether V8 collects although nothing more is allocated. */
  collect(isWanted: boolean): void;
  /** Gives free blocks outside of V8 back to the system. */
  trim(): void;
}

/**
 * Gives back what a burst of work has left behind, once it is over. The start of the process counts as one. Answers the function
 * that ends it.
 */
export function giveBackWhenQuiet(ports: MemoryPorts): () => void {
  let hasWorked = true;
  let isCollecting = false;
  let quietLooks = 0;
  return every(ports.timers, LOOK_MS, () => {
    const isBusy = ports.busyShare() >= BUSY_SHARE_MIN;
    quietLooks += 1;
    hasWorked ||= isBusy || quietLooks >= QUIET_LOOKS_MAX;
    if (isCollecting) {
      isCollecting = false;
      ports.collect(false);
      if (!isBusy) {
        ports.trim();
      }
    } else if (hasWorked && !isBusy) {
      isCollecting = true;
      hasWorked = false;
      quietLooks = 0;
      ports.collect(true);
    }
  });
}

/** {@link giveBackWhenQuiet} for the running process, all its threads included. */
export async function spareMemory(timers: Timers, logger: Pick<Logger, 'debug'>): Promise<void> {
  let last = performance.eventLoopUtilization();
  const trim = await loadTrim(logger);
  giveBackWhenQuiet({
    timers,
    busyShare: () => {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, last);
      last = now;
      return utilization;
    },
    collect: (isWanted) => {
      // In steps of some milliseconds, however large the heap is, which `gc()` is not. V8 reads this flag anew each time; left on,
      // it would double the processor time of a busy manager.
      setFlagsFromString(isWanted ? '--memory-saver-mode' : '--no-memory-saver-mode');
    },
    trim,
  });
}

/** glibc gives back by itself only the end of its heap, where something small always stands. */
async function loadTrim(logger: Pick<Logger, 'debug'>): Promise<() => void> {
  try {
    const { mallocTrim } = await import('@skep/io/libc/memory');
    return () => {
      // Takes some milliseconds, beside the event loop.
      mallocTrim.async(0, () => undefined);
    };
  } catch (error: unknown) {
    // Another C library: its memory is its own affair.
    logger.debug({ reason: errorMessage(error) }, 'cannot release free memory to the system');
    return () => undefined;
  }
}
