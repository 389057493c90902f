import { SwarmError, formatBytes, parseBytes, unwrap } from '@skep/kernel';

const GIB = 1024 ** 3;
/** Enough for Skep, its manager and PostgreSQL, with little left for containers. */
const MEMORY_MIN = GIB;
const DISK_MIN = 4 * GIB;
const DISK_DEFAULT = 60 * GIB;

export interface Shape {
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

export interface WantedShape {
  readonly cpus?: string;
  readonly memory?: string;
  readonly disk?: string;
}

/**
 * Resolves a machine's size from flags. The defaults are half of the CPUs (at most 4), a quarter of the memory (2 to 8
 * GiB), and a sparse disk.
 * @throws SwarmError `invalid_argument` that names the flag.
 */
export function shapeFor(
  wanted: WantedShape,
  host: { readonly cpus: number; readonly memoryBytes: number },
): Shape {
  const cpus = wanted.cpus === undefined ? clamp(Math.floor(host.cpus / 2), 1, 4) : Number(wanted.cpus);
  if (!Number.isInteger(cpus) || cpus < 1 || cpus > host.cpus) {
    throw new SwarmError(
      'invalid_argument',
      `--cpus ${wanted.cpus ?? ''}: use an integer from 1 to ${String(host.cpus)}, the number of CPUs of this computer`,
    );
  }
  const memoryBytes =
    wanted.memory === undefined
      ? clamp(wholeGib(host.memoryBytes / 4), 2 * GIB, 8 * GIB)
      : sizeOf('--memory', wanted.memory, MEMORY_MIN);
  if (memoryBytes > host.memoryBytes) {
    throw new SwarmError(
      'invalid_argument',
      `--memory ${wanted.memory ?? formatBytes(memoryBytes)}: this computer has only ${formatBytes(host.memoryBytes)}`,
    );
  }
  const diskBytes = wanted.disk === undefined ? DISK_DEFAULT : sizeOf('--disk', wanted.disk, DISK_MIN);
  return { cpus, memoryBytes, diskBytes };
}

function sizeOf(flag: string, text: string, min: number): number {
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

const wholeGib = (bytes: number): number => Math.floor(bytes / GIB) * GIB;
const clamp = (value: number, min: number, max: number): number => Math.min(Math.max(value, min), max);
