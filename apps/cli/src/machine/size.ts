import { SwarmError, formatBytes, parseBytes, unwrap } from '@skep/kernel';

import type { MachineRecord } from './record.ts';

const GIB = 1024 ** 3;
/** Enough for Skep, its manager and PostgreSQL, with little left for containers. */
const MEMORY_MIN = GIB;
const DISK_MIN = 4 * GIB;
const DISK_DEFAULT = 60 * GIB;

type MachineSize = Pick<MachineRecord, 'cpus' | 'memoryBytes' | 'diskBytes'>;

export interface SizeFlags {
  readonly cpus?: string;
  readonly memory?: string;
  readonly disk?: string;
}

/**
 * Resolves a machine's size from flags. The defaults are half of the CPUs (at most 4), a quarter of the memory (2 to 8
 * GiB), and a sparse disk.
 * @throws SwarmError `invalid_argument` that names the flag.
 */
export function resolveMachineSize(
  flags: SizeFlags,
  host: { readonly cpus: number; readonly memoryBytes: number },
): MachineSize {
  const cpus = flags.cpus === undefined ? clamp(Math.floor(host.cpus / 2), 1, 4) : Number(flags.cpus);
  if (!Number.isInteger(cpus) || cpus < 1 || cpus > host.cpus) {
    throw new SwarmError(
      'invalid_argument',
      `--cpus ${flags.cpus ?? ''}: use an integer from 1 to ${String(host.cpus)}, the number of CPUs of this computer`,
    );
  }
  const memoryBytes =
    flags.memory === undefined
      ? clamp(floorToGib(host.memoryBytes / 4), 2 * GIB, 8 * GIB)
      : parseSize('--memory', flags.memory, MEMORY_MIN);
  if (memoryBytes > host.memoryBytes) {
    throw new SwarmError(
      'invalid_argument',
      `--memory ${flags.memory ?? formatBytes(memoryBytes)}: this computer has only ${formatBytes(host.memoryBytes)}`,
    );
  }
  const diskBytes = flags.disk === undefined ? DISK_DEFAULT : parseSize('--disk', flags.disk, DISK_MIN);
  return { cpus, memoryBytes, diskBytes };
}

function parseSize(flag: string, text: string, min: number): number {
  const bytes = unwrap(parseBytes(text));
  if (bytes < min) {
    throw new SwarmError(
      'invalid_argument',
      `${flag} ${text} is too small; use at least ${formatBytes(min)}, such as 8g`,
    );
  }
  // Round down to MiB, which is QEMU's memory unit and a multiple of the sector size.
  return Math.floor(bytes / 1024 ** 2) * 1024 ** 2;
}

const floorToGib = (bytes: number): number => Math.floor(bytes / GIB) * GIB;
const clamp = (value: number, min: number, max: number): number => Math.min(Math.max(value, min), max);
