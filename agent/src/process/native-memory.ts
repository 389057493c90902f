import { readFileSync } from 'node:fs';

import koffi from 'koffi';

const libc = koffi.load('libc.so.6');
const setOption = libc.func('int mallopt(int option, int value)');
const trim = libc.func('int malloc_trim(size_t keep)');

const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
const FREE_BYTES_MAX = 1024 * 1024;
const PAGE_BYTES = 4096;

/**
 * The C library raises these limits with the largest block that was ever freed, here a program's text, and then keeps
 * tens of megabytes that a compiler thread needed for a moment. A limit that is set stays as it is.
 */
export function limitFreeMemory(): void {
  setOption(M_MMAP_THRESHOLD, FREE_BYTES_MAX);
  setOption(M_TRIM_THRESHOLD, FREE_BYTES_MAX);
}

/** Gives what is free between used blocks back to the system. */
export function trimFreeMemory(): void {
  trim(0);
}

/** Memory of this process that is no part of a file. */
export function ownMemoryBytes(): number {
  const [, resident, shared] = readFileSync('/proc/self/statm', 'latin1').split(' ');
  return (Number(resident) - Number(shared)) * PAGE_BYTES;
}
