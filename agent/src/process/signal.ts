import { isErrno } from '@skep/io/fs';

/** Sends a signal. A process that has already exited is not an error. */
export function signalProcess(pid: number, signal: NodeJS.Signals | number): void {
  try {
    process.kill(pid, signal);
  } catch (error: unknown) {
    if (!isErrno(error, 'ESRCH')) {
      throw error;
    }
  }
}
