import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';

import { isErrno } from '@skep/io/fs';
import { runChecked } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { ProcessTable } from '../../api/container-api.ts';
import { cgroupDirectory, type CgroupHost } from '../../runtime/cgroup-host.ts';

const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;
/** A longer PID list may not fit in one argument. */
const LISTED_MAX = 4096;

/** Returns the host PIDs of all processes in a cgroup and its descendants. */
export async function cgroupPids(host: CgroupHost, cgroupsPath: string): Promise<ReadonlySet<number>> {
  const root = cgroupDirectory(host, host.version === 2 ? 'unified' : 'pids', cgroupsPath);
  const pids = new Set<number>();
  const pending = root === undefined ? [] : [root];
  for (let directory = pending.pop(); directory !== undefined; directory = pending.pop()) {
    try {
      const [text, children] = await Promise.all([
        readFile(join(directory, 'cgroup.procs'), 'utf8'),
        readdir(directory, { withFileTypes: true }),
      ]);
      text
        .split('\n')
        .filter((line) => line !== '')
        .forEach((line) => pids.add(Number(line)));
      for (const child of children.filter((entry) => entry.isDirectory())) {
        pending.push(join(directory, child.name));
      }
    } catch (error: unknown) {
      if (!isErrno(error, 'ENOENT') && !isErrno(error, 'ENODEV')) {
        throw error;
      }
    }
  }
  return pids;
}

/**
 * Lists a container's processes with the host's `ps`, as `docker top` does. The output needs a PID column, which is
 * used to filter out other processes.
 */
export async function readProcessTable(pids: ReadonlySet<number>, psOptions: string): Promise<ProcessTable> {
  const options = psOptions.trim() === '' ? ['-ef'] : psOptions.trim().split(/\s+/);
  let output: string;
  try {
    // Without a selection option (as with `-o pid,args`), ps lists only the caller's processes. Pass the container's
    // PIDs, unless other options conflict with that.
    const isListable = pids.size > 0 && pids.size <= LISTED_MAX && !options.includes('-ef');
    output =
      (isListable ? await ps([...options, `-q${[...pids].join(',')}`]).catch(() => undefined) : undefined) ??
      (await ps(options));
  } catch (cause) {
    throw new SwarmError(
      'invalid_argument',
      `ps ${options.join(' ')} failed: ${errorMessage(cause).slice(0, 300)}`,
      {
        cause,
      },
    );
  }
  return parseProcessTable(output, pids);
}

function ps(options: readonly string[]): Promise<string> {
  const environment = { PATH: process.env['PATH'] ?? '' };
  return runChecked('ps', options, { stdoutBytesMax: OUTPUT_BYTES_MAX, env: environment });
}

/** Splits the output of `ps` into columns; the last one keeps its spaces. */
export function parseProcessTable(output: string, pids: ReadonlySet<number>): ProcessTable {
  const [header = '', ...rows] = output.split('\n');
  const titles = header.trim().split(/\s+/);
  const pidColumn = titles.indexOf('PID');
  if (pidColumn === -1) {
    throw new SwarmError('invalid_argument', "couldn't find PID field in ps output");
  }
  const processes = rows
    .map((row) => splitRow(row, titles.length))
    .filter((fields) => pids.has(Number(fields[pidColumn])));
  return { titles, processes };
}

function splitRow(row: string, columns: number): string[] {
  const fields = row.trim().split(/\s+/);
  if (fields.length <= columns) {
    return fields;
  }
  return [...fields.slice(0, columns - 1), fields.slice(columns - 1).join(' ')];
}
