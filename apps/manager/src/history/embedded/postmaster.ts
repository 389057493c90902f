import { readFileSync, readlinkSync, realpathSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { pollUntil } from '@skep/io/timers';
import { SwarmError, parseProcStat } from '@skep/kernel';

const PID_FILE = 'postmaster.pid';

/** Returns the PID of the server that runs on `dataDir`, if any. */
export function runningPostmaster(dataDir: string): number | undefined {
  try {
    const pid = Number(readFileSync(join(dataDir, PID_FILE), 'utf8').split('\n')[0]);
    // After a reboot, the PID may belong to any process, even to another server.
    const [program = '', ...args] = readFileSync(`/proc/${String(pid)}/cmdline`, 'utf8').split('\0');
    const isOurs = args.includes(dataDir) || isSameFile(`/proc/${String(pid)}/cwd`, dataDir);
    return program.endsWith('postgres') && isOurs ? pid : undefined;
  } catch {
    return undefined;
  }
}

/** Whether the program of a process is still a file below `directory`. An upgrade replaces or deletes that file. */
export function runsFrom(pid: number, directory: string): boolean {
  const link = `/proc/${String(pid)}/exe`;
  try {
    const program = readlinkSync(link);
    return program.startsWith(`${realpathSync(directory)}/`) && isSameFile(link, program);
  } catch {
    return false;
  }
}

function isSameFile(path: string, otherPath: string): boolean {
  try {
    const [one, other] = [statSync(path, { bigint: true }), statSync(otherPath, { bigint: true })];
    return one.dev === other.dev && one.ino === other.ino;
  } catch {
    return false;
  }
}

/**
 * Stops the server on `dataDir`, if any, and removes its lock file. PostgreSQL does not start if a power loss left that
 * file empty, or if its PID has been reused. It still detects surviving server processes by their shared memory.
 */
export async function stopPostmaster(dataDir: string): Promise<void> {
  const pid = runningPostmaster(dataDir);
  if (pid !== undefined) {
    await terminate(pid);
    if (isAlive(pid)) {
      throw new SwarmError(
        'unavailable',
        `the database process ${String(pid)} does not exit; check the disk of ${dataDir}`,
      );
    }
  }
  rmSync(join(dataDir, PID_FILE), { force: true });
}

export function isAlive(pid: number): boolean {
  try {
    return !parseProcStat(readFileSync(`/proc/${String(pid)}/stat`, 'utf8')).hasEnded;
  } catch {
    return false;
  }
}

/** SIGINT is PostgreSQL's fast shutdown, SIGQUIT the immediate one. */
export async function terminate(pid: number): Promise<void> {
  for (const [signal, waitMs] of [
    ['SIGINT', 8000],
    ['SIGQUIT', 2000],
    ['SIGKILL', 2000],
  ] as const) {
    try {
      process.kill(pid, signal);
    } catch {
      return;
    }
    if (await pollUntil(() => !isAlive(pid), { timeoutMs: waitMs, intervalMs: 10 })) {
      return;
    }
  }
}
