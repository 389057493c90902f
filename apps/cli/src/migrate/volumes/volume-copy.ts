import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { SwarmError, tryParseJson } from '@skep/kernel';
import { encodeTarHeader, tarEnd, tarPadding } from '@skep/oci/tar';
import { TreeRecordReader, displayPath } from '@skep/wire/tree-codec';

import type { DockerClient } from '../docker/client.ts';
import { VOLUME_PATH } from '../docker/readers.ts';
import {
  FIND_FORMAT,
  findDifference,
  parseFileList,
  planPass,
  type Catalog,
  type FileList,
  type FileMetadata,
} from './file-list.ts';
import { toTreeRecords } from './tar-records.ts';

const LIST_FILE = 'skep-files';
/** After the sync, a write through a memory mapping updates the timestamps of its file again. */
const LIST_SCRIPT = `printf '%s\\0' "$(date +%s)" && sync -f ${VOLUME_PATH} && exec find ${VOLUME_PATH} -ignore_readdir_race -printf '${FIND_FORMAT}'`;
const TAR = [
  ...[
    'tar',
    '--create',
    '--file=-',
    `--directory=${VOLUME_PATH}`,
    '--format=posix',
    '--numeric-owner',
    '--xattrs',
  ],
  ...['user.*', 'security.capability', 'system.posix_acl_*'].map((pattern) => `--xattrs-include=${pattern}`),
  ...['--no-recursion', '--null', '--no-unquote', `--files-from=/${LIST_FILE}`],
];

/** The staged copy on a Skep node, as streams of tree records. */
export interface StagedCopy {
  list(): Promise<AsyncIterable<Uint8Array>>;
  write(records: Readable): Promise<void>;
}

interface CopyOptions {
  readonly engine: Pick<DockerClient, 'exec' | 'stream'>;
  /** The helper container that mounts the volume. */
  readonly container: string;
  readonly staged: StagedCopy;
  /** A local file that lets a later run skip what was copied. Without it, everything is copied again. */
  readonly catalogPath: string;
  readonly onProgress: (fraction: number, bytes: number) => void;
}

/** Copies one Docker volume to its staged copy, in passes that send only the files that changed. */
export class VolumeCopy {
  readonly #options: CopyOptions;

  constructor(options: CopyOptions) {
    this.#options = options;
  }

  /** Copies while the volume is in use, so the result can be inconsistent. Returns the number of bytes. */
  async livePass(): Promise<number> {
    return (await this.#pass({ isLive: true })).bytes;
  }

  /** Copies a volume without writers, and verifies the result. */
  async finalPass(): Promise<{ readonly bytes: number; readonly digest: string }> {
    const { files, bytes } = await this.#pass({ isLive: false });
    const path = findDifference(files, ...(await this.#listBoth({ isLive: false })));
    if (path !== undefined) {
      await rm(this.#options.catalogPath, { force: true });
      throw new SwarmError(
        'failed_precondition',
        `the copy differs from the Docker volume at ${displayPath(path)}; stop the process that still writes to the volume`,
      );
    }
    return { bytes, digest: digestOf(files) };
  }

  /** Returns the digest of the last final pass, unless the volume has changed since. */
  async sourceDigest(): Promise<string> {
    return digestOf(await this.#listSource({ isLive: false }));
  }

  async #pass(mode: {
    readonly isLive: boolean;
  }): Promise<{ readonly files: FileList; readonly bytes: number }> {
    const { engine, container, staged, catalogPath, onProgress } = this.#options;
    const [files, present] = await this.#listBoth(mode);
    const pass = planPass(files, present, await readCatalog(catalogPath));
    await writeCatalog(catalogPath, pass.catalogDuring);
    (await engine.stream('PUT', `/containers/${container}/archive?path=/`, listArchive(pass.send))).resume();
    // tar exits with 1 if a file changed while it was read.
    const archive = mode.isLive
      ? engine.exec(container, [...TAR, '--ignore-failed-read'], [0, 1])
      : engine.exec(container, TAR);
    const received = new Set<string>();
    const records = toTreeRecords(pass, files, archive, {
      onEntry: (path) => received.add(path),
      onProgress: (fraction) => onProgress(fraction, pass.bytes),
    });
    await staged.write(Readable.from(records, { objectMode: false }));
    await writeCatalog(catalogPath, pass.catalogAfter(received));
    return { files, bytes: pass.bytes };
  }

  #listSource({ isLive }: { readonly isLive: boolean }): Promise<FileList> {
    const { engine, container } = this.#options;
    return parseFileList(engine.exec(container, ['sh', '-c', LIST_SCRIPT], isLive ? [0, 1] : [0]));
  }

  #listBoth(mode: { readonly isLive: boolean }): Promise<[FileList, Map<string, FileMetadata>]> {
    return Promise.all([this.#listSource(mode), this.#options.staged.list().then(readStaged)]);
  }
}

function digestOf(files: FileList): string {
  const hash = createHash('sha256');
  [...files.keys()].sort().forEach((path) => hash.update(`${path}\0${files.get(path)?.signature ?? ''}\0`));
  return hash.digest('hex').slice(0, 32);
}

async function readStaged(chunks: AsyncIterable<Uint8Array>): Promise<Map<string, FileMetadata>> {
  const files = new Map<string, FileMetadata>();
  const reader = new TreeRecordReader();
  let hasEnded = false;
  for await (const chunk of chunks) {
    for (const record of reader.push(chunk)) {
      hasEnded = record.type === 'end';
      if (record.type === 'entry') {
        const { path, mode, uid, gid, size, mtimeNs } = record.entry;
        files.set(path, { mode, uid, gid, size, mtimeNs });
      }
    }
  }
  if (!hasEnded) {
    throw new SwarmError('unavailable', 'the list of the copied files ended early');
  }
  return files;
}

/** Returns a tar archive with the list of names for tar. */
function listArchive(paths: readonly string[]): Buffer {
  const content = Buffer.concat(paths.map((path) => Buffer.from(`./${path}\0`, 'latin1')));
  const header = encodeTarHeader({
    ...{ path: LIST_FILE, type: 'file', mode: 0o600, uid: 0, gid: 0, sizeBytes: content.length },
    ...{ modifiedAtMs: 0, linkPath: '', deviceMajor: 0, deviceMinor: 0, xattrs: new Map() },
  });
  return Buffer.concat([header, content, tarPadding(content.length), tarEnd()]);
}

/** Each line is a path and its signature. A damaged line only causes a file to be copied again. */
async function readCatalog(path: string): Promise<Catalog> {
  const catalog = new Map<string, string>();
  for await (const line of existsSync(path) ? createInterface({ input: createReadStream(path) }) : []) {
    const entry = tryParseJson(line);
    if (Array.isArray(entry)) {
      catalog.set(String(entry[0]), String(entry[1]));
    }
  }
  return catalog;
}

async function writeCatalog(path: string, catalog: Catalog): Promise<void> {
  const lines = function* (): Generator<string> {
    for (const entry of catalog) {
      yield `${JSON.stringify(entry)}\n`;
    }
  };
  await pipeline(lines, createWriteStream(`${path}.tmp`, { mode: 0o600 }));
  await rename(`${path}.tmp`, path);
}
