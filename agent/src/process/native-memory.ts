import { mallopt } from '@skep/io/libc/memory';

const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
const FREE_BYTES_MAX = 1024 * 1024;

/**
 * Fixes malloc's thresholds. Otherwise glibc raises them to the largest block ever freed, here a script's source, and
 * then retains tens of megabytes that a compiler thread used briefly.
 */
export function limitFreeMemory(): void {
  mallopt(M_MMAP_THRESHOLD, FREE_BYTES_MAX);
  mallopt(M_TRIM_THRESHOLD, FREE_BYTES_MAX);
}
