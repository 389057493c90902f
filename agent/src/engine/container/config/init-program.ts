import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';

/** Packages have a static tini next to the bundled agent. A checkout uses the one that `npm start` installs. */
const SHIPPED = join(import.meta.dirname, `tini-${process.arch}`);
/** Names of init programs that forward signals and reap children, in order of preference. */
const NAMES: readonly string[] = ['docker-init', 'tini-static', 'catatonit', 'tini'];
/** Standard binary directories, and those of other container engines. */
const DIRECTORIES: readonly string[] = [
  ...['/usr/bin', '/usr/sbin', '/usr/local/bin', '/usr/local/sbin', '/sbin'],
  ...['libexec', 'lib'].flatMap((kind) =>
    ['docker', 'podman', 'catatonit'].flatMap((owner) => [
      `/usr/${kind}/${owner}`,
      `/usr/local/${kind}/${owner}`,
    ]),
  ),
];
/** Enough for the ELF header and the program headers that follow it. */
const HEADER_BYTES = 4096;
const PT_INTERP = 3;

/**
 * Finds the program that becomes PID 1 with `--init`. It must be static to run in any image.
 * @throws SwarmError `failed_precondition` that names the package to install.
 */
export function findInitProgram(searchPath: string = process.env['PATH'] ?? ''): string {
  const directories = [...searchPath.split(':').filter((path) => path.startsWith('/')), ...DIRECTORIES];
  const hostCandidates = directories.flatMap((directory) => NAMES.map((name) => join(directory, name)));
  const found = [SHIPPED, ...hostCandidates].filter((path) => existsSync(path));
  const program = found.find((path) => isStaticProgram(readHeader(path)));
  if (program === undefined) {
    const [dynamic] = found;
    const reason =
      dynamic === undefined
        ? 'no init program is installed on this host'
        : `the init program ${dynamic} requires shared libraries that an image may not have`;
    throw new SwarmError('failed_precondition', `--init: ${reason}: apt install tini`);
  }
  return program;
}

function readHeader(path: string): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  const fd = openSync(path, 'r');
  try {
    return header.subarray(0, readSync(fd, header, 0, HEADER_BYTES, 0));
  } finally {
    closeSync(fd);
  }
}

/** Whether `header` belongs to an ELF executable without an interpreter. */
export function isStaticProgram(header: Buffer): boolean {
  if (header.length < 64 || header.toString('latin1', 0, 4) !== '\x7fELF') {
    return false;
  }
  const is64Bit = header[4] === 2;
  const start = is64Bit ? Number(header.readBigUInt64LE(32)) : header.readUInt32LE(28);
  const size = header.readUInt16LE(is64Bit ? 54 : 42);
  const count = header.readUInt16LE(is64Bit ? 56 : 44);
  if (start + size * count > header.length) {
    return false;
  }
  return Array.from({ length: count }, (_, index) => header.readUInt32LE(start + index * size)).every(
    (type) => type !== PT_INTERP,
  );
}
