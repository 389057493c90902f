import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createZstdCompress, createZstdDecompress } from 'node:zlib';

import { SwarmError, errorMessage } from '@skep/kernel';
import { HistoryEntry, type SavedHistory } from '@skep/model';

import type { IndexedRecord } from './record-rows.ts';

const TEXT_LENGTH = 64 * 1024;
const NEWLINE = 10;
const Line = HistoryEntry.omit({ id: true });

/** The history in a backup: compressed JSON lines, newest first. */
interface HistoryCopy {
  readonly file: Uint8Array;
  readonly records: number;
  /** Time of the oldest record. */
  readonly sinceMs?: number;
  /** False if older records were omitted. */
  readonly isComplete: boolean;
}

/** Merges several sources that are each sorted newest first. */
export async function* newestFirst(
  sources: readonly AsyncIterable<IndexedRecord>[],
): AsyncGenerator<IndexedRecord, void, void> {
  const heads: { readonly rest: AsyncIterator<IndexedRecord>; entry: IndexedRecord }[] = [];
  for (const source of sources) {
    const rest = source[Symbol.asyncIterator]();
    const first = await rest.next();
    if (first.done !== true) {
      heads.push({ rest, entry: first.value });
    }
  }
  while (heads.length > 0) {
    const newest = heads.reduce((a, b) => (b.entry.logIndex > a.entry.logIndex ? b : a));
    yield newest.entry;
    const next = await newest.rest.next();
    if (next.done === true) {
      heads.splice(heads.indexOf(newest), 1);
    } else {
      newest.entry = next.value;
    }
  }
}

/**
 * Copies records until the copy has about `bytesMax` bytes or the deadline has passed. Only the copy is held in memory.
 */
export async function copyHistory(
  entries: AsyncIterable<IndexedRecord>,
  { bytesMax, isLate }: { readonly bytesMax: number; readonly isLate: () => boolean },
): Promise<HistoryCopy> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  let records = 0;
  let sinceMs: number | undefined;
  let isComplete = true;
  const lines = async function* (): AsyncGenerator<string, void, void> {
    let text = '';
    for await (const entry of entries) {
      if (sizeBytes >= bytesMax || isLate()) {
        isComplete = false;
        break;
      }
      text += `${JSON.stringify(entry)}\n`;
      records += 1;
      sinceMs = entry.record.atMs;
      if (text.length >= TEXT_LENGTH) {
        yield text;
        text = '';
      }
    }
    yield text;
  };
  await pipeline(lines, createZstdCompress(), async (packed: AsyncIterable<Buffer>) => {
    for await (const chunk of packed) {
      chunks.push(chunk);
      sizeBytes += chunk.byteLength;
    }
  });
  const metadata = { records, isComplete, ...(sinceMs === undefined ? {} : { sinceMs }) };
  return { file: Buffer.concat(chunks), ...metadata };
}

/**
 * Verifies a copy by reading all of it.
 * @throws SwarmError `data_loss` if it is corrupt or its record count differs from the saved one.
 */
export async function checkHistory(
  file: Uint8Array | undefined,
  saved: Pick<SavedHistory, 'records'> | undefined,
): Promise<void> {
  let records = 0;
  for await (const _line of file === undefined ? [] : linesIn(Readable.from([file]))) {
    records += 1;
  }
  if (records !== (saved?.records ?? 0)) {
    const [found, expected] = [String(records), String(saved?.records ?? 0)];
    throw new SwarmError('data_loss', `the backup has ${found} history records instead of ${expected}`);
  }
}

/**
 * Yields the records of a copy in order, and `undefined` for a record that only a newer version can parse.
 * @throws SwarmError `data_loss` if the copy is corrupt.
 */
export async function* readHistory(file: Readable): AsyncGenerator<IndexedRecord | undefined, void, void> {
  for await (const line of linesIn(file)) {
    yield Line.safeParse(JSON.parse(line)).data;
  }
}

async function* linesIn(file: Readable): AsyncGenerator<string, void, void> {
  const text = createZstdDecompress();
  // The loop below throws any error of the pipeline.
  pipeline(file, text).catch(() => undefined);
  try {
    yield* linesOf(text);
  } catch (error) {
    throw new SwarmError('data_loss', `the history in the backup is damaged: ${errorMessage(error)}`, {
      cause: error,
    });
  } finally {
    file.destroy();
  }
}

async function* linesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<string, void, void> {
  let partial: Buffer[] = [];
  for await (const chunk of chunks) {
    let from = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, from)) {
      yield Buffer.concat([...partial, chunk.subarray(from, end)]).toString();
      partial = [];
      from = end + 1;
    }
    partial.push(chunk.subarray(from));
  }
  if (partial.some(({ length }) => length > 0)) {
    throw new SwarmError('data_loss', 'its last line is truncated');
  }
}
