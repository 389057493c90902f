/** A core dump would write private keys and secrets to disk. */
import { prctl } from '@skep/io/libc/process';

const PR_SET_DUMPABLE = 4;

/** Disables core dumps of this process. Unlike a resource limit, the flag is not inherited by containers. */
export function disableCoreDumps(): void {
  prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

/**
 * Returns a command line that runs `argv` and its children without core dumps. The kernel ignores the limit if a program
 * collects the dumps, so the filter also excludes all memory. See core(5).
 */
export function withoutCoreDumps(argv: readonly string[]): [string, ...string[]] {
  return ['/bin/sh', '-c', 'ulimit -c 0; echo 0 >/proc/self/coredump_filter; exec "$@"', 'sh', ...argv];
}
