import { addAbortSignal, type Readable } from 'node:stream';

import { SwarmError, tryParseJson } from '@skep/kernel';
import { LogSearchProgress, type LogSearchOpen } from '@skep/wire';

import type { LogTask } from './log-sources.ts';

/** A node reports ten times a second. A silent one must not delay the matches of the others for longer than this. */
const SILENCE_MS = 5_000;
/** A page whose every character is escaped stays below this size. */
const MESSAGE_BYTES_MAX = 48 * 1024 * 1024;
const NEWLINE = 0x0a;

export type NodeQuery = Omit<LogSearchOpen, 'logs'>;

/** The logs of one node. */
export interface SearchTarget {
  readonly node: string;
  readonly tasks: readonly LogTask[];
  search(query: NodeQuery): Promise<Readable>;
}

/** Runs a search on one node. @throws SwarmError from the node, or `unavailable` if it stops responding. */
export async function searchNode(
  target: SearchTarget,
  query: NodeQuery,
  signal: AbortSignal,
  onProgress: (progress: LogSearchProgress) => void,
): Promise<void> {
  const silence = Promise.withResolvers<never>();
  const done = new AbortController();
  const timer = setTimeout(
    () => silence.reject(new SwarmError('unavailable', 'the node does not respond')),
    SILENCE_MS,
  );
  const stop = AbortSignal.any([signal, done.signal]);
  const run = async (): Promise<void> => {
    const stream = addAbortSignal(stop, await target.search(query));
    await readMessages(stream, () => timer.refresh(), onProgress);
  };
  try {
    await Promise.race([run(), silence.promise]);
  } finally {
    clearTimeout(timer);
    done.abort();
  }
}

async function readMessages(
  stream: AsyncIterable<Buffer>,
  onData: () => void,
  onProgress: (progress: LogSearchProgress) => void,
): Promise<void> {
  let chunks: Buffer[] = [];
  let bytes = 0;
  for await (let chunk of stream) {
    onData();
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE)) {
      const text = Buffer.concat([...chunks, chunk.subarray(0, end)]).toString();
      const parsed = LogSearchProgress.safeParse(tryParseJson(text));
      if (!parsed.success) {
        throw new SwarmError('data_loss', 'the node sent an invalid response');
      }
      onProgress(parsed.data);
      [chunks, bytes, chunk] = [[], 0, chunk.subarray(end + 1)];
    }
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > MESSAGE_BYTES_MAX) {
      throw new SwarmError('too_large', "the node's response is too large");
    }
  }
}
