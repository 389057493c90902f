import { isAbsolute } from 'node:path';

import { pollUntil } from '@skep/io/timers';

import { findOnPath } from '../process/posix-spawn.ts';
import { isProcessAlive, readPidFile, recordChildren } from '../process/process-record.ts';

export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const EXIT_POLLING = { timeoutMs: 5000, intervalMs: 10 };

/** Returns the path of a daemon, or undefined if it is not installed. */
export function findDaemon(name: string): string | undefined {
  // It runs in another working directory.
  return findOnPath(name, `${process.env['PATH'] ?? ''}:${SYSTEM_PATH}`).find(isAbsolute);
}

/** Stops the process in a PID file and its group, and waits for its children, which can outlive it. */
export async function stopProcessGroup(pidFile: string): Promise<void> {
  const record = readPidFile(pidFile);
  if (record === undefined) {
    return;
  }
  const processes = [record, ...recordChildren(record.pid)];
  const waitForExit = (): Promise<boolean> => pollUntil(() => !processes.some(isProcessAlive), EXIT_POLLING);
  process.kill(-record.pid, 'SIGTERM');
  if (!(await waitForExit())) {
    process.kill(-record.pid, 'SIGKILL');
    await waitForExit();
  }
}
