import { readFileSync } from 'node:fs';

import { mallocTrim, mallopt } from '@skep/io/libc/memory';

const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
const FREE_BYTES_MAX = 1024 * 1024;
const PAGE_BYTES = 4096;

/**
 * The C library raises these limits with the largest block that was ever freed, here a program's text, and then keeps
 * tens of megabytes that a compiler thread needed for a moment. A limit that is set stays as it is.
 */
export function limitFreeMemory(): void {
  mallopt(M_MMAP_THRESHOLD, FREE_BYTES_MAX);
  mallopt(M_TRIM_THRESHOLD, FREE_BYTES_MAX);
}

/** Gives what is free between used blocks back to the system. */
export function trimFreeMemory(): void {
  mallocTrim(0);
}

/** Memory of this process that is no part of a file. */
export function ownMemoryBytes(): number {
  const [, resident, shared] = readFileSync('/proc/self/statm', 'latin1').split(' ');
  return (Number(resident) - Number(shared)) * PAGE_BYTES;
}
