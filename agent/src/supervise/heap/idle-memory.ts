import { every, type Timers } from '@skep/kernel';

import { limitFreeMemory, anonymousMemoryBytes, trimFreeMemory } from '../../process/native-memory.ts';

const CHECK_MS = 30_000;
/** Event loop utilization that counts as busy. An idle daemon with 100 containers is at 1 to 2%. */
const BUSY_SHARE_MIN = 0.05;
/** Less growth does not justify a full GC, which pauses the process for 100 to 200 ms. */
const GROWN_BYTES_MIN = 12 * 1024 * 1024;

export interface MemoryPorts {
  readonly timers: Timers;
  /** Returns the event loop utilization since the previous call. */
  utilization(): number;
  usedBytes(): number;
  release(): void;
}

/**
 * Releases memory after a burst of work, including startup. V8 collects garbage only on allocation, and an idle daemon
 * allocates almost nothing. Returns a function that stops the checks.
 */
export function releaseMemoryWhenIdle(ports: MemoryPorts): () => void {
  let wasBusy = true;
  let baselineBytes = 0;
  return every(ports.timers, CHECK_MS, () => {
    if (ports.utilization() >= BUSY_SHARE_MIN) {
      wasBusy = true;
      return;
    }
    if (wasBusy && ports.usedBytes() - baselineBytes >= GROWN_BYTES_MIN) {
      ports.release();
      baselineBytes = ports.usedBytes();
    }
    wasBusy = false;
  });
}

/** Memory ports for this process. Without `--expose-gc`, only free memory outside the V8 heap is released. */
export function processMemory(timers: Timers): MemoryPorts {
  limitFreeMemory();
  let last = performance.eventLoopUtilization();
  return {
    timers,
    utilization: () => {
      const current = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(current, last);
      last = current;
      return utilization;
    },
    usedBytes: anonymousMemoryBytes,
    release: () => {
      globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
      trimFreeMemory();
    },
  };
}
