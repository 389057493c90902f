import { constants } from 'node:fs';
import { posix } from 'node:path';
import { Readable, addAbortSignal } from 'node:stream';

import { SwarmError, isSwarmError } from '@skep/kernel';
import { TarReader, encodeTarHeader, tarEnd, tarPadding, type TarEntry } from '@skep/oci/tar';
import type { TaskStreamOpen } from '@skep/wire';

import type { ContainerApi, PathStat } from '../../engine/api/container-api.ts';
import { inputOf, pump, type OpenStream } from './open-stream.ts';

type Files = Pick<ContainerApi, 'statPath' | 'getArchive' | 'putArchive'>;

interface PathRequest {
  readonly containerId: string;
  readonly open: Exclude<TaskStreamOpen, { kind: 'connectPort' }>;
}

const TYPES: Readonly<Record<number, string>> = {
  [constants.S_IFREG]: 'file',
  [constants.S_IFDIR]: 'directory',
  [constants.S_IFLNK]: 'symlink',
};
const typeOf = ({ mode }: PathStat): string => TYPES[mode & constants.S_IFMT] ?? 'other';
const ignore = (): void => undefined;

/** Reads or writes a path of a container with the archive operations of `docker cp`. */
export async function servePath(
  files: Files,
  stream: OpenStream,
  { containerId, open }: PathRequest,
): Promise<void> {
  if (open.kind === 'statPath') {
    const stat = await files.statPath(containerId, open.path);
    const { sizeBytes, modifiedAtMs, mode, linkTarget } = stat;
    const view = {
      type: typeOf(stat),
      sizeBytes,
      modifiedAtMs,
      mode: mode & 0o7777,
      linkTarget: linkTarget || undefined,
    };
    await pump(stream, Readable.from([Buffer.from(JSON.stringify(view))]), 'stdout');
  } else if (open.kind === 'readPath') {
    const path = open.asTar ? open.path : await resolveFile(files, containerId, open.path);
    const tar = addAbortSignal(stream.abort.signal, (await files.getArchive(containerId, path)).tar);
    await pump(stream, open.asTar ? tar : contentOf(tar), 'stdout');
  } else {
    const input = inputOf(stream);
    const { path, tar } =
      open.fileBytes === undefined
        ? { path: open.path, tar: input }
        : await wrapFile(files, containerId, { path: open.path, sizeBytes: open.fileBytes, input });
    await files.putArchive(containerId, path, tar, { noOverwriteDirNonDir: true });
  }
}

/** Follows a symbolic link. @throws SwarmError unless the result is a regular file. */
async function resolveFile(files: Files, containerId: string, path: string): Promise<string> {
  const resolved = (await files.statPath(containerId, path)).linkTarget || path;
  if (typeOf(await files.statPath(containerId, resolved)) !== 'file') {
    throw new SwarmError(
      'invalid_argument',
      `path: ${path} is not a regular file; transfer it as a tar archive`,
    );
  }
  return resolved;
}

async function* contentOf(tar: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const parts: Buffer[] = [];
  const reader = new TarReader({
    entry: ignore,
    data: (part) => void parts.push(Buffer.from(part)),
    entryEnd: ignore,
  });
  for await (const chunk of tar) {
    reader.push(chunk);
    yield* parts.splice(0);
  }
  reader.finish();
}

/** Returns an archive of one file, with the owner and mode of the file that it replaces. */
async function wrapFile(
  files: Files,
  containerId: string,
  file: { readonly path: string; readonly sizeBytes: number; readonly input: Readable },
): Promise<{ readonly path: string; readonly tar: Readable }> {
  const { sizeBytes, input } = file;
  const existing = await resolveFile(files, containerId, file.path).catch((error: unknown) => {
    if (isSwarmError(error, 'not_found')) {
      return undefined;
    }
    throw error;
  });
  const replaced =
    existing === undefined
      ? undefined
      : await firstEntry((await files.getArchive(containerId, existing)).tar);
  const { mode = 0o644, uid = 0, gid = 0 } = replaced ?? {};
  const { dir, base } = posix.parse(posix.resolve('/', existing ?? file.path));
  const archive = async function* (): AsyncGenerator<Uint8Array> {
    yield encodeTarHeader({ path: base, type: 'file', sizeBytes, mode, uid, gid, modifiedAtMs: Date.now() });
    yield* input;
    yield Buffer.concat([tarPadding(sizeBytes), tarEnd()]);
  };
  return { path: dir, tar: Readable.from(archive(), { objectMode: false }).on('error', ignore) };
}

async function firstEntry(tar: AsyncIterable<Buffer>): Promise<TarEntry | undefined> {
  const entries: TarEntry[] = [];
  const reader = new TarReader({
    entry: (entry) => void entries.push(entry),
    data: ignore,
    entryEnd: ignore,
  });
  for await (const chunk of tar) {
    reader.push(chunk);
    if (entries.length > 0) {
      break;
    }
  }
  return entries[0];
}
