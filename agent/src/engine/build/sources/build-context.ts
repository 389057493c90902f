import { createReadStream } from 'node:fs';
import { readFile, rm, stat } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { ignoreLines } from '@skep/buildkit/patterns';
import { SwarmError, decodeTextLossy, unwrap } from '@skep/kernel';
import { parseBooleanOption } from '@skep/model';
import { decompressArchive, hasArchiveHeader } from '@skep/oci';
import { resolveInRoot, statOf } from '@skep/oci/confined';

import type { BuildSource, ClientDirectory, ListedFile } from '../../api/build-api.ts';
import { fetchSource, parseSourceUrl } from '../../image/url-source.ts';
import { cacheKey } from '../cache/cache-key.ts';
import { contextChanges, type ContextCopy } from '../cache/context-copies.ts';
import { downloadCheckOf } from '../session/blocked-networks.ts';
import type { Build } from '../session/build.ts';
import { checkOut } from './remote-inputs.ts';

const CONTEXT_BYTES_MAX = 256 * 1024 ** 3;
const DOCKERFILE_BYTES_MAX = 1024 * 1024;
const DEFAULT_NAMES: readonly string[] = ['Dockerfile', 'dockerfile'];

export interface OpenedContext {
  readonly directory: string;
  /** The content of a URL that is not an archive. */
  readonly text?: string;
  /** Cached content keys of inputs. */
  readonly digests?: Map<string, string>;
}

/** Reads the Dockerfile. The directory is undefined if the client sends its files on demand. */
export async function openMainContext(
  build: Build,
): Promise<{ readonly dockerfile: string; readonly directory: string | undefined }> {
  const { source, dockerfileText, dockerfile: name = 'Dockerfile', isFiltered = false } = build.request;
  if (source.kind === 'client' && dockerfileText !== undefined) {
    return { dockerfile: checkedText(dockerfileText, name), directory: undefined };
  }
  const { directory, text } = await openSource(build, source, ['/']);
  const dockerfile =
    dockerfileText ??
    text ??
    (await readFirst(build, directory, name === 'Dockerfile' ? DEFAULT_NAMES : [name]));
  if (dockerfile === undefined) {
    throw new SwarmError('invalid_argument', `Cannot locate specified Dockerfile: ${name.slice(0, 200)}`);
  }
  const ignored = isFiltered
    ? undefined
    : await readFirst(build, directory, [`${name}.dockerignore`, '.dockerignore']);
  if (ignored !== undefined) {
    await build.files.run('filter', { root: directory, patterns: ignoreLines(ignored) }, build.signal);
  }
  return { dockerfile: checkedText(dockerfile, name), directory };
}

/** Fetches a context, or at least `paths` of it. */
export async function openSource(
  build: Build,
  source: BuildSource,
  paths: readonly string[],
): Promise<OpenedContext> {
  const { request, workspace, signal } = build;
  switch (source.kind) {
    case 'git': {
      // Docker's classic builder always keeps the repository.
      const keepGitDir =
        request.buildArgs?.['BUILDKIT_CONTEXT_KEEP_GIT_DIR'] ?? String(request.isFiltered !== true);
      return checkOut(build, {
        url: source.url,
        keepsGitDir: parseBooleanOption(keepGitDir) === true,
        checksum: '',
      });
    }
    case 'client':
      return syncContext(build, source, paths);
    case 'archive':
      return { directory: await unpackContext(build, source.archive) };
    case 'url': {
      const path = workspace.newPath();
      await fetchSource(unwrap(parseSourceUrl(source.url)), {
        path,
        signal,
        proxies: build.registries.proxies,
        checkAddress: downloadCheckOf(build),
      });
      if (!hasArchiveHeader(await buffer(createReadStream(path, { end: 511 })))) {
        return { directory: workspace.newDirectory(), text: await readShortText(path) };
      }
      const directory = await unpackContext(build, createReadStream(path));
      await rm(path);
      return { directory };
    }
  }
}

/** Updates the copy of a client's directory. A copy whose update fails is discarded. */
async function syncContext(
  build: Build,
  source: ClientDirectory,
  paths: readonly string[],
): Promise<ContextCopy> {
  const { contextCopies, files, request, workspace, signal } = build;
  const key = cacheKey(source.key, paths.toSorted());
  const copy = contextCopies.take(key, Date.now());
  let listing: readonly ListedFile[] = [];
  let changes = contextChanges(copy.versions, listing);
  try {
    // This waits for the first bytes, which follow the listing.
    const archive = await decompressArchive(
      await source.open(paths, (listed) => {
        listing = listed;
        const compared =
          request.noCache === true ? listed.map((file) => ({ ...file, version: undefined })) : listed;
        changes = contextChanges(copy.versions, compared);
        return changes.requested;
      }),
    );
    if (changes.removed.length > 0) {
      await files.run('remove', { root: copy.directory, paths: changes.removed }, signal);
    }
    await (changes.requested.size > 0 ? unpackContext(build, archive, copy.directory) : buffer(archive));
  } catch (error: unknown) {
    contextCopies.discard(copy);
    throw error;
  }
  const updated = {
    ...copy,
    versions: new Map(listing.map(({ path, version }) => [path, version])),
    digests: changes.requested.size + changes.removed.length > 0 ? new Map<string, string>() : copy.digests,
    sizeBytes: listing.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  };
  workspace.defer(() => contextCopies.keep(key, updated));
  return updated;
}

async function unpackContext(
  { context, request, workspace, signal }: Build,
  archive: Readable,
  root = workspace.newDirectory(),
): Promise<string> {
  // BuildKit keeps the owners in an archive, and the classic builder does not.
  const owner = request.isFiltered === true ? {} : { owner: { uid: 0, gid: 0 } };
  await context.pool.unpack(
    { kind: 'unpack', root, directory: '', asLayer: false, ...owner, bytesMax: CONTEXT_BYTES_MAX },
    { input: await decompressArchive(archive), signal },
  );
  return root;
}

async function readShortText(path: string): Promise<string> {
  if ((await stat(path)).size > DOCKERFILE_BYTES_MAX) {
    throw new SwarmError('too_large', 'the file at the URL is neither an archive nor a Dockerfile');
  }
  return decodeTextLossy(await readFile(path));
}

async function readFirst(
  { context }: Build,
  root: string,
  paths: readonly string[],
): Promise<string | undefined> {
  const found = await context.pool.read({ kind: 'read', root, paths, bytesMax: DOCKERFILE_BYTES_MAX });
  const bytes = found.find((each) => each !== undefined);
  // The pool skips a large file. Without its ignore file, a build would copy the excluded files.
  const large = paths.slice(0, bytes === undefined ? undefined : found.indexOf(bytes)).find((path) => {
    const stats = statOf(resolveInRoot(root, path));
    return stats?.isFile() === true && stats.size > DOCKERFILE_BYTES_MAX;
  });
  if (large !== undefined) {
    throw new SwarmError('too_large', `${large.slice(0, 200)} is larger than 1 MiB`);
  }
  return bytes && decodeTextLossy(bytes);
}

function checkedText(text: string, name: string): string {
  if (text.trim() === '') {
    throw new SwarmError('invalid_argument', `the Dockerfile (${name.slice(0, 200)}) cannot be empty`);
  }
  if (text.length > DOCKERFILE_BYTES_MAX) {
    throw new SwarmError('too_large', `the Dockerfile (${name.slice(0, 200)}) is larger than 1 MiB`);
  }
  return text;
}
