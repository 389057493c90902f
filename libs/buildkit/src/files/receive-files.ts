import { SwarmError } from '@skep/kernel';

import type { MessageStream } from '../grpc/message-stream.ts';
import { FILE_MODE, PACKET, SESSION, hasMode, type FileStat, type Packet } from '../messages/session.ts';

const ENTRIES_MAX = 5_000_000;
/** Prefetch window. Without it, each small file would cost a round trip. */
const PREFETCH_BYTES = 4 * 1024 * 1024;
const PREFETCH_FILES = 1024;
/** Limits the memory for files that were listed as small and have grown since. */
const BUFFERED_BYTES_MAX = 256 * 1024 * 1024;

/** A received file, directory or link. Its content must be read before the next entry is requested. */
export interface ReceivedFile {
  readonly stat: FileStat;
  /** Set for regular files other than hard links. Its length differs from `stat.size` if the file has changed. */
  readonly content?: AsyncIterable<Uint8Array>;
}

interface PendingFile {
  readonly chunks: Uint8Array[];
  isComplete: boolean;
}

export function isRegularFile({ mode }: FileStat): boolean {
  const { directory, symlink, device, pipe, socket, characterDevice } = FILE_MODE;
  return ![directory, symlink, device, pipe, socket, characterDevice].some((bit) => hasMode(mode, bit));
}

/**
 * Receives a file tree with BuildKit's DiffCopy protocol: the sender lists all entries, then sends the requested
 * contents. `select` limits the result to some paths.
 * @throws SwarmError with the sender's error, or `invalid_argument` for too many entries.
 */
export async function* receiveFiles(
  call: MessageStream & { readonly end: () => void },
  select?: (listing: readonly FileStat[]) => ReadonlySet<string>,
): AsyncGenerator<ReceivedFile, void, undefined> {
  const incoming = call.messages[Symbol.asyncIterator]();
  const send = (packet: Partial<Packet>): Promise<void> => call.send(SESSION.packet.encode(packet));
  const next = (): Promise<Packet> => readPacket(incoming);
  const stats = await readListing(next);
  const pending = new Map<number, PendingFile>();
  const paths = select?.(stats);
  const selected = [...stats.entries()].filter(([, { path }]) => paths?.has(path) ?? true);
  const contentIds = selected.flatMap(([id, stat]) =>
    isRegularFile(stat) && stat.linkname === '' ? [id] : [],
  );
  let requestedCount = 0;
  let prefetchedBytes = 0;
  let bufferedBytes = 0;
  /** Requests the file `head`, and the following files that fit in the prefetch window. */
  const prefetch = async (head: number): Promise<void> => {
    // Refilling only a half-empty window sends the requests in batches.
    if (pending.size > PREFETCH_FILES / 2) {
      return;
    }
    for (let id = contentIds[requestedCount]; id !== undefined; id = contentIds[requestedCount]) {
      const size = Number(stats[id]?.size ?? 0);
      if (id > head && (prefetchedBytes + size > PREFETCH_BYTES || pending.size >= PREFETCH_FILES)) {
        return;
      }
      requestedCount += 1;
      prefetchedBytes += size;
      pending.set(id, { chunks: [], isComplete: false });
      await send({ type: PACKET.request, id });
    }
  };
  /** Reads one packet. It is called only when the current file has no buffered data, which bounds the buffering. */
  const receivePacket = async (): Promise<void> => {
    const { type, id, data } = await next();
    const file = pending.get(id);
    if (type !== PACKET.data || file === undefined) {
      return;
    }
    if (data.length === 0) {
      file.isComplete = true;
    } else {
      file.chunks.push(data);
      bufferedBytes += data.length;
    }
    if (bufferedBytes > BUFFERED_BYTES_MAX) {
      throw new SwarmError(
        'too_large',
        `${stats[id]?.path ?? ''} grew by more than 250 MiB during the transfer: add it to .dockerignore, or retry`,
      );
    }
  };
  async function* contentOf(id: number, file: PendingFile): AsyncGenerator<Uint8Array, void, undefined> {
    while (!file.isComplete || file.chunks.length > 0) {
      const chunk = file.chunks.shift();
      if (chunk === undefined) {
        await receivePacket();
      } else {
        bufferedBytes -= chunk.length;
        yield chunk;
      }
    }
    pending.delete(id);
    prefetchedBytes -= Number(stats[id]?.size ?? 0);
  }

  for (const [id, stat] of selected) {
    if (!isRegularFile(stat) || stat.linkname !== '') {
      yield { stat };
      continue;
    }
    await prefetch(id);
    const file = pending.get(id);
    if (file !== undefined) {
      yield { stat, content: contentOf(id, file) };
    }
  }
  await send({ type: PACKET.end });
  while ((await next()).type !== PACKET.end) {
    // Discard the packets that were still in flight.
  }
  call.end();
}

async function readPacket(incoming: AsyncIterator<Buffer>): Promise<Packet> {
  const message = await incoming.next();
  if (message.done === true) {
    throw new SwarmError('unavailable', 'the client stopped sending files');
  }
  const packet = SESSION.packet.decode(message.value);
  if (packet.type === PACKET.error) {
    const reason = Buffer.from(packet.data).toString('utf8').slice(0, 1000);
    throw new SwarmError('failed_precondition', `the client could not send its files: ${reason}`);
  }
  return packet;
}

async function readListing(next: () => Promise<Packet>): Promise<FileStat[]> {
  const stats: FileStat[] = [];
  for (let packet = await next(); packet.stat !== null; packet = await next()) {
    if (stats.length >= ENTRIES_MAX) {
      throw new SwarmError('invalid_argument', `too many files (maximum ${String(ENTRIES_MAX)})`);
    }
    stats.push(packet.stat);
  }
  return stats;
}
