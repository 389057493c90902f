import { readFileSync, readdirSync } from 'node:fs';

import { errnoOf } from '@skep/io/fs';
import { pollUntil } from '@skep/io/timers';
import { SwarmError, parseProcStat, type ProcStat } from '@skep/kernel';

/** Identifies a process. The start time guards against PID reuse. */
export interface ProcessRecord {
  readonly pid: number;
  readonly startTicks: string;
}

/** Returns undefined if the process does not exist. */
function statOf(pid: number): ProcStat | undefined {
  try {
    return parseProcStat(readFileSync(`/proc/${String(pid)}/stat`, 'utf8'));
  } catch {
    return undefined;
  }
}

export function recordProcess(pid: number): ProcessRecord {
  return { pid, startTicks: statOf(pid)?.startTicks ?? '' };
}

/** Reports whether the process is still running. A zombie is not. */
export function isAlive({ pid, startTicks }: ProcessRecord): boolean {
  const stat = statOf(pid);
  return stat !== undefined && stat.startTicks === startTicks && !stat.hasEnded;
}

/** Sends a signal to the process, unless it has exited or its PID was reused. */
export function signalProcess(target: ProcessRecord, signal: NodeJS.Signals): void {
  try {
    if (isAlive(target)) {
      process.kill(target.pid, signal);
    }
  } catch (error) {
    if (errnoOf(error) !== 'ESRCH') {
      throw error;
    }
  }
}

/** Lists the descendants of `root` in breadth-first order, excluding `root`. */
export function descendantsOf(root: number): number[] {
  const children = new Map<number, number[]>();
  for (const name of readdirSync('/proc')) {
    const pid = Number(name);
    const parent = Number.isInteger(pid) ? statOf(pid)?.parent : undefined;
    if (parent !== undefined) {
      children.set(parent, [...(children.get(parent) ?? []), pid]);
    }
  }
  const found: number[] = [];
  const queue = [root];
  for (let pid = queue.shift(); pid !== undefined; pid = queue.shift()) {
    const direct = children.get(pid) ?? [];
    found.push(...direct);
    queue.push(...direct);
  }
  return found;
}

/**
 * Polls until `condition` is true.
 * @throws SwarmError `deadline_exceeded` with the description.
 */
export async function waitUntil(
  description: string,
  condition: () => boolean | Promise<boolean>,
  { timeoutMs, everyMs = 25 }: { readonly timeoutMs: number; readonly everyMs?: number },
): Promise<void> {
  if (!(await pollUntil(condition, { timeoutMs, intervalMs: everyMs }))) {
    throw new SwarmError('deadline_exceeded', `${description}: timed out after ${String(timeoutMs)} ms`);
  }
}
