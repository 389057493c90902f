import { errnoName } from '@skep/io/libc/errno';
import { mlock2 } from '@skep/io/libc/memory';

import { readFileOrEmpty } from './optional-files.ts';

const MLOCK_ONFAULT = 1;
/** A private, read-only mapping of a file. See proc_pid_maps(5). */
const CODE_MAPPING = /^([0-9a-f]+)-([0-9a-f]+) r-.p \S+ \S+ \d+ +\//gm;

/**
 * Keeps the code of this program and its libraries in memory. Before the kernel kills a container for lack of memory, it
 * evicts all code, regardless of `memory.low`, and a process can then stall for minutes. A page is locked only once it
 * is used, so this takes no additional memory. Child processes inherit no locks.
 */
export function lockCode(): void {
  for (const [, from = '', to = ''] of readFileOrEmpty('/proc/self/maps').matchAll(CODE_MAPPING)) {
    const start = BigInt(`0x${from}`);
    if (mlock2(start, BigInt(`0x${to}`) - start, MLOCK_ONFAULT) < 0) {
      throw new Error(errnoName());
    }
  }
}
