import { readFileSync } from 'node:fs';

/** Counts the online CPUs. `os.cpus()` also reads the frequency of each one, which blocks the thread on a large host. */
export function onlineCpuCount(procStat = readFileSync('/proc/stat', 'latin1')): number {
  return procStat.match(/^cpu\d/gm)?.length ?? 1;
}
