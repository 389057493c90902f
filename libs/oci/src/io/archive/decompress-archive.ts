import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { spawn } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';

import { detectCompression } from '../../core/media-types.ts';
import { peek } from './decompress.ts';

const MAGIC_BYTES = 10;
const TAR_MAGIC_OFFSET = 257;
const STDERR_CHARS_MAX = 500;

interface Decompressor {
  readonly program: string;
  readonly args: readonly string[];
  readonly debianPackage: string;
  /** Matches the first bytes, in hexadecimal. */
  readonly magic: RegExp;
}

/** Programs for the formats that Node cannot decompress. */
const DECOMPRESSORS: readonly Decompressor[] = [
  // Includes the magic of the first block, because a plain tar may start with a file named "BZh...".
  {
    program: 'bzip2',
    args: ['-dc'],
    debianPackage: 'bzip2',
    magic: /^425a683[1-9](?:314159265359|177245385090)/,
  },
  // The highest preset needs 65 MiB.
  { program: 'xz', args: ['-dc', '--memlimit=1GiB'], debianPackage: 'xz-utils', magic: /^fd377a585a00/ },
];

/** Whether the first 512 bytes of a file are those of a tar archive or of a supported compression format. */
export function hasArchiveHeader(head: Buffer): boolean {
  return (
    detectCompression(head) !== 'none' ||
    findDecompressor(head) !== undefined ||
    head.toString('latin1', TAR_MAGIC_OFFSET, TAR_MAGIC_OFFSET + 5) === 'ustar'
  );
}

/**
 * Returns a stream that `ArchivePool.unpack` can read. It decompresses xz and bzip2, and passes plain, gzip and zstd
 * archives through. The stream fails with `invalid_argument` if the data is corrupt. Destroying it destroys `input`.
 */
export async function decompressArchive(input: Readable): Promise<Readable> {
  const chunks = (input as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  const { head, chunks: source } = await peek(chunks, MAGIC_BYTES);
  const decompressor = findDecompressor(head);
  return Readable.from(decompressor === undefined ? source : run(decompressor, source), {
    objectMode: false,
  }).once('close', () => void chunks.return?.());
}

function findDecompressor(head: Buffer): Decompressor | undefined {
  return DECOMPRESSORS.find(({ magic }) => magic.test(head.toString('hex', 0, MAGIC_BYTES)));
}

/** Ends only after the program has exited, so truncated output never looks complete. */
async function* run(
  { program, args, debianPackage }: Decompressor,
  source: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  const child = spawn(program, args, { cwd: '/' });
  let failure: Error | undefined;
  let stderr = '';
  child.on('error', (cause) => {
    failure ??= new SwarmError(
      'failed_precondition',
      `cannot run ${program} to decompress the archive (${cause.message}): install the package ${debianPackage} on this host`,
      { cause },
    );
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(0, STDERR_CHARS_MAX);
  });
  const exitCode = new Promise<number | null>((resolve) => child.once('close', resolve));
  const feed = async function* (): AsyncGenerator<Buffer> {
    try {
      yield* source;
    } catch (cause) {
      failure ??= new Error(errorMessage(cause), { cause });
    }
  };
  // A write fails when the program has exited. Its exit code gives the reason.
  pipeline(feed, child.stdin).catch(() => undefined);
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    if ((await exitCode) !== 0) {
      const [reason = ''] = stderr.trim().split(/;?\n/);
      failure ??= new SwarmError(
        'invalid_argument',
        `the ${program} archive cannot be decompressed: ${reason}`,
      );
    }
    if (failure !== undefined) {
      throw failure;
    }
  } finally {
    child.kill('SIGKILL');
  }
}
