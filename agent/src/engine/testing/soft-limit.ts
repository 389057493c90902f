import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { present } from '@skep/kernel';

import { cgroupDirectory, observeCgroups } from '../runtime/cgroup-host.ts';

/**
 * Returns the value that this kernel reports after a memory reservation is written. On cgroup v1, newer kernels accept
 * the write but ignore it.
 */
export function reportedReservation(bytes: number): string {
  const host = observeCgroups();
  if (host.version === 2) {
    return String(bytes);
  }
  const group = cgroupDirectory(host, 'memory', `skep-soft-limit-${String(process.pid)}`);
  const directory = present(group, 'the hierarchy of memory');
  const file = join(directory, 'memory.soft_limit_in_bytes');
  mkdirSync(directory);
  try {
    writeFileSync(file, String(bytes));
    return readFileSync(file, 'utf8').trim();
  } finally {
    rmdirSync(directory);
  }
}
