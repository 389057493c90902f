import { readFileSync } from 'node:fs';

/** Counts the online CPUs. `os.cpus()` also reads the frequency of each one, which blocks the thread on a large host. */
export function onlineCpuCount(): number {
  return readFileSync('/proc/stat', 'latin1').match(/^cpu\d/gm)?.length ?? 1;
}
