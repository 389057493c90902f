import {
  chmodSync,
  closeSync,
  existsSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';

import { buildInit } from '../init/init-source.ts';
import type { EngineContext } from '../state/engine-context.ts';

/** Programs that forward signals and reap children, as their packages call them; best first. */
const NAMES: readonly string[] = ['docker-init', 'catatonit', 'tini-static', 'tini'];
/** Distributions put them where people look for programs, or where other engines do. */
const DIRECTORIES: readonly string[] = [
  ...['/usr/bin', '/usr/sbin', '/usr/local/bin', '/usr/local/sbin', '/sbin'],
  ...['libexec', 'lib'].flatMap((kind) =>
    ['docker', 'podman', 'catatonit'].flatMap((owner) => [
      `/usr/${kind}/${owner}`,
      `/usr/local/${kind}/${owner}`,
    ]),
  ),
];
/** The program headers follow the file's own. */
const HEADER_BYTES = 4096;
const PT_INTERP = 3;

/** Returns the host path of the program for `--init`. Writes Skep's own if the file is missing, damaged or outdated. */
export function ensureInitProgram({
  paths,
  architecture,
}: Pick<EngineContext, 'paths' | 'architecture'>): string {
  const program = buildInit(architecture);
  if (program === undefined) {
    return findInitProgram();
  }
  const path = paths.initProgram;
  if (!existsSync(path) || !readFileSync(path).equals(program)) {
    // Running containers keep the file that they execute.
    writeFileSync(`${path}.new`, program);
    chmodSync(`${path}.new`, 0o555);
    renameSync(`${path}.new`, path);
  }
  return path;
}

/**
 * Finds an init program of the host, for architectures that Skep has none for. It must be static to run in any image.
 * @throws SwarmError `failed_precondition` with the package that brings one.
 */
export function findInitProgram(searchPath: string = process.env['PATH'] ?? ''): string {
  const directories = [...searchPath.split(':').filter((path) => path.startsWith('/')), ...DIRECTORIES];
  const found = directories.flatMap((directory) => NAMES.map((name) => join(directory, name))).filter(
    (path) => existsSync(path),
  );
  const program = found.find((path) => isStaticProgram(readHeader(path)));
  if (program === undefined) {
    const [useless] = found;
    const reason =
      useless === undefined
        ? 'no init program is installed on this host'
        : `the init program ${useless} needs libraries that an image may not have`;
    throw new SwarmError('failed_precondition', `--init: ${reason}: apt install catatonit`);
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

/** Whether a file begins as a program of ELF that asks for no loader. */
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
