import { cpus } from 'node:os';

import { readTextIfPresent } from '@skep/io/fs';

const CPU_TICK_MS = 10;

/** Returns the CPU time of all threads of a process, and optionally of its reaped children. A process that has ended has none. */
export function cpuMs(pid = 0, { withChildren = false } = {}): number {
  const stat = readTextIfPresent(`/proc/${String(pid)}/stat`) ?? '';
  // utime and stime, then cutime and cstime.
  return stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, withChildren ? 15 : 13)
    .reduce((total, ticks) => total + Number(ticks) * CPU_TICK_MS, 0);
}

/** Returns the CPU time of the entire machine, including kernel threads and exited processes. */
export function machineCpuMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
}
