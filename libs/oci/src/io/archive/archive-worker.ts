import { createHash } from 'node:crypto';
import { chmodSync, closeSync, lchownSync, mkdirSync, openSync, readFileSync, statSync } from 'node:fs';
import { errnoOf } from '@skep/io/fs';
import { chrootThread } from '@skep/io/syscalls';
import { SwarmError, defined, isSwarmError, unwrap } from '@skep/kernel';
import { cleanEntryPath } from '../../core/layer-entry.ts';
import { TarReader } from '../../core/tar-reader.ts';
import { ConfinedWorker } from '../confined/confined-worker.ts';
import { resolveInRoot, statOf } from '../confined/resolve-in-root.ts';
import type {
  AdjustJob,
  ArchiveJob,
  ConfinedStat,
  ReadFilesJob,
  StatJob,
  UnpackJob,
  UnpackResult,
} from './archive-job.ts';
import { ArchiveExtractor } from './extract-archive.ts';
import { setFileTime } from './file-time.ts';
import { isKernelFile } from './kernel-files.ts';
import { packArchive } from './pack-archive.ts';
import { readFileChunks, readStreamChunks, uncompressedChunks, type Chunks } from './tar-chunks.ts';
import { describeFile, listDirectory, readContent, replaceFile } from './volume-files.ts';

/*
 * Worker thread for untrusted archives. It has a private root directory (unshare CLONE_FS) and chroots to each job's
 * root, so the kernel keeps paths, symbolic links and hard links from escaping. All file system calls must be
 * synchronous: asynchronous ones run on libuv's threads, which are not confined.
 */

const BYTES_MAX_DEFAULT = 64 * 1024 ** 3;
const ENTRIES_MAX_DEFAULT = 4_000_000;
const PROGRESS_STEP_BYTES = 1024 * 1024;

const worker = new ConfinedWorker();
worker.serve((job) => perform(job as ArchiveJob));

async function perform(job: ArchiveJob): Promise<unknown> {
  if (job.kind === 'unpack') {
    // It opens its archive before it enters the root.
    return unpack(job);
  }
  chrootThread(job.root);
  switch (job.kind) {
    case 'pack':
      return sendAll(packArchive({ ...job, root: '', path: unwrap(cleanEntryPath(job.path)) }));
    case 'stat':
      return statPaths(job);
    case 'list':
      return listDirectory(job.path, job.entriesMax);
    case 'content':
      return sendAll(readContent(job.path));
    case 'replace':
      await replaceFile(job.path, worker.input);
      return null;
    case 'read':
      return readFiles(job);
    case 'adjust':
      return adjust(job);
  }
}

async function unpack(job: UnpackJob): Promise<UnpackResult> {
  if (job.archivePath === undefined) {
    return extract(job, readStreamChunks(worker.input));
  }
  const fd = openSync(job.archivePath, 'r');
  try {
    return await extract(job, readFileChunks(fd));
  } finally {
    closeSync(fd);
  }
}

async function extract(job: UnpackJob, archive: Chunks): Promise<UnpackResult> {
  chrootThread(job.root);
  const directory = unwrap(cleanEntryPath(job.directory));
  const extractor = new ArchiveExtractor(
    defined({
      root: directory === '' ? '' : `/${directory}`,
      asLayer: job.asLayer,
      noOverwriteDirNonDir: job.noOverwriteDirNonDir ?? false,
      restoresRoot: job.restoresRoot ?? false,
      bytesMax: job.bytesMax ?? BYTES_MAX_DEFAULT,
      entriesMax: job.entriesMax ?? ENTRIES_MAX_DEFAULT,
      owner: job.owner,
      idMap: job.idMap,
    }),
  );
  const hash = createHash('sha256');
  const reader = new TarReader(extractor);
  try {
    for await (const chunk of uncompressedChunks(reportProgress(archive))) {
      hash.update(chunk);
      reader.push(chunk);
    }
    reader.finish();
    extractor.finish();
  } catch (error: unknown) {
    throw describeStreamError(error);
  } finally {
    extractor.abandon();
  }
  return {
    diffId: `sha256:${hash.digest('hex')}`,
    sizeBytes: extractor.sizeBytes,
    entryCount: extractor.entryCount,
    impliedDirectories: extractor.impliedDirectories,
    lostXattrs: extractor.lostXattrs,
  };
}

async function* reportProgress(archive: Chunks): AsyncGenerator<Buffer> {
  let bytes = 0;
  let reported = 0;
  for await (const chunk of archive) {
    bytes += chunk.length;
    if (bytes - reported >= PROGRESS_STEP_BYTES) {
      reported = bytes;
      worker.reportProgress(bytes);
    }
    yield chunk;
  }
}

function describeStreamError(error: unknown): unknown {
  const code = errnoOf(error);
  if (
    !isSwarmError(error) &&
    (code.startsWith('Z_') || code.startsWith('ZSTD_') || code.startsWith('ERR_ZLIB'))
  ) {
    return new SwarmError('invalid_argument', `the archive cannot be decompressed: ${code}`, {
      cause: error,
    });
  }
  return error;
}

async function sendAll(chunks: Iterable<Uint8Array>): Promise<null> {
  for (const bytes of chunks) {
    await worker.send(bytes);
  }
  return null;
}

function statPaths(job: StatJob): (ConfinedStat | undefined)[] {
  return job.paths.map((path) => {
    const absolute = `/${path.replace(/^\/+/, '')}`;
    const stats = statOf(absolute);
    if (stats === undefined) {
      return undefined;
    }
    const resolvedPath = resolveInRoot('', absolute) || '/';
    return {
      ...describeFile(absolute, stats),
      resolvedPath,
      isDangling: statOf(resolvedPath) === undefined,
      isKernelFile: isKernelFile(absolute, stats),
    };
  });
}

function readFiles(job: ReadFilesJob): (Buffer | undefined)[] {
  return job.paths.map((path) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isFile() !== true || stats.size > job.bytesMax) {
      return undefined;
    }
    return readFileSync(path);
  });
}

function adjust(job: AdjustJob): null {
  for (const { path, mode, uid, gid, modifiedAtMs } of job.directories) {
    const absolute = `/${path}`;
    mkdirSync(absolute, { recursive: true });
    lchownSync(absolute, uid, gid);
    chmodSync(absolute, mode & 0o7777);
    if (modifiedAtMs !== undefined) {
      setFileTime(absolute, modifiedAtMs);
    }
  }
  return null;
}
