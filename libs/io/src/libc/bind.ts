import koffi from 'koffi';

const libc = koffi.load('libc.so.6');

/** A C function. It runs on the calling thread, and throws a TypeError if an argument does not fit its prototype. */
export interface NativeFunction {
  (...args: readonly unknown[]): number;
  /** Runs on the thread pool; the last argument is a callback. See `callInBackground`. */
  readonly async: (...args: readonly unknown[]) => void;
}

/** Binds a libc function by its C prototype. Call it at module level: a thread in a chroot cannot load libraries. */
export function bind(prototype: string): NativeFunction {
  return libc.func(prototype);
}

/** Binds a system call that has no wrapper in older C libraries. */
export function bindSyscall(number: number, parameters: string): (...args: readonly unknown[]) => number {
  const syscall = bind(`long syscall(long number, ${parameters})`);
  return (...args) => syscall(number, ...args);
}
