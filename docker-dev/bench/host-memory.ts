import { readFileSync } from 'node:fs';

import type { Host } from '../lab/host.ts';
import { descendantsOf } from '../lab/processes.ts';
import { cpuMs } from './process-cpu.ts';

/** Memory usage of one program on a host, in MB. */
export interface ProgramMemory {
  readonly program: string;
  readonly processes: number;
  /** Proportional set size (PSS). Shared pages are divided among their users, so the values can be summed. */
  readonly pssMb: number;
  /** The anonymous part of the PSS. It cannot be reclaimed by rereading a file, and no other host shares it. */
  readonly ownMb: number;
}

/** Host daemons, as opposed to container processes. */
const PROGRAMS: readonly (readonly [name: string, command: RegExp])[] = [
  ['swarmd', /\/swarmd\.mjs /],
  ['manager', /\/manager\.mjs /],
  ['postgres', /^postgres: |\/postgres /],
  ['conmon', /^\S*conmon /],
  ['proxy', /^\S*haproxy .*-f haproxy\.cfg/],
  ['peer proxy', /^(haproxy -f|traefik|caddy) /],
  ['dockerd', /^\S*dockerd /],
  ['containerd', /^\S*containerd /],
  ['containerd-shim', /^\S*containerd-shim/],
];

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    // The process exited after it was listed.
    return '';
  }
}

/** Returns the program name of a process, or undefined for a container process. */
function programOf(pid: number): string | undefined {
  const commandLine = readOrEmpty(`/proc/${String(pid)}/cmdline`).replaceAll('\0', ' ');
  return PROGRAMS.find(([, command]) => command.test(commandLine))?.[0];
}

/** Sums the memory of these processes by program, largest first. */
export function memoryOf(pids: readonly number[]): ProgramMemory[] {
  const found = new Map<string, ProgramMemory>();
  for (const pid of pids) {
    const program = programOf(pid);
    if (program !== undefined) {
      const rollup = readOrEmpty(`/proc/${String(pid)}/smaps_rollup`);
      const mb = (field: string): number =>
        Number(new RegExp(String.raw`^${field}:\s+(\d+)`, 'm').exec(rollup)?.[1] ?? 0) / 1024;
      const { processes, pssMb, ownMb } = found.get(program) ?? { processes: 0, pssMb: 0, ownMb: 0 };
      found.set(program, {
        program,
        processes: processes + 1,
        pssMb: pssMb + mb('Pss'),
        ownMb: ownMb + mb('Pss_Anon'),
      });
    }
  }
  return [...found.values()].toSorted((a, b) => b.pssMb - a.pssMb);
}

/** Returns the memory usage of all daemons on a host. */
export function hostMemory(host: Host): ProgramMemory[] {
  return memoryOf(host.init === undefined ? [] : descendantsOf(host.init.pid));
}

/** Returns the CPU time of all daemons on a host, with their threads and the child processes that they have reaped. */
export function hostCpuMs(host: Host): number {
  return (host.init === undefined ? [] : descendantsOf(host.init.pid))
    .filter((pid) => programOf(pid) !== undefined)
    .reduce((total, pid) => total + cpuMs(pid, { withChildren: true }), 0);
}
