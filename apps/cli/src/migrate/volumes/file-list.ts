import { SwarmError } from '@skep/kernel';
import type { TreeEntry } from '@skep/wire';

/* Paths are byte strings (latin1), relative to the volume. The root is the empty path. */

/** The `-printf` format of GNU find that {@link parseFileList} reads. */
export const FIND_FORMAT = '%y %m %U %G %s %b %i %n %T@ %C@ %P\\0';

/** The `S_IFMT` bits by the type letter of find. Sockets are not copied. */
export const TYPE_BITS = { f: 0o100000, d: 0o040000, l: 0o120000, p: 0o010000, c: 0o020000, b: 0o060000 };

/** File timestamps can lag behind the clock, and some file systems store only seconds. */
const CLOCK_SLACK_SECONDS = 2;
const RECORD = /^(\w) (\d+) (\d+) (\d+) (\d+) (\d+) (\d+) (\d+) (-?\d+)\.(\d{9})\d* (-?\d+)(\.\d+) ([^]*)$/;

export type FileMetadata = Pick<TreeEntry, 'mode' | 'uid' | 'gid' | 'size' | 'mtimeNs'>;

export interface SourceFile extends FileMetadata {
  readonly isSparse: boolean;
  /** Set for a file with several names. */
  readonly inode: string | undefined;
  /** Changes with the file. */
  readonly signature: string;
  /** It changed so recently that another write may not change the signature. */
  readonly isRecent: boolean;
}

/** The files of a Docker volume, with each directory before its contents. */
export type FileList = ReadonlyMap<string, SourceFile>;

/** The signatures that files had when they were copied, by path. */
export type Catalog = ReadonlyMap<string, string>;

export interface Pass {
  readonly remove: readonly string[];
  /** In the order of the list. */
  readonly send: readonly string[];
  readonly bytes: number;
  /** Valid from the start of the pass, wherever it is interrupted. */
  readonly catalogDuring: Catalog;
  /** Returns the catalog once the pass is complete. A live pass can miss files, which are not in `received`. */
  readonly catalogAfter: (received: ReadonlySet<string>) => Catalog;
}

/** Parses the time in seconds and a NUL byte, followed by the output of find. */
export async function parseFileList(chunks: AsyncIterable<Uint8Array>): Promise<FileList> {
  const files = new Map<string, SourceFile>();
  let startedSeconds: number | undefined;
  let rest = '';
  for await (const chunk of chunks) {
    const records = (rest + Buffer.from(chunk).toString('latin1')).split('\0');
    rest = records.pop() ?? '';
    startedSeconds ??= records.length === 0 ? undefined : Number(records.shift());
    for (const record of records.filter((text) => !text.startsWith('s '))) {
      files.set(...parseRecord(record, startedSeconds ?? 0));
    }
  }
  if (rest !== '' || !files.has('')) {
    throw malformed();
  }
  return files;
}

function malformed(): SwarmError {
  return new SwarmError(
    'failed_precondition',
    'cannot list the volume; --helper-image must have GNU find and GNU tar',
  );
}

function parseRecord(record: string, startedSeconds: number): [string, SourceFile] {
  const [
    ,
    type = '',
    mode = '',
    uid,
    gid,
    bytes,
    blocks,
    inode = '',
    links,
    seconds = '',
    nanos = '',
    ctime = '',
    fraction = '',
    path,
  ] = RECORD.exec(record) ?? [];
  if (path === undefined || !(type in TYPE_BITS)) {
    throw malformed();
  }
  const size = type === 'f' ? Number(bytes) : 0;
  return [
    path,
    {
      mode: TYPE_BITS[type as keyof typeof TYPE_BITS] | Number.parseInt(mode, 8),
      uid: Number(uid),
      gid: Number(gid),
      size,
      mtimeNs: BigInt(seconds) * 1_000_000_000n + BigInt(nanos),
      isSparse: Number(blocks) * 512 < size,
      inode: type !== 'd' && links !== '1' ? inode : undefined,
      signature: `${inode} ${ctime}${fraction}`,
      isRecent: !(Number(ctime) < startedSeconds - CLOCK_SLACK_SECONDS),
    },
  ];
}

function hasSameMetadata(a: FileMetadata, b: FileMetadata | undefined): boolean {
  return (
    a.mode === b?.mode && a.uid === b.uid && a.gid === b.gid && a.size === b.size && a.mtimeNs === b.mtimeNs
  );
}

const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')));

/**
 * Decides what turns the staged copy into the source. A file is skipped only if its signature is in the catalog and its
 * staged metadata is equal. The node sets the modification time last, so a partly written file never is.
 */
export function planPass(
  source: FileList,
  staged: ReadonlyMap<string, FileMetadata>,
  catalog: Catalog,
): Pass {
  const files = [...source];
  const changed = new Set(
    files
      .filter(
        ([path, file]) => catalog.get(path) !== file.signature || !hasSameMetadata(file, staged.get(path)),
      )
      .map(([path]) => path),
  );
  // tar can only link names within one archive.
  const inodes = new Set([...changed].flatMap((path) => source.get(path)?.inode ?? []));
  files
    .filter(([, { inode }]) => inode !== undefined && inodes.has(inode))
    .forEach(([path]) => changed.add(path));
  const isDirectory = (path: string): boolean => ((source.get(path)?.mode ?? 0) & 0o170000) === TYPE_BITS.d;
  const remove = [...staged.keys()].filter((path) => !source.has(path) && isDirectory(parentOf(path)));
  // Creating or removing a file changes the modification time of its directory.
  const parents = new Set([...changed, ...remove].map(parentOf));
  const send = files.filter(([path]) => changed.has(path) || parents.has(path));
  const settled = files.filter(([, { isRecent }]) => !isRecent);
  const toCatalog = (entries: typeof files): Catalog =>
    new Map(entries.map(([path, { signature }]) => [path, signature]));
  return {
    remove,
    send: send.map(([path]) => path),
    bytes: send.reduce((sum, [, { size }]) => sum + size, 0),
    catalogDuring: toCatalog(
      settled.filter(([path, file]) => !changed.has(path) || !hasSameMetadata(file, staged.get(path))),
    ),
    catalogAfter: (received) =>
      toCatalog(settled.filter(([path]) => !changed.has(path) || received.has(path))),
  };
}

/** Returns a path at which the staged copy is not what was `copied`, or at which the source has changed since. */
export function findDifference(
  copied: FileList,
  source: FileList,
  staged: ReadonlyMap<string, FileMetadata>,
): string | undefined {
  for (const [path, file] of source) {
    if (copied.get(path)?.signature !== file.signature || !hasSameMetadata(file, staged.get(path))) {
      return path;
    }
  }
  return [...staged.keys()].find((path) => !source.has(path));
}
