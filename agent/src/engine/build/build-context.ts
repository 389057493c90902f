import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { mkdir, open, readFile, realpath, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';

import { SwarmError, unwrap } from '@skep/kernel';
import { detectCompression, type ArchivePool } from '@skep/oci';

import type { BuildRequest, BuildSource } from '../api/build-api.ts';
import { fetchGitSource, parseGitUrl } from './git-source.ts';
import { fetchSource, parseSourceUrl } from './url-source.ts';

const CONTEXT_BYTES_MAX = 256 * 1024 ** 3;
const DOWNLOAD_BYTES_MAX = 16 * 1024 ** 3;
const DOCKERFILE_BYTES_MAX = 1024 * 1024;
const TAR_MAGIC_OFFSET = 257;
const TAR_HEADER_BYTES = 512;
const DEFAULT_NAMES: readonly string[] = ['Dockerfile', 'dockerfile'];

/** Programs that unpack what Node does not, with the first bytes of their archives. */
const UNPACKERS: readonly { readonly program: string; readonly magic: Buffer }[] = [
  { program: 'bzip2', magic: Buffer.from('BZh') },
  { program: 'xz', magic: Buffer.from([0xfd, 0x37, 0x7a, 0x58, 0x5a, 0x00]) },
];

export interface BuildContext {
  readonly directory: string;
  readonly dockerfile: string;
  /** A file with the patterns of what COPY must not see. */
  readonly ignoreFile: string;
}

interface SourcePlace {
  /** A new directory is made there. */
  readonly root: string;
  readonly pool: ArchivePool;
  readonly signal: AbortSignal | undefined;
}

/** Brings the files of a build into `work` and finds the Dockerfile among them. Nothing in them can point outside. */
export async function openBuildContext(request: {
  readonly build: Pick<BuildRequest, 'source' | 'dockerfile' | 'dockerfileText' | 'isFiltered' | 'signal'>;
  readonly work: string;
  readonly pool: ArchivePool;
}): Promise<BuildContext> {
  const { build, work, pool } = request;
  const place = { root: join(work, 'context'), pool, signal: build.signal };
  const { directory, text } = await openSource(build.source, place);
  const given = build.dockerfileText ?? text;
  const dockerfile =
    given === undefined
      ? await readDockerfile(pool, directory, build.dockerfile)
      : readableText(given, build.dockerfile ?? 'Dockerfile');
  const ignoreFile = join(work, 'ignore');
  // A copy, so that the builder neither follows a link nor finds the file of another convention.
  await writeFile(ignoreFile, build.isFiltered === true ? '' : await readIgnoreFile(pool, directory));
  return { directory, dockerfile, ignoreFile };
}

/** Brings the files of a source into a new directory; `text` is what came, when it was one file and no archive. */
export async function openSource(
  source: BuildSource,
  { root, pool, signal }: SourcePlace,
): Promise<{ readonly directory: string; readonly text?: string }> {
  await mkdir(root, { mode: 0o755 });
  if (source.kind === 'git') {
    const repository = unwrap(parseGitUrl(source.url));
    return { directory: await insideOf(root, await fetchGitSource(repository, root, signal)) };
  }
  if (source.kind === 'url') {
    const path = `${root}.download`;
    await fetchSource(unwrap(parseSourceUrl(source.url)), { path, bytesMax: DOWNLOAD_BYTES_MAX, signal });
    if (!(await isArchive(path))) {
      return { directory: root, text: await readShortText(path) };
    }
    const archive = createReadStream(path);
    await unpackContext(archive, { root, pool, signal });
    await rm(path);
    return { directory: root };
  }
  await unpackContext(source.archive, { root, pool, signal });
  return { directory: root };
}

async function unpackContext(archive: Readable, { root, pool, signal }: SourcePlace): Promise<void> {
  await pool.unpack(
    {
      kind: 'unpack',
      root,
      directory: '',
      asLayer: false,
      owner: { uid: 0, gid: 0 },
      bytesMax: CONTEXT_BYTES_MAX,
    },
    { input: await unpacked(archive), signal },
  );
}

/** What archives begin with; plain ones say it further on. */
async function isArchive(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    const first = Buffer.alloc(TAR_HEADER_BYTES);
    await file.read(first, 0, first.length, 0);
    return (
      detectCompression(first) !== 'none' ||
      UNPACKERS.some(({ magic }) => first.subarray(0, magic.length).equals(magic)) ||
      first.subarray(TAR_MAGIC_OFFSET).toString('latin1').startsWith('ustar')
    );
  } finally {
    await file.close();
  }
}

