import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';

import { FILE_MODE, hasMode, type FileStat, type ReceivedFile } from '@skep/buildkit';
import { encodeTarHeader, tarEnd, tarPadding, type TarEntryInput, type TarEntryType } from '@skep/oci';

import type { ListedFile } from '../../engine/api/build-api.ts';
import { ContentSpool } from './content-spool.ts';

/** Small entries are joined, because each chunk costs a write and a progress message. */
const BATCH_BYTES = 512 * 1024;

const SPECIAL_BITS = [
  [FILE_MODE.setuid, 0o4000],
  [FILE_MODE.setgid, 0o2000],
  [FILE_MODE.sticky, 0o1000],
] as const;

/**
 * Packs the files of a client as a tar archive, owned by root. The reader must confine the paths to the context.
 * A file can grow, shrink or vanish after the client has listed it. As in Docker, the content that arrives is used, so
 * each file is buffered (a large one in `spoolDirectory`) until its header can be written. `onBytes` reports progress.
 */
export function archiveOf(
  files: AsyncIterable<ReceivedFile>,
  onBytes: (bytes: number) => void = () => undefined,
  spoolDirectory: string = tmpdir(),
): Readable {
  return Readable.from(pack(files, onBytes, spoolDirectory), { objectMode: false });
}

async function* pack(
  files: AsyncIterable<ReceivedFile>,
  onBytes: (bytes: number) => void,
  spoolDirectory: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  const batch: Uint8Array[] = [];
  let batchBytes = 0;
  let totalBytes = 0;
  const add = (chunk: Uint8Array): void => {
    batch.push(chunk);
    batchBytes += chunk.length;
  };
  const flush = (): Uint8Array => {
    const chunks = batch.splice(0);
    batchBytes = 0;
    onBytes(totalBytes);
    return (chunks.length === 1 ? chunks[0] : undefined) ?? Buffer.concat(chunks);
  };
  const onOverflow = (bytes: number): void => onBytes(totalBytes + bytes);
  for await (const { stat, content } of files) {
    const entry = tarEntryOf(stat);
    if (entry === undefined) {
      continue;
    }
    const spool = new ContentSpool(spoolDirectory);
    try {
      const sizeBytes = content === undefined ? 0 : await spool.fill(stat.path, content, onOverflow);
      totalBytes += sizeBytes;
      add(encodeTarHeader({ ...entry, sizeBytes }));
      for await (const chunk of spool.read()) {
        add(chunk);
        if (batchBytes >= BATCH_BYTES) {
          yield flush();
        }
      }
      add(tarPadding(sizeBytes));
    } finally {
      await spool.close();
    }
    if (batchBytes >= BATCH_BYTES) {
      yield flush();
    }
  }
  add(tarEnd());
  yield flush();
}

/** Tools that normalize times set whole seconds, so such a time does not prove that the content is unchanged. */
export function listedFile(stat: FileStat): ListedFile {
  const { path, mode, size, modTime, linkname, devmajor, devminor, xattrs } = stat;
  const hasContent = typeOf(stat) === 'file';
  const isReliable = !hasContent || BigInt(modTime) % 1_000_000_000n !== 0n;
  const fields = [mode, size, modTime, devmajor, devminor, JSON.stringify([linkname, xattrs])];
  return {
    path,
    hasContent,
    sizeBytes: hasContent ? Number(size) : 0,
    version: isReliable ? fields.join() : undefined,
  };
}

/** Returns undefined for a socket, which an image cannot contain. */
export function tarEntryOf(stat: FileStat): TarEntryInput | undefined {
  const type = typeOf(stat);
  if (type === undefined) {
    return undefined;
  }
  return {
    path: stat.path,
    type,
    mode:
      (stat.mode % 0o1000) +
      SPECIAL_BITS.reduce((sum, [bit, special]) => sum + (hasMode(stat.mode, bit) ? special : 0), 0),
    sizeBytes: type === 'file' ? Number(stat.size) : 0,
    modifiedAtMs: Number(BigInt(stat.modTime) / 1000n) / 1000,
    linkPath: stat.linkname,
    deviceMajor: Number(stat.devmajor ?? 0),
    deviceMinor: Number(stat.devminor ?? 0),
    xattrs: new Map(Object.entries(stat.xattrs)),
  };
}

function typeOf({ mode, linkname }: FileStat): TarEntryType | undefined {
  const has = (bit: number): boolean => hasMode(mode, bit);
  if (has(FILE_MODE.socket)) {
    return undefined;
  }
  if (has(FILE_MODE.directory)) {
    return 'directory';
  }
  if (has(FILE_MODE.symlink)) {
    return 'symlink';
  }
  if (has(FILE_MODE.pipe)) {
    return 'fifo';
  }
  if (has(FILE_MODE.device)) {
    return has(FILE_MODE.characterDevice) ? 'character-device' : 'block-device';
  }
  return linkname === '' ? 'file' : 'link';
}
