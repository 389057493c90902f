import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';

import { spawn } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { UpgradePackage } from '@skep/model';

export type PackageFacts = Pick<UpgradePackage, 'kind' | 'architecture' | 'version'>;

const AR_MAGIC = '!<arch>\n';
const AR_HEADER_BYTES = 60;
const TAR_BLOCK_BYTES = 512;
/** The size limit of the control files in a .deb. The checksum list is the largest. */
const CONTROL_BYTES_MAX = 4 * 1024 * 1024;

/** A tarball has one top-level directory, whose name contains the version and architecture. */
const TARBALL_FOLDER = /^skep-(\d[^/]*)-linux-(x64|arm64)\//;
const ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' } as const;

/** An inclusive byte range of a file. */
interface Part {
  readonly path: string;
  readonly start: number;
  readonly end?: number;
}

/**
 * Reads the kind, version and architecture of a package file.
 * @throws SwarmError `invalid_argument` if it is not a Skep package.
 */
export async function inspectPackage(path: string): Promise<PackageFacts> {
  const head = await readAt(path, 0, AR_MAGIC.length);
  return head.toString('latin1') === AR_MAGIC ? inspectDeb(path) : inspectTarball(path);
}

async function inspectDeb(path: string): Promise<PackageFacts> {
  for (let offset = AR_MAGIC.length; ;) {
    const header = (await readAt(path, offset, AR_HEADER_BYTES)).toString('latin1');
    const size = Number.parseInt(header.slice(48, 58), 10);
    const name = header.slice(0, 16).replace(/\/?\s*$/, '');
    if (header.length < AR_HEADER_BYTES || !Number.isSafeInteger(size)) {
      throw invalidPackage('it has no control files');
    }
    const start = offset + AR_HEADER_BYTES;
    if (name.startsWith('control.tar')) {
      const part = { path, start, end: start + size - 1 };
      return controlFacts(await unpack(part, CONTROL_BYTES_MAX));
    }
    // Members of an ar archive start at even offsets.
    offset = start + size + (size % 2);
  }
}

function controlFacts(archive: Buffer): PackageFacts {
  const control = fileIn(archive, 'control');
  const field = (name: string): string =>
    new RegExp(`^${name}:[ \\t]*(.*)$`, 'm').exec(control)?.[1]?.trim() ?? '';
  const architecture = field('Architecture');
  if (field('Package') !== 'skep') {
    throw invalidPackage(`the package name is ${JSON.stringify(field('Package'))}`);
  }
  if (architecture !== 'amd64' && architecture !== 'arm64') {
    throw invalidPackage(`its architecture is ${JSON.stringify(architecture)}`);
  }
  return { kind: 'deb', architecture, version: field('Version') };
}

async function inspectTarball(path: string): Promise<PackageFacts> {
  const folder = nameAt(await unpack({ path, start: 0 }, TAR_BLOCK_BYTES), 0);
  const [, version, machine] = TARBALL_FOLDER.exec(folder) ?? [];
  if (version === undefined || (machine !== 'x64' && machine !== 'arm64')) {
    throw invalidPackage('it is neither a .deb nor a Skep tarball');
  }
  return { kind: 'tar', architecture: ARCHITECTURES[machine], version };
}

function invalidPackage(why: string): SwarmError {
  return new SwarmError('invalid_argument', `the file is not a Skep package: ${why}`);
}

function nameAt(archive: Buffer, offset: number): string {
  return archive.toString('utf8', offset, offset + 100).replace(/\0.*$/s, '');
}

/** Returns the text of a top-level file in a tar archive, or an empty string if it is missing. */
function fileIn(archive: Buffer, fileName: string): string {
  for (let offset = 0; offset + TAR_BLOCK_BYTES <= archive.length;) {
    const size = Number.parseInt(archive.toString('latin1', offset + 124, offset + 136), 8) || 0;
    const start = offset + TAR_BLOCK_BYTES;
    if (nameAt(archive, offset).replace(/^\.\//, '') === fileName) {
      return archive.toString('utf8', start, start + size);
    }
    offset = start + Math.ceil(size / TAR_BLOCK_BYTES) * TAR_BLOCK_BYTES;
  }
  return '';
}

async function readAt(path: string, offset: number, length: number): Promise<Buffer> {
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, offset);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

/** Decompresses the first `bytesMax` bytes of a range, in any supported format. */
async function unpack(part: Part, bytesMax: number): Promise<Buffer> {
  const magic = (await readAt(part.path, part.start, 6)).toString('hex');
  const packed = createReadStream(part.path, part);
  try {
    return await firstBytes(unpacker(packed, magic), bytesMax);
  } catch (error) {
    throw error instanceof SwarmError ? error : invalidPackage(errorMessage(error));
  } finally {
    packed.destroy();
  }
}

function unpacker(packed: Readable, magic: string): Readable {
  if (magic.startsWith('fd377a585a00')) {
    return unpackXz(packed);
  }
  if (!magic.startsWith('1f8b') && !magic.startsWith('28b52ffd')) {
    return packed;
  }
  const unpacked = magic.startsWith('1f8b') ? createGunzip() : createZstdDecompress();
  packed.on('error', (error) => unpacked.destroy(error));
  return packed.pipe(unpacked);
}

/** Node has no xz decoder, but the supported distributions do. */
function unpackXz(packed: Readable): Readable {
  const xz = spawn('xz', ['--decompress', '--stdout'], { cwd: '/', stdio: ['pipe', 'pipe', 'ignore'] });
  xz.on('error', () => {
    xz.stdout.destroy(
      new SwarmError(
        'failed_precondition',
        'the manager cannot read the package: install xz-utils on its host',
      ),
    );
  });
  // The process is killed as soon as enough was read.
  xz.stdin.on('error', () => undefined);
  xz.stdout.on('close', () => xz.kill('SIGKILL'));
  packed.pipe(xz.stdin);
  return xz.stdout;
}

async function firstBytes(stream: Readable, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stream) {
    chunks.push(chunk as Buffer);
    size += (chunk as Buffer).length;
    if (size >= bytesMax) {
      break;
    }
  }
  return Buffer.concat(chunks).subarray(0, bytesMax);
}
