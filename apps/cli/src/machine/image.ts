import { existsSync, readdirSync, statSync, truncateSync } from 'node:fs';
import { open, statfs } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createZstdDecompress } from 'node:zlib';

import { run, spawn, waitForExit } from '@skep/io/process';
import { SwarmError, formatBytes } from '@skep/kernel';

import type { ImageArchitecture } from './record.ts';

/** A file that `npm run package -- --only machine` made: an archive of these members. */
export interface MachineImage {
  readonly path: string;
  readonly version: string;
  readonly architecture: ImageArchitecture;
}

const DISK = 'disk.img.zst';
const BLOCK_BYTES = 64 * 1024;
const ZEROS = Buffer.alloc(BLOCK_BYTES);
/** Unpacked, with what the first start writes. */
const ROOM_BYTES = 2 * 1024 ** 3;

/**
 * The newest image for an architecture in `folders`, which are looked at in this order.
 * @throws SwarmError `not_found` that says how to get one
 */
export function findImage(folders: readonly string[], architecture: ImageArchitecture): string {
  for (const folder of folders) {
    const names = existsSync(folder) ? readdirSync(folder) : [];
    const newest = newestImage(names, architecture, (name) => statSync(join(folder, name)).mtimeMs);
    if (newest !== undefined) {
      return join(folder, newest);
    }
  }
  throw new SwarmError(
    'not_found',
    `no machine image (skep-machine_*_${architecture}.tar) found in ${folders.join(' or ')}; ` +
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

/** Where images are looked for: here, beside this installation, and where the project makes them. */
export function imageFolders(program: string): readonly string[] {
  // apps/cli/dist/swarm.mjs, in an installation as in the project.
  const root = resolve(dirname(program), '../../..');
  return [process.cwd(), join(root, 'machine'), join(root, 'packages')];
}

/** What an image says it is. @throws SwarmError `invalid_argument` for a file that is none. */
export async function readImage(path: string): Promise<MachineImage> {
  const refuse = (why: string): SwarmError =>
    new SwarmError('invalid_argument', `${path} is not a machine image: ${why}`);
  if (!existsSync(path)) {
    throw refuse('file not found');
  }
  const member = readMember(path, 'machine.json');
  const json = await text(member.output);
  await member.end.catch((error: unknown) => {
    throw refuse(error instanceof Error ? error.message : 'cannot read the file');
  });
  const { version, architecture } = JSON.parse(json) as Omit<MachineImage, 'path'>;
  return { path, version, architecture };
}

/** Members of the archive, by the tar that Linux, macOS and Windows have. */
function readMember(path: string, member: string) {
  const tar = spawn('tar', ['-xOf', path, member], { stdio: ['ignore', 'pipe', 'pipe'], windowsHide: true });
  const end = waitForExit(tar).then(({ exitCode, stderr }) => {
    if (exitCode !== 0) {
      throw new Error(stderr.trim().split('\n')[0] ?? `tar exited with code ${String(exitCode)}`);
    }
  });
  // Who reads the output hears of its end first.
  end.catch(() => undefined);
  return { output: tar.stdout, end };
}

/** Makes the disk of a new machine, and its kernel beside it. The disk takes no more room than what is in it. */
export async function unpackImage(work: {
  readonly image: MachineImage;
  readonly folder: string;
  readonly diskBytes: number;
  readonly signal: AbortSignal;
}): Promise<void> {
  const { image, folder, diskBytes, signal } = work;
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize < ROOM_BYTES) {
    throw new SwarmError(
      'resource_exhausted',
      `${folder} has ${formatBytes(bavail * bsize)} free, but a machine requires ${formatBytes(ROOM_BYTES)}; free up disk space, or set XDG_DATA_HOME to a directory on a larger disk`,
    );
  }
  for (const name of ['vmlinuz', 'initrd']) {
    const file = await open(join(folder, name), 'w', 0o600);
    const member = readMember(image.path, name);
    await pipeline(member.output, file.createWriteStream(), { signal });
    await member.end;
  }
  const disk = join(folder, 'disk.img');
  const file = await open(disk, 'w', 0o600);
  try {
    if (process.platform === 'win32') {
      await makeSparse(disk);
    }
    const member = readMember(image.path, DISK);
    let at = 0;
    const writer = new Writable({
      write(chunk: Buffer, _encoding, done) {
        writeUnlessZero(file, chunk, at).then(() => {
          at += chunk.length;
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

async function writeUnlessZero(
  file: { write(buffer: Buffer, offset: number, length: number, position: number): Promise<unknown> },
  chunk: Buffer,
  at: number,
): Promise<void> {
  if (!chunk.equals(ZEROS.subarray(0, chunk.length))) {
    await file.write(chunk, 0, chunk.length, at);
  }
}

/** Other systems leave out by themselves what was never written. */
async function makeSparse(path: string): Promise<void> {
  await run('fsutil', ['sparse', 'setflag', path]);
}
