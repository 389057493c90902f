import { z } from 'zod';

import { Labels } from '@skep/model';
import type { TreeEntry } from '@skep/wire';

/** Entries and runs in one part. It bounds memory and the time that encoding or decoding a part takes. */
const PART_ITEMS_MAX = 10_000;
const PART_BYTES_MAX = 4 * 1024 * 1024;
const LENGTH_BYTES = 4;

const S_IFMT = 0o170000;
const S_IFDIR = 0o040000;
const S_IFREG = 0o100000;

export type EntryKind = 'directory' | 'file' | 'hardLink' | 'special';

export function kindOf({ mode, hardLinkTo }: TreeEntry): EntryKind {
  if (hardLinkTo !== '') {
    return 'hardLink';
  }
  if ((mode & S_IFMT) === S_IFDIR) {
    return 'directory';
  }
  return (mode & S_IFMT) === S_IFREG ? 'file' : 'special';
}

/** The encrypted content of a head. */
export const HeadContent = z.object({
  labels: Labels,
  /** The disk space that a restore needs. */
  diskBytes: z.number(),
});
export type HeadContent = z.infer<typeof HeadContent>;

/** Consecutive chunks of a file that are also consecutive in one pack. */
export interface Run {
  /** The position of the first chunk in the file, counted in chunks. */
  readonly position: number;
  /** An index into the pack list of the head. */
  readonly pack: number;
  /** The number of the first chunk in the pack. */
  readonly number: number;
  readonly count: number;
}

/** An encoded tree entry, or a run of the file before it. */
export type ManifestItem = Uint8Array | Run;

const Numbers = z.array(z.int());
/** Columns compress better than rows. A length of 0 means the next run. */
const Columns = z.object({
  lengths: Numbers,
  positions: Numbers,
  packs: Numbers,
  /** Relative to the end of the previous run in the same pack, so most values are 0. */
  numbers: Numbers,
  counts: Numbers,
});

/** Cuts a manifest into parts. Each is the length of a JSON object with the columns, that object, and the entries. */
export class ManifestEncoder {
  #items: ManifestItem[] = [];
  #bytes = 0;

  /** Returns a part when one is full. */
  add(item: ManifestItem): Buffer | undefined {
    this.#items.push(item);
    this.#bytes += item instanceof Uint8Array ? item.byteLength : 0;
    return this.#items.length >= PART_ITEMS_MAX || this.#bytes >= PART_BYTES_MAX ? this.flush() : undefined;
  }

  flush(): Buffer {
    const items = this.#items;
    this.#items = [];
    this.#bytes = 0;
    const runs = items.filter((item): item is Run => !(item instanceof Uint8Array));
    const ends = new Map<number, number>();
    const columns: z.infer<typeof Columns> = {
      lengths: items.map((item) => (item instanceof Uint8Array ? item.byteLength : 0)),
      positions: runs.map(({ position }) => position),
      packs: runs.map(({ pack }) => pack),
      numbers: runs.map(({ pack, number, count }) => {
        const delta = number - (ends.get(pack) ?? 0);
        ends.set(pack, number + count);
        return delta;
      }),
      counts: runs.map(({ count }) => count),
    };
    const json = Buffer.from(JSON.stringify(columns));
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32BE(json.length);
    return Buffer.concat([length, json, ...items.filter((item) => item instanceof Uint8Array)]);
  }
}

export function decodeManifestPart(data: Uint8Array): ManifestItem[] {
  const part = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  let offset = LENGTH_BYTES + part.readUInt32BE(0);
  const columns = Columns.parse(JSON.parse(part.toString('utf8', LENGTH_BYTES, offset)));
  const ends = new Map<number, number>();
  let run = -1;
  return columns.lengths.map((length) => {
    if (length > 0) {
      offset += length;
      return part.subarray(offset - length, offset);
    }
    run += 1;
    const pack = columns.packs[run] ?? 0;
    const count = columns.counts[run] ?? 0;
    const number = (ends.get(pack) ?? 0) + (columns.numbers[run] ?? 0);
    ends.set(pack, number + count);
    return { position: columns.positions[run] ?? 0, pack, number, count };
  });
}
