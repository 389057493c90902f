import type { TreeFile } from '@skep/controlplane/offline';
import { decodeFileName } from '@skep/kernel';
import { encodeTarHeader, tarEnd, tarPadding, type TarEntry } from '@skep/oci/tar';

const S_IFMT = 0o170000;
/** The tar format has no type for sockets. */
const TYPES: Readonly<Record<number, TarEntry['type']>> = {
  0o010000: 'fifo',
  0o020000: 'character-device',
  0o040000: 'directory',
  0o060000: 'block-device',
  0o100000: 'file',
  0o120000: 'symlink',
};
const ZEROS_BYTES = 1024 * 1024;

type Bytes = AsyncGenerator<Uint8Array, void, void>;

/** Encodes a volume as a pax archive. With `keepsHoles`, sparse files have GNU's sparse format 1.0. */
export async function* treeToTar(tree: AsyncIterable<TreeFile>, keepsHoles: boolean): Bytes {
  for await (const file of tree) {
    const { mode, hardLinkTo, isSparse, mtimeNs } = file.entry;
    const type = TYPES[mode & S_IFMT];
    if (type === undefined) {
      continue;
    }
    const header = toTarEntry(file.entry, hardLinkTo === '' ? type : 'link');
    const records = { mtime: formatSeconds(mtimeNs) };
    if (header.sizeBytes === 0) {
      yield encodeTarHeader(header, records);
    } else {
      yield* (keepsHoles && isSparse ? sparseFile : plainFile)(file, header, records);
    }
  }
  yield tarEnd();
}

async function* plainFile(file: TreeFile, header: TarEntry, records: Record<string, string>): Bytes {
  yield encodeTarHeader(header, records);
  let end = 0;
  for await (const { offset, bytes } of file.chunks()) {
    yield* zeros(offset - end);
    yield bytes;
    end = offset + bytes.length;
  }
  yield* zeros(header.sizeBytes - end);
  yield tarPadding(header.sizeBytes);
}

function* zeros(count: number): Generator<Uint8Array, void, void> {
  const block = new Uint8Array(Math.min(count, ZEROS_BYTES));
  for (let rest = count; rest > 0; rest -= block.length) {
    yield block.subarray(0, rest);
  }
}

/** The content is a map of the extents, and then their data. An empty extent marks the end of the file. */
async function* sparseFile(file: TreeFile, header: TarEntry, records: Record<string, string>): Bytes {
  const lines = (...numbers: number[]): Buffer => Buffer.from(`${numbers.join('\n')}\n`);
  const last = lines(header.sizeBytes, 0);
  let [count, mapBytes, dataBytes] = [1, last.length, 0];
  for (const { offset, length } of file.extents()) {
    count += 1;
    mapBytes += lines(offset, length).length;
    dataBytes += length;
  }
  mapBytes += lines(count).length;
  yield encodeTarHeader(
    // A program that does not know the format must not write the map under the name of the file.
    {
      ...header,
      path: './GNUSparseFile.0/data',
      sizeBytes: mapBytes + tarPadding(mapBytes).length + dataBytes,
    },
    {
      ...records,
      'GNU.sparse.major': '1',
      'GNU.sparse.minor': '0',
      'GNU.sparse.name': header.path,
      'GNU.sparse.realsize': String(header.sizeBytes),
    },
  );
  yield lines(count);
  for (const { offset, length } of file.extents()) {
    yield lines(offset, length);
  }
  yield* [last, tarPadding(mapBytes)];
  for await (const { bytes } of file.chunks()) {
    yield bytes;
  }
  yield tarPadding(dataBytes);
}

function toTarEntry(entry: TreeFile['entry'], type: TarEntry['type']): TarEntry {
  const name = (bytes: string): string => decodeFileName(Buffer.from(bytes, 'latin1'));
  const device = BigInt(entry.device);
  return {
    path: `./${name(entry.path)}`,
    type,
    mode: entry.mode & ~S_IFMT,
    uid: entry.uid,
    gid: entry.gid,
    sizeBytes: entry.size,
    modifiedAtMs: Math.max(0, Number(entry.mtimeNs / 1_000_000_000n) * 1000),
    linkPath: type === 'link' ? `./${name(entry.hardLinkTo)}` : name(entry.linkTarget),
    deviceMajor: Number((device >> 8n) & 0xfffn),
    deviceMinor: Number((device & 0xffn) | ((device >> 12n) & 0xfff00n)),
    // `=` ends the key of a pax record. GNU tar escapes it in this way.
    xattrs: new Map(
      entry.xattrs.map(([key, value]) => [name(key).replace(/[%=]/g, encodeURIComponent), value]),
    ),
  };
}

/** A number of milliseconds cannot represent nanoseconds exactly. */
function formatSeconds(ns: bigint): string {
  const digits = String(ns < 0n ? -ns : ns).padStart(10, '0');
  return `${ns < 0n ? '-' : ''}${digits.slice(0, -9)}.${digits.slice(-9)}`;
}
