import { encodeDevice } from '@skep/io/device';
import { encodeFileName } from '@skep/kernel';
import { TarReader, type TarEntry } from '@skep/oci/tar';
import type { TreeEntry } from '@skep/wire';
import { encodeTreeDataHeader, encodeTreeRecord } from '@skep/wire/tree-codec';

import { TYPE_BITS, type FileList, type Pass } from './file-list.ts';

const BITS_BY_TYPE: Readonly<Record<TarEntry['type'], number>> = {
  file: TYPE_BITS.f,
  link: 0,
  directory: TYPE_BITS.d,
  symlink: TYPE_BITS.l,
  fifo: TYPE_BITS.p,
  'character-device': TYPE_BITS.c,
  'block-device': TYPE_BITS.b,
};

const toByteString = (name: string): string => Buffer.from(encodeFileName(name)).toString('latin1');

/** Converts `./a/b/` to `a/b`. */
const pathOf = (name: string): string => toByteString(name).replace(/^\.\/?|\/$/g, '');

interface Listeners {
  readonly onEntry: (path: string) => void;
  readonly onProgress: (fraction: number) => void;
}

/** Converts a pass, whose contents come from a tar archive, to encoded tree records. */
export async function* toTreeRecords(
  { remove, bytes }: Pick<Pass, 'remove' | 'bytes'>,
  files: FileList,
  archive: AsyncIterable<Uint8Array>,
  { onEntry, onProgress }: Listeners,
): AsyncGenerator<Buffer> {
  const output = remove.map((path) => encodeTreeRecord({ type: 'remove', path }));
  let offset = 0;
  let sentBytes = 0;
  const reader = new TarReader({
    entry: (entry) => {
      offset = 0;
      onEntry(pathOf(entry.path));
      output.push(
        encodeTreeRecord({
          type: 'entry',
          entry: toTreeEntry(entry, files),
          isFresh: entry.type !== 'directory',
        }),
      );
    },
    data: (chunk) => {
      output.push(encodeTreeDataHeader(offset, chunk.length), chunk);
      offset += chunk.length;
      sentBytes += chunk.length;
    },
    entryEnd: () => undefined,
  });
  for await (const chunk of archive) {
    reader.push(chunk);
    yield Buffer.concat(output.splice(0));
    onProgress(Math.min(1, sentBytes / Math.max(1, bytes)));
  }
  reader.finish();
  yield Buffer.concat([...output, encodeTreeRecord({ type: 'end', digest: '' })]);
}

function toTreeEntry(entry: TarEntry, files: FileList): TreeEntry {
  const { type, uid, gid, deviceMajor: major, deviceMinor: minor } = entry;
  const path = pathOf(entry.path);
  // The list has the time in nanoseconds. If the file has changed since, the next pass sends it again.
  const { mtimeNs = 0n, isSparse = false } = files.get(path) ?? {};
  return {
    ...{ path, uid, gid, mtimeNs, isSparse },
    mode: BITS_BY_TYPE[type] | entry.mode,
    size: entry.sizeBytes,
    device: encodeDevice({ major, minor }),
    linkTarget: type === 'symlink' ? toByteString(entry.linkPath) : '',
    hardLinkTo: type === 'link' ? pathOf(entry.linkPath) : '',
    xattrs: [...entry.xattrs]
      .map(([name, value]) => [toByteString(name), value] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  };
}
