import { readFileSync } from 'node:fs';

import type { Host } from '../lab/host.ts';
import { descendantsOf } from '../lab/processes.ts';

/** What one kind of process takes on a host, in MB. */
export interface ProgramMemory {
  readonly program: string;
  readonly processes: number;
  /** Shared pages in parts (PSS): the sum over all processes of the machine is what they take together. */
  readonly pssMb: number;
  /** The part of it that is no part of a file: it can never be read again, and no other host's process shares it. */
  readonly ownMb: number;
}

/** What runs on a host and is no container. */
const PROGRAMS: readonly (readonly [name: string, command: RegExp])[] = [
  ['swarmd', /\/swarmd\.mjs /],
  ['manager', /\/manager\.mjs /],
  ['postgres', /^postgres: |\/postgres /],
  ['conmon', /^\S*conmon /],
  ['dockerd', /^\S*dockerd /],
  ['containerd', /^\S*containerd /],
  ['containerd-shim', /^\S*containerd-shim/],
];

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    // The process has ended since it was listed.
    return '';
  }
}

/** The program that a command line runs; undefined for a container's. */
function programOf(commandLine: string): string | undefined {
  return PROGRAMS.find(([, command]) => command.test(commandLine))?.[0];
}

/** The memory of these processes by program, the largest first. */
function memoryOf(pids: readonly number[]): ProgramMemory[] {
  const found = new Map<string, ProgramMemory>();
  for (const pid of pids) {
    const program = programOf(textOf(`/proc/${String(pid)}/cmdline`).replaceAll('\0', ' '));
    if (program !== undefined) {
      const rollup = textOf(`/proc/${String(pid)}/smaps_rollup`);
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

/** The memory of everything of Skep on a host. */
export function hostMemory(host: Host): ProgramMemory[] {
  return memoryOf(host.init === undefined ? [] : descendantsOf(host.init.pid));
}
