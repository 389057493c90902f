import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { removeTreeSync } from '@skep/io/fs';
import { spawn, waitForExit } from '@skep/io/process';
import { SwarmError, defined } from '@skep/kernel';

import { listContextFiles } from './context-files.ts';

const TAR_MAGIC_OFFSET = 257;
const COMPRESSION_MAGICS: readonly Buffer[] = [
  Buffer.from([0x1f, 0x8b]),
  Buffer.from([0x28, 0xb5, 0x2f, 0xfd]),
  Buffer.from('BZh'),
  Buffer.from([0xfd, 0x37, 0x7a, 0x58, 0x5a]),
];

/** A build context: an archive to upload, or a URL that the engine fetches. */
export interface BuildContext {
  readonly archive?: Readable;
  readonly remote?: string;
  /** Relative to the context. */
  readonly dockerfile?: string;
}

/** Whether the text is a Git URL, such as `https://host/a.git`, `git://host/a` or `git@host:a`. */
export function isGitUrl(text: string): boolean {
  return /^(https?:\/\/[^#?]*\.git([#?].*)?$|git:\/\/|ssh:\/\/|git@[\w.-]+:)/.test(text);
}

/** Whether the bytes start a tar or a compressed archive. Any other input on stdin is a Dockerfile. */
export function isArchive(head: Buffer): boolean {
  const isTar = head.subarray(TAR_MAGIC_OFFSET, TAR_MAGIC_OFFSET + 5).toString('latin1') === 'ustar';
  return isTar || COMPRESSION_MAGICS.some((magic) => head.subarray(0, magic.length).equals(magic));
}

/**
 * Opens the context argument of `swarm build`: a directory, `-` for stdin, or a Git URL. With `isFiltered`, the archive
 * omits ignored files.
 */
export async function openContext(
  context: string,
  file: string | undefined,
  input: Readable,
  { isFiltered = false }: { readonly isFiltered?: boolean } = {},
): Promise<BuildContext> {
  const named = file === undefined ? {} : { dockerfile: file };
  if (isGitUrl(context)) {
    return { remote: context, ...named };
  }
  if (context === '-') {
    const { head, rest } = await peek(input);
    return isArchive(head) ? { archive: rest, ...named } : { archive: packDockerfile(await buffer(rest)) };
  }
  assertDirectory(context);
  // Validate before starting tar, so that an error does not leak the process.
  const dockerfile = file === undefined ? undefined : pathInContext(context, file);
  const files = isFiltered ? listContextFiles(context, dockerfile) : undefined;
  return defined<BuildContext>({ archive: packDirectory(context, { files }), dockerfile });
}

function assertDirectory(context: string): void {
  if (!statSync(context, { throwIfNoEntry: false })?.isDirectory()) {
    throw new SwarmError('invalid_argument', `build context ${context} is not a directory or a Git URL`);
  }
}

/** Returns the Dockerfile's path in the context. As in Docker, `file` is relative to the working directory. */
function pathInContext(context: string, file: string): string {
  const path = relative(resolve(context), resolve(file));
  if (path.startsWith('..') || isAbsolute(path)) {
    throw new SwarmError(
      'invalid_argument',
      `--file ${file} is outside the build context ${context}; move it into the context`,
    );
  }
  return path;
}

/** Files from another directory that are added on top of a context. */
interface Overlay {
  readonly directory: string;
  readonly names: readonly string[];
}

/** Streams a directory, or only its `files`, as a tar archive. The engine applies .dockerignore. */
export function packDirectory(
  directory: string,
  { overlay, files }: { readonly overlay?: Overlay; readonly files?: readonly string[] | undefined } = {},
): Readable {
  const output = new PassThrough();
  const overlayArgs = overlay === undefined ? [] : [`--directory=${overlay.directory}`, ...overlay.names];
  const selection = files === undefined ? ['.'] : ['--no-recursion', '--null', '--files-from=-'];
  const tar = spawn(
    'tar',
    ['--create', '--file=-', '--numeric-owner', `--directory=${directory}`, ...selection, ...overlayArgs],
    { stdio: ['pipe', 'pipe', 'pipe'] },
  );
  // The exit code reports a failure.
  tar.stdin.on('error', () => undefined).end(files && ['', ...files].map((name) => `./${name}\0`).join(''));
  waitForExit(tar).then(
    ({ exitCode, stderr }) =>
      exitCode === 0
        ? output.end()
        : output.destroy(
            new SwarmError('failed_precondition', `cannot archive ${directory}: ${stderr.trim()}`),
          ),
    (error: unknown) => output.destroy(error as Error),
  );
  output.once('close', () => tar.kill());
  tar.stdout.pipe(output, { end: false });
  return output;
}

/** Creates a context that contains only a Dockerfile. */
function packDockerfile(dockerfile: Buffer): Readable {
  const directory = mkdtempSync(join(tmpdir(), 'swarm-build-'));
  writeFileSync(join(directory, 'Dockerfile'), dockerfile);
  const archive = packDirectory(directory);
  archive.once('close', () => {
    removeTreeSync(directory);
  });
  return archive;
}

const EXTERNAL_DOCKERFILE = '.swarm.Dockerfile';
const IGNORE_FILE = '.dockerignore';

/** Archives a directory with an external Dockerfile, which is hidden from COPY. */
export function withDockerfile(directory: string, dockerfile: string | Uint8Array): BuildContext {
  assertDirectory(directory);
  const ignorePath = join(directory, IGNORE_FILE);
  const ignored = existsSync(ignorePath) ? readFileSync(ignorePath, 'utf8') : IGNORE_FILE;
  const overlay = mkdtempSync(join(tmpdir(), 'swarm-build-'));
  writeFileSync(join(overlay, EXTERNAL_DOCKERFILE), dockerfile);
  writeFileSync(join(overlay, IGNORE_FILE), `${ignored}\n${EXTERNAL_DOCKERFILE}\n`);
  const names = [EXTERNAL_DOCKERFILE, IGNORE_FILE].map((name) => `./${name}`);
  const archive = packDirectory(directory, { overlay: { directory: overlay, names } });
  archive.once('close', () => {
    removeTreeSync(overlay);
  });
  return { archive, dockerfile: EXTERNAL_DOCKERFILE };
}

async function peek(input: Readable): Promise<{ head: Buffer; rest: Readable }> {
  const chunks: Buffer[] = [];
  let size = 0;
  while (size < TAR_MAGIC_OFFSET + 5) {
    const chunk = input.read() as Buffer | null;
    if (chunk !== null) {
      chunks.push(chunk);
      size += chunk.length;
    } else if (input.readableEnded) {
      break;
    } else {
      await Promise.race([once(input, 'readable'), once(input, 'end')]);
    }
  }
  const head = Buffer.concat(chunks);
  return { head, rest: Readable.from(prepend(head, input), { objectMode: false }) };
}

async function* prepend(head: Buffer, input: Readable): AsyncGenerator<Buffer> {
  yield head;
  if (!input.readableEnded) {
    yield* input as AsyncIterable<Buffer>;
  }
}

/** Parses `KEY=VALUE` flags. As in Docker, a key without a value takes it from the environment. */
export function parsePairs(
  pairs: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  return Object.fromEntries(
    pairs.flatMap((pair): [string, string][] => {
      const equals = pair.indexOf('=');
      if (equals > 0) {
        return [[pair.slice(0, equals), pair.slice(equals + 1)]];
      }
      const value = environment[pair];
      return value === undefined ? [] : [[pair, value]];
    }),
  );
}
