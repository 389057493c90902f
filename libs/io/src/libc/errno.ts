import { constants } from 'node:os';

import koffi from 'koffi';

import type { NativeFunction } from './bind.ts';

/** The errno values by name. */
export const ERRNO = constants.errno;

/** Of two names for one value, the first wins: `EAGAIN`, not `EWOULDBLOCK`. */
const NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(koffi.os.errno)
    .reverse()
    .map(([name, errno]) => [errno, name]),
);

/** Returns the errno of this thread's last native call. Read it before the next one. */
export function lastErrno(): number {
  return koffi.errno();
}

/** Returns the name of an errno value, such as `EEXIST`. The default is {@link lastErrno}. */
export function errnoName(errno: number = lastErrno()): string {
  return NAMES.get(errno) ?? `errno ${String(errno)}`;
}

/** Runs a call that may block on the thread pool. `errno` is meaningful only if `result` indicates a failure. */
export function callInBackground(
  native: NativeFunction,
  ...args: readonly unknown[]
): Promise<{ readonly result: number; readonly errno: number }> {
  return new Promise((resolve, reject) => {
    native.async(...args, (error: Error | null, result: number) => {
      if (error === null) {
        // The errno of the call is available only during this callback.
        resolve({ result, errno: lastErrno() });
      } else {
        reject(error);
      }
    });
  });
}
