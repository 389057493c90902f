/* The benchmark preloads this module into the manager program. */
import { readFileSync, writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

import { profileCalls } from './cpu-profile.ts';
import { serve, type ManagerCalls, type ProfileCalls } from './fleet-protocol.ts';

const TICK_MS = 5;
/** Resets the peak resident memory; see proc(5). */
const RESET_PEAK = '5';

const toMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;
const now = () => ({ cpuMs: toMs(process.threadCpuUsage()), wallMs: performance.now() });

if (isMainThread) {
  let last = now();
  let longest = { blockCpuMs: 0, blockWallMs: 0 };
  setInterval(() => {
    const before = last;
    last = now();
    longest.blockCpuMs = Math.max(longest.blockCpuMs, last.cpuMs - before.cpuMs);
    longest.blockWallMs = Math.max(longest.blockWallMs, last.wallMs - before.wallMs);
  }, TICK_MS);
  serve<ManagerCalls & ProfileCalls>({
    ...profileCalls(),
    sample: () => {
      const peakBytes = 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]);
      const sample = {
        ...longest,
        peakBytes,
        heapBytes: process.memoryUsage().heapUsed,
        mainCpuMs: now().cpuMs,
        cpuMs: toMs(process.cpuUsage()),
      };
      writeFileSync('/proc/self/clear_refs', RESET_PEAK);
      longest = { blockCpuMs: 0, blockWallMs: 0 };
      last = now();
      return sample;
    },
  });
}
