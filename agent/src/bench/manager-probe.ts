/* The benchmark preloads this module into the manager program. */
import { readFileSync, writeFileSync } from 'node:fs';
import { PerformanceObserver, constants, type PerformanceEntry } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';

import { profileCalls } from './cpu-profile.ts';
import { serve, type ManagerCalls, type ProfileCalls } from './fleet-protocol.ts';

const TICK_MS = 5;
/** Without a free CPU, the main thread does the marking of a full garbage collection, in about this time before its end. */
const MARKING_MS = 1000;
/** Resets the peak resident memory; see proc(5). */
const RESET_PEAK = '5';

type GcEntry = PerformanceEntry & { readonly detail: { readonly kind: number } };

const toMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;
const now = () => ({ cpuMs: toMs(process.threadCpuUsage()), wallMs: performance.now() });

if (isMainThread) {
  let last = now();
  let blocks: ReturnType<typeof now>[] = [];
  let collectedAtMs: number[] = [];
  let blockWallMs = 0;
  setInterval(() => {
    const before = last;
    last = now();
    blockWallMs = Math.max(blockWallMs, last.wallMs - before.wallMs);
    if (last.cpuMs - before.cpuMs > 4 * TICK_MS) {
      blocks.push({ cpuMs: last.cpuMs - before.cpuMs, wallMs: before.wallMs });
    }
  }, TICK_MS);
  new PerformanceObserver((list) => {
    for (const { detail, startTime, duration } of list.getEntries() as GcEntry[]) {
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) {
        collectedAtMs.push(startTime + duration);
      }
    }
  }).observe({ entryTypes: ['gc'] });
  const longest = (list: typeof blocks): number => list.reduce((max, { cpuMs }) => Math.max(max, cpuMs), 0);
  const isOutsideGc = ({ wallMs }: ReturnType<typeof now>): boolean =>
    !collectedAtMs.some((atMs) => atMs >= wallMs && atMs - wallMs <= MARKING_MS);
  serve<ManagerCalls & ProfileCalls>({
    ...profileCalls(),
    sample: () => {
      const peakBytes = 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]);
      const sample = {
        blockWallMs,
        blockCpuMs: longest(blocks),
        blockOutsideGcMs: longest(blocks.filter(isOutsideGc)),
        peakBytes,
        heapBytes: process.memoryUsage().heapUsed,
        mainCpuMs: now().cpuMs,
        cpuMs: toMs(process.cpuUsage()),
      };
      writeFileSync('/proc/self/clear_refs', RESET_PEAK);
      [blocks, collectedAtMs, blockWallMs] = [[], [], 0];
      last = now();
      return sample;
    },
  });
}
