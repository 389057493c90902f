import { readFileSync } from 'node:fs';

import { parseProcStat } from '@skep/kernel';

/** Identifies a process by PID and start time, which guards against PID reuse. */
export interface ProcessRecord {
  readonly pid: number;
  readonly startTicks: string;
}

function startTicksOf(pid: number): string | undefined {
  try {
    const { hasEnded, startTicks } = parseProcStat(readFileSync(`/proc/${String(pid)}/stat`, 'utf8'));
    return hasEnded ? undefined : startTicks;
  } catch {
    return undefined;
  }
}

export function recordProcess(pid: number): ProcessRecord {
  return { pid, startTicks: startTicksOf(pid) ?? '' };
}

export function isProcessAlive({ pid, startTicks }: ProcessRecord): boolean {
  return startTicks !== '' && startTicksOf(pid) === startTicks;
}

/** Formats a PID file: `<pid> <start ticks>`. */
export function formatRecord({ pid, startTicks }: ProcessRecord): string {
  return `${String(pid)} ${startTicks}\n`;
}

export function parseRecord(text: string): ProcessRecord | undefined {
  const match = /^(\d+) (\d+)\s*$/.exec(text);
  return match === null ? undefined : { pid: Number(match[1]), startTicks: match[2] ?? '' };
}