async function readShortText(path: string): Promise<string> {
  if ((await stat(path)).size > DOCKERFILE_BYTES_MAX) {
    throw new SwarmError('too_large', 'what is at the address is neither an archive nor a Dockerfile');
  }
  return readFile(path, 'utf8');
}

async function insideOf(root: string, directory: string): Promise<string> {
  const [outer, inner] = await Promise.all([realpath(root), realpath(directory)]).catch((cause: unknown) => {
    throw new SwarmError('invalid_argument', 'the git repository has no such directory', { cause });
  });
  if (inner !== outer && !inner.startsWith(`${outer}/`)) {
    throw new SwarmError('invalid_argument', 'the directory in the git repository leads out of it');
  }
  return inner;
}

async function readDockerfile(pool: ArchivePool, root: string, wanted: string | undefined): Promise<string> {
  const names = wanted === undefined || wanted === 'Dockerfile' ? DEFAULT_NAMES : [wanted];
  const found = await pool.read({ kind: 'read', root, paths: names, bytesMax: DOCKERFILE_BYTES_MAX });
  const bytes = found.find((each) => each !== undefined);
  const name = names[0] ?? '';
  if (bytes === undefined) {
    throw new SwarmError('invalid_argument', `Cannot locate specified Dockerfile: ${name.slice(0, 200)}`);
  }
  return readableText(new TextDecoder().decode(bytes), name);
}

function readableText(bytes: string, name: string): string {
  const text = bytes.replace(/^\uFEFF/, '');
  if (text.trim() === '') {
    throw new SwarmError('invalid_argument', `the Dockerfile (${name.slice(0, 200)}) cannot be empty`);
  }
  if (text.length > DOCKERFILE_BYTES_MAX) {
    throw new SwarmError('too_large', `the Dockerfile (${name.slice(0, 200)}) is longer than 1 MiB`);
  }
  return text;
}

async function readIgnoreFile(pool: ArchivePool, root: string): Promise<Uint8Array> {
  const paths = ['.dockerignore'];
  const [bytes] = await pool.read({ kind: 'read', root, paths, bytesMax: DOCKERFILE_BYTES_MAX });
  return bytes ?? Buffer.alloc(0);
}

/** The archive as the unpacking thread can read it. */
async function unpacked(archive: Readable): Promise<Readable> {
  const first = await firstBytes(archive);
  const unpacker = UNPACKERS.find(({ magic }) => first.subarray(0, magic.length).equals(magic));
  if (unpacker === undefined) {
    return archive;
  }
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', '--', unpacker.program, '-dc'], {
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  child.once('error', (error) => child.stdout.destroy(error));
  child.once('close', (code) => {
    if (code !== 0) {
      child.stdout.destroy(
        new SwarmError('invalid_argument', `the context could not be unpacked with ${unpacker.program}`),
      );
    }
  });
  // What is left when the reader has had enough is not an error of its own.
  child.stdin.on('error', () => archive.unpipe());
  archive.pipe(child.stdin);
  return child.stdout;
}

async function firstBytes(archive: Readable): Promise<Buffer> {
  for (;;) {
    const chunk = archive.read() as Buffer | null;
    if (chunk !== null) {
      archive.unshift(chunk);
      return chunk;
    }
    if (archive.readableEnded || archive.destroyed) {
      return Buffer.alloc(0);
    }
    await Promise.race([once(archive, 'readable'), once(archive, 'end'), once(archive, 'close')]);
  }
}
