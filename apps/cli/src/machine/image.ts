import { existsSync, readdirSync, statSync, truncateSync } from 'node:fs';
import { open, statfs, type FileHandle } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createZstdDecompress } from 'node:zlib';

import { run, spawn, waitForExit } from '@skep/io/process';
import { SwarmError, formatBytes, stringAt, tryParseJson } from '@skep/kernel';

import type { ImageArchitecture } from './record.ts';

/** A tar archive built by `npm run package -- --only machine`. */
export interface MachineImage {
  readonly path: string;
  readonly version: string;
  readonly architecture: ImageArchitecture;
}

const DISK = 'disk.img.zst';
const BLOCK_BYTES = 64 * 1024;
const ZEROS = Buffer.alloc(BLOCK_BYTES);
/** The unpacked image, plus what the first boot writes. */
const REQUIRED_BYTES = 2 * 1024 ** 3;

/**
 * Returns the newest image for an architecture from the first directory that has one.
 * @throws SwarmError `not_found` with instructions to get one.
 */
export function findImage(directories: readonly string[], architecture: ImageArchitecture): string {
  for (const directory of directories) {
    const names = existsSync(directory) ? readdirSync(directory) : [];
    const newest = newestImage(names, architecture, (name) => statSync(join(directory, name)).mtimeMs);
    if (newest !== undefined) {
      return join(directory, newest);
    }
  }
  throw new SwarmError(
    'not_found',
    `no machine image (skep-machine_*_${architecture}.tar) found in ${directories.join(' or ')}; ` +
      'specify one with --image, or build one with "npm run package -- --only machine"',
  );
}

export function newestImage(
  names: readonly string[],
  architecture: ImageArchitecture,
  timeOf: (name: string) => number,
): string | undefined {
  return names
    .filter((name) => name.startsWith('skep-machine_') && name.endsWith(`_${architecture}.tar`))
    .toSorted((a, b) => timeOf(b) - timeOf(a))[0];
}

/** Returns the image search path: the working directory, the installation, and the repository's build output. */
export function imageDirectories(program: string): readonly string[] {
  // The program is apps/cli/dist/swarm.mjs, both installed and in the repository.
  const root = resolve(dirname(program), '../../..');
  return [process.cwd(), join(root, 'machine'), join(root, 'packages')];
}

/** Reads an image's metadata. @throws SwarmError `invalid_argument` if the file is not an image. */
export async function readImage(path: string): Promise<MachineImage> {
  const invalidImage = (reason: string): SwarmError =>
    new SwarmError('invalid_argument', `${path} is not a machine image: ${reason}`);
  if (!existsSync(path)) {
    throw invalidImage('file not found');
  }
  const member = readMember(path, 'machine.json');
  const json = await text(member.output);
  await member.end.catch((error: unknown) => {
    throw invalidImage(error instanceof Error ? error.message : 'cannot read the file');
  });
  const [version, architecture] = ['version', 'architecture'].map((key) => stringAt(tryParseJson(json), key));
  if (version === undefined || (architecture !== 'amd64' && architecture !== 'arm64')) {
    throw invalidImage('machine.json needs a version, and the architecture amd64 or arm64');
  }
  return { path, version, architecture };
}

/** Streams one member of the archive with the system tar, which Linux, macOS and Windows all have. */
function readMember(path: string, member: string) {
  const tar = spawn('tar', ['-xOf', path, member], { stdio: ['ignore', 'pipe', 'pipe'], windowsHide: true });
  const end = waitForExit(tar).then(({ exitCode, stderr }) => {
    if (exitCode !== 0) {
      throw new Error(stderr.trim().split('\n')[0] ?? `tar exited with code ${String(exitCode)}`);
    }
  });
  // Avoid an unhandled rejection: the caller awaits `end` only after reading the output.
  end.catch(() => undefined);
  return { output: tar.stdout, end };
}

/** Extracts the kernel and the sparse disk of a new machine. */
export async function unpackImage(options: {
  readonly image: MachineImage;
  readonly directory: string;
  readonly diskBytes: number;
  readonly signal: AbortSignal;
}): Promise<void> {
  const { image, directory, diskBytes, signal } = options;
  const { bavail, bsize } = await statfs(directory);
  if (bavail * bsize < REQUIRED_BYTES) {
    throw new SwarmError(
      'resource_exhausted',
      `${directory} has ${formatBytes(bavail * bsize)} free, but a machine requires ${formatBytes(REQUIRED_BYTES)}; free up disk space, or set XDG_DATA_HOME to a directory on a larger disk`,
    );
  }
  for (const name of ['vmlinuz', 'initrd']) {
    const file = await open(join(directory, name), 'w', 0o600);
    const member = readMember(image.path, name);
    await pipeline(member.output, file.createWriteStream(), { signal });
    await member.end;
  }
  const disk = join(directory, 'disk.img');
  const file = await open(disk, 'w', 0o600);
  try {
    if (process.platform === 'win32') {
      // Other systems create sparse files by default.
      await run('fsutil', ['sparse', 'setflag', disk]);
    }
    const member = readMember(image.path, DISK);
    let offset = 0;
    const writer = new Writable({
      write(chunk: Buffer, _encoding, done) {
        writeUnlessZero(file, chunk, offset).then(() => {
          offset += chunk.length;
          done();
        }, done);
      },
    });
    await pipeline(member.output, createZstdDecompress({ chunkSize: BLOCK_BYTES }), writer, { signal });
    await member.end;
  } finally {
    await file.close();
  }
  truncateSync(disk, diskBytes);
}

async function writeUnlessZero(file: FileHandle, chunk: Buffer, offset: number): Promise<void> {
  if (!chunk.equals(ZEROS.subarray(0, chunk.length))) {
    await file.write(chunk, 0, chunk.length, offset);
  }
}
