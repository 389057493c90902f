import { addAbortSignal, type Readable } from 'node:stream';

import type { StreamChannel } from '@skep/controlplane';
import { SwarmError, defined, isSwarmError, tryParseJson } from '@skep/kernel';
import {
  LogPage,
  compareNs,
  latestNs,
  logLevelAfter,
  millisecondsOf,
  nextNs,
  type LogLevel,
} from '@skep/model/log-search';
import { LogSearchProgress, type FoundLine, type LogSearchOpen } from '@skep/wire';

import type { LogOptions, LogTask } from './log-sources.ts';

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
  /** @throws SwarmError `unimplemented` if the node or the leader is too old. */
  search(query: NodeQuery): Promise<Readable>;
  /** Opens the plain log stream of the same tasks, which every release has. */
  read(options: LogOptions): Promise<StreamChannel>;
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
    try {
      const stream = addAbortSignal(stop, await target.search(query));
      await readMessages(stream, () => timer.refresh(), onProgress);
    } catch (error: unknown) {
      if (!isSwarmError(error, 'unimplemented') || Object.keys(query.filter).length > 0) {
        throw error;
      }
      // An older node still shows its latest lines, but cannot count them.
      onProgress(await readLastLines(target, query, stop, () => timer.refresh()));
      if (query.withHistogram) {
        throw error;
      }
    }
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

/** Builds a page from the last lines of each task. */
async function readLastLines(
  target: SearchTarget,
  { limit, sinceNs, beforeNs }: NodeQuery,
  signal: AbortSignal,
  onData: () => void,
): Promise<LogSearchProgress> {
  const startedAtMs = Date.now();
  const channel = await target.read(
    defined<LogOptions>({
      follow: false,
      tail: limit,
      stdout: true,
      stderr: true,
      sinceMs: sinceNs === undefined ? undefined : millisecondsOf(sinceNs),
      untilMs: beforeNs === undefined ? undefined : millisecondsOf(beforeNs) + 1,
    }),
  );
  const page = new LogPage<FoundLine>(limit);
  const failures: LogSearchProgress['failures'] = [];
  const tails = new Map<number, { firstNs: string; count: number; level: LogLevel | null }>();
  await new Promise<void>((resolve, reject) => {
    signal.addEventListener('abort', () => channel.close());
    channel.onClose((error) => (error === undefined ? resolve() : reject(error)));
    channel.onItem((item) => {
      onData();
      const log = Math.max(
        0,
        target.tasks.findIndex(({ id }) => 'taskId' in item && id === item.taskId),
      );
      if (item.type === 'notice') {
        failures.push({ log, code: item.code, message: item.message });
      } else if (item.type === 'lines') {
        const lines = item.lines.map(({ tsNs, stream, text }) => {
          const tail = tails.get(log) ?? { firstNs: tsNs, count: 0, level: null };
          const level = logLevelAfter(tail.level, text);
          tails.set(log, { ...tail, count: tail.count + 1, level });
          return { log, tsNs, stream, level, text, marks: [] };
        });
        page.add(
          lines.filter(({ tsNs }) => beforeNs === undefined || compareNs(tsNs, beforeNs) < 0).reverse(),
        );
      }
    });
  });
  signal.throwIfAborted();
  // A task that fills its tail has older lines, possibly of the same time as its first.
  const starts = [...tails.values()]
    .filter(({ count }) => count >= limit)
    .map(({ firstNs }) => nextNs(firstNs));
  const lines = page.take(latestNs(starts));
  return { startedAtMs, lines, fromNs: page.fromNs, isPageFull: true, searchedFromNs: '0', failures };
}
