import { every, type Timers } from '@skep/kernel';

import { limitFreeMemory, ownMemoryBytes, trimFreeMemory } from '../process/native-memory.ts';

const LOOK_MS = 30_000;
/** Of the time since the last look. An idle daemon with a hundred containers works for 1 to 2 % of it. */
const BUSY_SHARE_MIN = 0.05;
/** Less is not worth the pause: giving memory back stops everything for a tenth of a second or two. */
const GROWN_BYTES_MIN = 12 * 1024 * 1024;

export interface MemoryPorts {
  readonly timers: Timers;
  /** Which part of the time since it was asked last this process worked. */
  busyShare(): number;
  usedBytes(): number;
  giveBack(): void;
}

/**
 * Gives back what a burst of work has left behind, once it is over: V8 collects only while more is allocated, and an idle
 * daemon allocates next to nothing. The start of the process counts as one. Answers the function that ends it.
 */
export function giveBackWhenIdle(ports: MemoryPorts): () => void {
  let hasWorked = true;
  let keptBytes = 0;
  return every(ports.timers, LOOK_MS, () => {
    if (ports.busyShare() >= BUSY_SHARE_MIN) {
      hasWorked = true;
      return;
    }
    if (hasWorked && ports.usedBytes() - keptBytes >= GROWN_BYTES_MIN) {
      ports.giveBack();
      keptBytes = ports.usedBytes();
    }
    hasWorked = false;
  });
}

/** The memory of the running process. Without `--expose-gc` only what is free outside of V8 is given back. */
export function processMemory(timers: Timers): MemoryPorts {
  limitFreeMemory();
  let last = performance.eventLoopUtilization();
  return {
    timers,
    busyShare: () => {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, last);
      last = now;
      return utilization;
    },
    usedBytes: ownMemoryBytes,
    giveBack: () => {
      globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
      trimFreeMemory();
    },
  };
}
