import { getHeapStatistics, setFlagsFromString } from 'node:v8';

import { errorMessage, poll, type Timers } from '@skep/kernel';

/** V8 checks every 8 s whether it may collect, and the collection takes 1 s more. */
const CHECK_INTERVAL_MS = 10_000;
/** Event loop utilization since the previous check. An idle manager of 1,000 agents is at 3 %. */
const BUSY_SHARE_MIN = 0.05;
/** A fast host starts 20 containers without reaching that utilization, but its memory grows. */
const BURST_BYTES_MIN = 6 * 1024 * 1024;
/** Ten minutes: garbage accumulates slowly in an idle process. */
const IDLE_CHECKS_MAX = 60;

const LARGE_HEAP_BYTES = 96 * 1024 * 1024;
const LARGE_HEAP_GROWTH_PERCENT = 30;

interface DebugLog {
  debug(fields: object, message: string): void;
}

export interface MemoryPorts {
  readonly timers: Timers;
  /** Returns the event loop utilization since the previous call. */
  busyShare(): number;
  residentBytes(): number;
  /** Sets whether V8 collects garbage without allocation pressure. */
  collect(isEnabled: boolean): void;
  /** Returns free native memory to the operating system. */
  trim(): void;
}

export interface LargeProcessPorts extends Pick<MemoryPorts, 'timers' | 'trim'> {
  heapBytes(): number;
  limitHeapGrowth(): void;
}

/**
 * Releases unused memory after a burst of work has ended. Process start-up counts as a burst. Returns a function that
 * stops it.
 */
export function releaseMemoryWhenIdle(ports: MemoryPorts): () => void {
  let hasWorked = true;
  let isCollecting = false;
  let idleChecks = 0;
  let lastBytes = ports.residentBytes();
  return poll(ports.timers, CHECK_INTERVAL_MS, () => {
    const isBusy = ports.busyShare() >= BUSY_SHARE_MIN;
    idleChecks += 1;
    const bytes = ports.residentBytes();
    hasWorked ||= isBusy || bytes - lastBytes >= BURST_BYTES_MIN || idleChecks >= IDLE_CHECKS_MAX;
    lastBytes = bytes;
    if (isCollecting) {
      isCollecting = false;
      ports.collect(false);
      if (!isBusy) {
        ports.trim();
      }
    } else if (hasWorked && !isBusy) {
      isCollecting = true;
      hasWorked = false;
      idleChecks = 0;
      ports.collect(true);
    }
  });
}

/**
 * Keeps a large process small while it is busy. By default, V8 lets a busy heap grow to four times its live size before
 * it collects, and glibc retains as much again. A small process keeps the defaults, because the V8 flag invalidates the
 * code cache of Node's modules.
 */
export function limitLargeProcess(ports: LargeProcessPorts): void {
  let isLimited = false;
  poll(ports.timers, CHECK_INTERVAL_MS, () => {
    if (ports.heapBytes() >= LARGE_HEAP_BYTES) {
      if (!isLimited) {
        isLimited = true;
        ports.limitHeapGrowth();
      }
      ports.trim();
    }
  });
}

/** Runs {@link releaseMemoryWhenIdle} and {@link limitLargeProcess} for this process, including its threads. */
export async function startMemoryTrimming(timers: Timers, logger: DebugLog): Promise<void> {
  let last = performance.eventLoopUtilization();
  const trim = await loadTrim(logger);
  limitLargeProcess({
    timers,
    trim,
    heapBytes: () => getHeapStatistics().used_heap_size,
    limitHeapGrowth: () => setFlagsFromString(`--heap-growing-percent=${String(LARGE_HEAP_GROWTH_PERCENT)}`),
  });
  releaseMemoryWhenIdle({
    timers,
    busyShare: () => {
      const current = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(current, last);
      last = current;
      return utilization;
    },
    residentBytes: () => process.memoryUsage.rss(),
    collect: (isEnabled) => {
      // This collects incrementally. On a saturated host, `gc()` pauses for seconds, and the node would miss its heartbeats.
      // V8 rereads the flag each time. Leaving it on would double the CPU time of a busy manager.
      setFlagsFromString(isEnabled ? '--memory-saver-mode' : '--no-memory-saver-mode');
    },
    trim,
  });
}

/** Loads malloc_trim. Otherwise glibc releases only the top of its heap, which a small allocation usually pins. */
async function loadTrim(logger: DebugLog): Promise<() => void> {
  try {
    const { mallocTrim } = await import('./libc/memory.ts');
    return () => {
      // Takes a few milliseconds, off the event loop.
      mallocTrim.async(0, () => undefined);
    };
  } catch (error: unknown) {
    // The C library is not glibc.
    logger.debug({ reason: errorMessage(error) }, 'cannot release free memory to the system');
    return () => undefined;
  }
}
