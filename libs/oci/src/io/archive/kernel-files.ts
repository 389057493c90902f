import { statfsSync, type Stats } from 'node:fs';

import { rawPath } from '@skep/io/raw-path';

/** The magic numbers of statfs(2). */
const FILE_SYSTEMS = {
  proc: 0x9fa0,
  sysfs: 0x62656572,
  cgroup: 0x27e0eb,
  cgroup2: 0x63677270,
  debugfs: 0x64626720,
  tracefs: 0x74726163,
};

/** Whether the kernel generates a file or directory. Such files report a wrong size, and reading them can block. */
export function isKernelFile(path: string, stats: Stats): boolean {
  return (
    stats.blocks === 0 &&
    !stats.isSymbolicLink() &&
    Object.values(FILE_SYSTEMS).includes(statfsSync(rawPath(path)).type)
  );
}
