import { readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';

import { parseProcStat } from '@skep/kernel';

import { readFileOrEmpty } from './optional-files.ts';

/** Identifies a process by PID and start time, which guards against PID reuse. */
export interface ProcessRecord {
  readonly pid: number;
  readonly startTicks: string;
}

function statOf(pid: number): ReturnType<typeof parseProcStat> | undefined {
  try {
    return parseProcStat(readFileSync(`/proc/${String(pid)}/stat`, 'utf8'));
  } catch {
    return undefined;
  }
}

function startTicksOf(pid: number): string | undefined {
  const stat = statOf(pid);
  return stat?.hasEnded === false ? stat.startTicks : undefined;
}

export function recordProcess(pid: number): ProcessRecord {
  return { pid, startTicks: startTicksOf(pid) ?? '' };
}

export function isProcessAlive({ pid, startTicks }: ProcessRecord): boolean {
  return startTicks !== '' && startTicksOf(pid) === startTicks;
}

export function recordChildren(parent: number): ProcessRecord[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && statOf(Number(name))?.parent === parent)
    .map((name) => recordProcess(Number(name)));
}

/** Formats a PID file: `<pid> <start ticks>`. */
export function formatRecord({ pid, startTicks }: ProcessRecord): string {
  return `${String(pid)} ${startTicks}\n`;
}

export function parseRecord(text: string): ProcessRecord | undefined {
  const match = /^(\d+) (\d+)\s*$/.exec(text);
  return match === null ? undefined : { pid: Number(match[1]), startTicks: match[2] ?? '' };
}

/** Returns the process in a PID file, or undefined if there is no such file or the process has exited. */
export function readPidFile(path: string): ProcessRecord | undefined {
  const record = parseRecord(readFileOrEmpty(path));
  return record !== undefined && isProcessAlive(record) ? record : undefined;
}

export function writePidFile(path: string, record: ProcessRecord): void {
  writeFileSync(`${path}.new`, formatRecord(record));
  renameSync(`${path}.new`, path);
}
